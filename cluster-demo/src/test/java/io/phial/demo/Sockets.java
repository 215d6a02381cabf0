package io.phial.demo;

import io.phial.Endpoint;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Arrays;

/** Blocking sockets on loopback that stand in for nodes and clients. */
final class Sockets {
  static final InetAddress HOST = InetAddress.getLoopbackAddress();
  static final int LIMIT_MILLIS = 60_000;
  static final Duration LIMIT = Duration.ofMillis(LIMIT_MILLIS);

  private Sockets() {}

  static DatagramSocket udp(int port) throws IOException {
    DatagramSocket socket = new DatagramSocket(port, HOST);
    socket.setSoTimeout(LIMIT_MILLIS);
    return socket;
  }

  static ServerSocket tcp(int port) throws IOException {
    ServerSocket socket = new ServerSocket(port, 0, HOST);
    socket.setSoTimeout(LIMIT_MILLIS);
    return socket;
  }

  static Endpoint endpoint(int port) {
    return new Endpoint(NodePorts.HOST, port);
  }

  static void send(DatagramSocket from, int port, byte... data) throws IOException {
    from.send(new DatagramPacket(data, data.length, HOST, port));
  }

  static DatagramPacket receive(DatagramSocket at) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[300], 300);
    at.receive(packet);
    packet.setData(Arrays.copyOf(packet.getData(), packet.getLength()));
    return packet;
  }
}
