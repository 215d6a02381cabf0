package io.phial.client;

import io.phial.client.access.AccessErrorText;
import io.phial.protocol.RegistrationMessage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.util.concurrent.RejectedExecutionException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A client's UDP socket. */
final class UdpChannel extends ClientChannel implements DrivenClient.Network {
  private static final int READS_MAX = 16;

  /** A socket factory. */
  @FunctionalInterface
  interface Source {
    DatagramChannel open() throws IOException;
  }

  private final Source source;
  private final SessionApi sessions;
  private final UdpProtocol protocol;
  private final NodeAddresses addresses;
  // The newest datagram for each node whose DNS lookup is pending.
  private final byte[] @Nullable [] waiting;
  private final ByteBuffer buffer = ByteBuffer.allocate(2 * RegistrationMessage.HELLO_BYTES_MIN);
  private @Nullable DatagramChannel socket;

  /** Uses the given socket factory. */
  UdpChannel(
      BeatLoop loop,
      ProtocolOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      SessionApi sessions,
      Source source) {
    super(loop, options, listener);
    this.source = source;
    this.sessions = sessions;
    this.protocol = new UdpProtocol(options, listener, random, this);
    this.waiting = new byte[options.nodes().size()][];
    this.addresses = new NodeAddresses(loop, options.nodes(), this::onLookedUp);
  }

  @Override
  ClientProtocol ownProtocol() {
    return protocol;
  }

  @Override
  void open(long nowNanos) {
    try {
      socket();
    } catch (IOException e) {
      // Out of sockets: the client counts as silent, and tries again with each datagram.
      BeatLoop.report(e);
    }
    protocol.start(nowNanos);
  }

  private DatagramChannel socket() throws IOException {
    DatagramChannel open = socket;
    if (open != null && open.isOpen()) {
      return open;
    }
    DatagramChannel opened = source.open();
    try {
      opened.configureBlocking(false);
      opened.register(loop().selector(), SelectionKey.OP_READ, this);
    } catch (IOException e) {
      opened.close();
      throw e;
    }
    socket = opened;
    return opened;
  }

  @Override
  void onReady(SelectionKey key, long nowNanos) {
    DatagramChannel open = socket;
    for (int i = 0; open != null && i < READS_MAX; i++) {
      buffer.clear();
      SocketAddress from;
      try {
        from = open.receive(buffer);
      } catch (IOException e) {
        // Some systems report a closed port here. The ack timeout handles that case.
        return;
      }
      if (from == null) {
        return;
      }
      protocol.onDatagram(addresses.indexOf(from), buffer.array(), buffer.position(), nowNanos);
    }
  }

  @Override
  public void send(int node, byte[] data) {
    InetSocketAddress to = addresses.of(node);
    if (to != null) {
      send(to, data);
    } else if (addresses.isAwaited(node)) {
      waiting[node] = data;
    }
  }

  private void send(InetSocketAddress to, byte[] data) {
    try {
      socket().send(ByteBuffer.wrap(data), to);
    } catch (IOException e) {
      // Treat a failed send as packet loss. The ack timeout handles it.
      return;
    }
  }

  private void onLookedUp(int node) {
    byte[] data = waiting[node];
    waiting[node] = null;
    InetSocketAddress to = addresses.of(node);
    if (data != null && to != null && !isClosed()) {
      send(to, data);
    }
  }

  @Override
  public boolean requestsSessions() {
    return sessions.isSet();
  }

  @Override
  public void requestSession(String target) {
    try {
      WorkerPools.SESSIONS.execute(() -> postOnWorker(target));
    } catch (RejectedExecutionException | OutOfMemoryError e) {
      failSession("too many clients of this process are requesting a session", 0);
    }
  }

  private void postOnWorker(String target) {
    try {
      if (!isClosed()) {
        String json = sessions.post(target);
        submit(() -> protocol.onSessionResponse(json, System.nanoTime()));
      }
    } catch (IOException e) {
      long askedNanos =
          e instanceof SessionApi.RefusedException refused ? refused.retryAfterNanos : 0;
      failSession(AccessErrorText.describe(e), askedNanos);
    } catch (RuntimeException | Error e) {
      // Without a result, the client would never ask again.
      failSession(e.toString(), 0);
    }
  }

  private void failSession(String why, long retryAfterNanos) {
    submit(() -> protocol.onSessionFailure(why, retryAfterNanos, System.nanoTime()));
  }

  @Override
  public boolean isKnown(int node) {
    return addresses.of(node) != null;
  }

  @Override
  public void refresh(int node) {
    addresses.refresh(node, System.nanoTime());
  }

  @Override
  void release() {
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException e) {
      BeatLoop.report(e);
    }
  }
}
