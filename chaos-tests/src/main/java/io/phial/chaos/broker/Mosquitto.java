package io.phial.chaos.broker;

import io.phial.chaos.job.ClusterSuite;
import io.phial.demo.DemoCluster;
import io.phial.demo.NodePorts;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A real Mosquitto that ends with the cluster. It keeps retained messages through a restart. */
record Mosquitto(String name, int port) {
  static final String PROGRAM = "/usr/sbin/mosquitto";
  static final Duration LIMIT = Duration.ofSeconds(20);

  /** Chooses a port without starting the broker. */
  static Mosquitto onFreePort(String name) throws IOException {
    try (ServerSocket free = new ServerSocket(0)) {
      return new Mosquitto(name, free.getLocalPort());
    }
  }

  String hostAndPort() {
    return NodePorts.HOST + ":" + port;
  }

  InetSocketAddress address() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  /** Returns the command line of one of Mosquitto's clients for this broker. */
  List<String> command(String programAndArgs) {
    return List.of((programAndArgs + " -h " + NodePorts.HOST + " -p " + port).split(" "));
  }

  ChildProcess start(DemoCluster cluster, String extraSettings)
      throws IOException, InterruptedException {
    Path settings = cluster.logs().resolve(name + ".conf");
    Files.write(
        settings,
        List.of(
            "listener " + port + " " + NodePorts.HOST,
            "allow_anonymous true",
            "user " + System.getProperty("user.name"),
            "persistence true",
            "persistence_file " + cluster.logs().resolve(name + ".db"),
            extraSettings));
    ChildProcess process =
        cluster.startChild(name, List.of(PROGRAM, "-c", settings.toString()), line -> {});
    ClusterSuite.await("Mosquitto opens " + hostAndPort(), LIMIT, this::isOpen);
    return process;
  }

  private boolean isOpen() {
    try (SocketChannel probe = SocketChannel.open(address())) {
      return probe.isConnected();
    } catch (IOException e) {
      return false;
    }
  }
}
