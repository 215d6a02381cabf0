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
import io.phial.core.wire.SessionKey;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Registers many clients and sends authenticated beats, one per datagram like a real fleet. */
public final class BeatFlood {
  private static final int BATCH = 64;
  private static final int SOCKETS = 16;
  private static final int TRIES_MAX = 50;

  /** Each client announces this silence so that it is not suspected while the others register. */
  private static final int SILENCE_MILLIS = 600_000;

  private final InetSocketAddress node;
  private final int[] sessions;
  private final SessionKey[] keys;
  private final int perSecond;
  private final boolean quiet;

  /** Each flood uses a new incarnation, because the sequence numbers restart. */
  private final long incarnation = System.currentTimeMillis();

  private BeatFlood(InetSocketAddress node, int clients, int perSecond, boolean quiet) {
    this.node = node;
    this.perSecond = perSecond;
    this.sessions = new int[clients];
    this.keys = new SessionKey[clients];
    this.quiet = quiet;
  }

  /**
   * Registers, prints {@code ready}, and sends until it is killed.
   *
   * @param args port, clients, beats per second, and {@code quiet} for beats without an answer,
   *     {@code answered} for others, or {@code unregistered} for any numbers at all
   */
  public static void main(String[] args) throws IOException, InterruptedException {
    InetSocketAddress to =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(args[0]));
    int clients = Integer.parseInt(args[1]);
    int perSecond = Integer.parseInt(args[2]);
    BeatFlood flood = new BeatFlood(to, clients, perSecond, !args[3].equals("answered"));
    if (args[3].equals("unregistered")) {
      flood.invent();
    } else {
      flood.register();
    }
    System.out.println("ready");
    flood.send();
  }

  private void invent() {
    for (int i = 0; i < sessions.length; i++) {
      sessions[i] = i + 1;
      keys[i] = new SessionKey(i, -i);
    }
  }

  private void register() throws IOException {
    SplittableRandom random = new SplittableRandom();
    try (java.net.DatagramSocket socket = new java.net.DatagramSocket()) {
      socket.setSoTimeout(500);
      for (int i = 0; i < sessions.length; i++) {
        RegistrationMessage.Welcome welcome = register(socket, "flood-" + i, random.nextLong());
        sessions[i] = welcome.session();
        keys[i] = welcome.key();
        announceSilence(socket, welcome);
      }
    }
    // Shuffle: records are stored in registration order, but real fleets do not beat in that order.
    for (int i = sessions.length - 1; i > 0; i--) {
      int other = random.nextInt(i + 1);
      int session = sessions[i];
      sessions[i] = sessions[other];
      sessions[other] = session;
      SessionKey key = keys[i];
      keys[i] = keys[other];
      keys[other] = key;
    }
  }

  private RegistrationMessage.Welcome register(
      java.net.DatagramSocket socket, String id, long nonce) throws IOException {
    int intervalMillis = (int) (1_000L * sessions.length / perSecond);
    RegistrationMessage.Hello hello =
        new RegistrationMessage.Hello(nonce, 0, incarnation, intervalMillis, id);
    for (int i = 0; i < TRIES_MAX; i++) {
      RegistrationMessage answer = ask(socket, hello);
      if (answer instanceof RegistrationMessage.Welcome welcome && welcome.nonce() == nonce) {
        return welcome;
      }
      if (answer instanceof RegistrationMessage.Challenge challenge && challenge.nonce() == nonce) {
        hello = hello.withCookie(challenge.cookie());
      }
      if (answer instanceof RegistrationMessage.Refused refused) {
        LockSupport.parkNanos(refused.retryAfterMillis() * 1_000_000L);
      }
    }
    throw new IOException(id + " was not registered");
  }

  private void announceSilence(java.net.DatagramSocket socket, RegistrationMessage.Welcome welcome)
      throws IOException {
    SessionKey key = welcome.key();
    byte[] silence = BeatCodec.announcement(key, welcome.session(), 1, SILENCE_MILLIS);
    for (int i = 0; i < TRIES_MAX; i++) {
      byte[] answer = ask(socket, silence);
      if (BeatCodec.readAck(key, 1, answer, answer.length) != null) {
        return;
      }
    }
    throw new IOException("a silence announcement was not acknowledged");
  }

  private @Nullable RegistrationMessage ask(
      java.net.DatagramSocket socket, RegistrationMessage question) throws IOException {
    byte[] answer = ask(socket, question.encode());
    return RegistrationMessage.decode(answer, answer.length);
  }

  /** The answer, empty when none came. */
  private byte[] ask(java.net.DatagramSocket socket, byte[] question) throws IOException {
    socket.send(new java.net.DatagramPacket(question, question.length, node));
    java.net.DatagramPacket answer = new java.net.DatagramPacket(new byte[192], 192);
    try {
      socket.receive(answer);
    } catch (SocketTimeoutException e) {
      return new byte[0];
    }
    return Arrays.copyOf(answer.getData(), answer.getLength());
  }

  private void send() throws InterruptedException {
    Channel[] channels = new Channel[SOCKETS];
    var group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    for (int i = 0; i < SOCKETS; i++) {
      channels[i] =
          new Bootstrap()
              .group(group)
              .channel(EpollDatagramChannel.class)
              // Answers are not read: the kernel drops what does not fit.
              .option(ChannelOption.AUTO_READ, false)
              .handler(new ChannelInboundHandlerAdapter())
              .bind("127.0.0.1", 0)
              .sync()
              .channel();
    }
    group.next().submit(() -> send(channels)).sync();
  }

  private void send(Channel[] channels) {
    int at = 0;
    int counter = 2;
    long begun = System.nanoTime();
    for (long sent = 0; ; sent += BATCH) {
      Channel channel = channels[(int) (sent / BATCH % SOCKETS)];
      for (int i = 0; i < BATCH; i++) {
        byte[] beat =
            quiet
                ? BeatCodec.quietBeat(keys[at], sessions[at], counter)
                : BeatCodec.beat(keys[at], sessions[at], counter);
        ByteBuf data = channel.alloc().directBuffer(beat.length).writeBytes(beat);
        var unused = channel.write(new DatagramPacket(data, node), channel.voidPromise());
        if (++at == sessions.length) {
          at = 0;
          counter = counter + 1 & 0xFFFF;
        }
      }
      channel.flush();
      long ahead = begun + (long) (sent * 1e9 / perSecond) - System.nanoTime();
      if (ahead > 0) {
        LockSupport.parkNanos(ahead);
      }
    }
  }
}
