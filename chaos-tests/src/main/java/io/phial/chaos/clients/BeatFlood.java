package io.phial.chaos.clients;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.RegistrationMessage.Challenge;
import io.phial.core.wire.RegistrationMessage.Hello;
import io.phial.core.wire.RegistrationMessage.Welcome;
import io.phial.core.wire.SessionKey;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/** Registers many clients and sends authenticated beats, one per datagram like a real fleet. */
public final class BeatFlood {
  static final int CLIENTS = 60_000;
  private static final int PER_SECOND = 150_000;
  private static final int BATCH = 64;
  private static final int SOCKETS = 16;
  private static final int TRIES_MAX = 50;

  /** Each flood uses a new incarnation, because the sequence numbers restart. */
  private static final long INCARNATION = System.currentTimeMillis();

  private record Session(int number, SessionKey key) {}

  private BeatFlood() {}

  /**
   * Registers, prints {@code ready}, and sends until it is killed.
   *
   * @param args the port, and {@code quiet} for beats without an ack, {@code answered} for beats
   *     with one, or {@code unregistered} for invented sessions
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    var node = new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(args[0]));
    List<Session> sessions = new ArrayList<>();
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(node);
      socket.setSoTimeout(500);
      for (int i = 0; i < CLIENTS; i++) {
        sessions.add(
            args[1].equals("unregistered")
                ? new Session(i + 1, new SessionKey(i, -i))
                : register(socket, "flood-" + i));
      }
    }
    // Records are stored in registration order, but real fleets do not beat in that order.
    Collections.shuffle(sessions);
    var group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    // Acks are not read: the kernel drops what does not fit.
    Bootstrap sender =
        new Bootstrap()
            .group(group)
            .channel(EpollDatagramChannel.class)
            .option(ChannelOption.AUTO_READ, false);
    List<Channel> channels = new ArrayList<>();
    for (int i = 0; i < SOCKETS; i++) {
      channels.add(
          sender.handler(new ChannelInboundHandlerAdapter()).bind("127.0.0.1", 0).sync().channel());
    }
    System.out.println("ready");
    group.submit(() -> send(node, channels, sessions, args[1].equals("answered"))).sync();
  }

  private static Session register(DatagramSocket socket, String id) throws IOException {
    long nonce = ThreadLocalRandom.current().nextLong();
    Hello hello = new Hello(nonce, 0, INCARNATION, 1_000 * CLIENTS / PER_SECOND, id);
    for (int i = 0; i < TRIES_MAX; i++) {
      byte[] bytes = ask(socket, hello.encode());
      RegistrationMessage answer = RegistrationMessage.decode(bytes, bytes.length);
      if (answer instanceof Welcome welcome && welcome.nonce() == nonce) {
        announceSilence(socket, welcome);
        return new Session(welcome.session(), welcome.key());
      } else if (answer instanceof Challenge challenge && challenge.nonce() == nonce) {
        hello = hello.withCookie(challenge.cookie());
      } else if (answer instanceof RegistrationMessage.Refused refused) {
        LockSupport.parkNanos(refused.retryAfterMillis() * 1_000_000L);
      }
    }
    throw new IOException(id + " was not registered");
  }

  /** Keeps the client from being suspected while the others register. */
  private static void announceSilence(DatagramSocket socket, Welcome client) throws IOException {
    for (int i = 0; i < TRIES_MAX; i++) {
      byte[] answer =
          ask(socket, BeatCodec.announcement(client.key(), client.session(), 1, 600_000));
      if (BeatCodec.readAck(client.key(), 1, answer, answer.length) != null) {
        return;
      }
    }
    throw new IOException("a silence announcement was not acknowledged");
  }

  /** Returns the answer, which is empty if none came. */
  private static byte[] ask(DatagramSocket socket, byte[] question) throws IOException {
    socket.send(new java.net.DatagramPacket(question, question.length));
    var answer = new java.net.DatagramPacket(new byte[192], 192);
    try {
      socket.receive(answer);
      return Arrays.copyOf(answer.getData(), answer.getLength());
    } catch (SocketTimeoutException e) {
      return new byte[0];
    }
  }

  private static void send(
      InetSocketAddress node, List<Channel> channels, List<Session> sessions, boolean wantsAcks) {
    long startNanos = System.nanoTime();
    for (long sent = 0; ; sent += BATCH) {
      Channel channel = channels.get((int) (sent / BATCH % SOCKETS));
      for (long i = sent; i < sent + BATCH; i++) {
        Session session = sessions.get((int) (i % CLIENTS));
        int counter = (int) (2 + i / CLIENTS) & 0xFFFF;
        byte[] beat =
            wantsAcks
                ? BeatCodec.beat(session.key(), session.number(), counter)
                : BeatCodec.quietBeat(session.key(), session.number(), counter);
        ByteBuf data = channel.alloc().directBuffer(beat.length).writeBytes(beat);
        var unused = channel.write(new DatagramPacket(data, node), channel.voidPromise());
      }
      channel.flush();
      LockSupport.parkNanos(startNanos + (long) (sent * 1e9 / PER_SECOND) - System.nanoTime());
    }
  }
}
