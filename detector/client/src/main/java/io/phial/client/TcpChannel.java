package io.phial.client;

import io.phial.Endpoint;
import io.phial.client.access.AccessErrorText;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A client's TCP connection, with or without TLS. */
@SuppressWarnings("ReferenceEquality") // A socket is known by its identity.
final class TcpChannel extends ClientChannel implements TcpActions {
  private static final int UNSENT_BYTES_MAX = 4_096;

  private final TcpProtocol protocol;
  private final NodeAddresses addresses;
  private final ByteBuffer input = ByteBuffer.allocate(512);
  private final List<Endpoint> nodes;
  private final ClientSecurity security;
  private ByteBuffer unsent = ByteBuffer.allocate(UNSENT_BYTES_MAX);
  private @Nullable SocketChannel socket;
  private int wanted = -1;
  private @Nullable TcpHandshake handshake;
  private @Nullable TlsConnection tls;
  // The name that the certificate of the redirect target must have.
  private String redirectHost = "";

  TcpChannel(
      BeatLoop loop,
      ProtocolOptions options,
      ConnectionStatusListener listener,
      RandomGenerator random,
      ClientSecurity security) {
    super(loop, options, listener);
    this.nodes = options.nodes();
    this.security = security;
    this.protocol = new TcpProtocol(options, listener, random, this);
    this.addresses = new NodeAddresses(loop, options.nodes(), this::onLookedUp);
  }

  @Override
  ClientProtocol ownProtocol() {
    return protocol;
  }

  @Override
  void open(long nowNanos) {
    // Redirects are checked against the addresses of all configured nodes.
    for (int node = 1; security.needsHandshake() && node < nodes.size(); node++) {
      addresses.refresh(node, nowNanos);
    }
    protocol.start(nowNanos);
  }

  @Override
  public void connect(int node) {
    wanted = node;
    addresses.refresh(node, System.nanoTime());
    if (!addresses.isAwaited(node)) {
      connectNow(node);
    }
  }

  @Override
  public boolean mayFollow(Endpoint node) {
    return security.tls()
        || !security.credentials().hasToken()
        || addresses.configuredHostOf(node) != null;
  }

  // Certificates rarely list IP addresses, so the target may share the name of the current node.
  @Override
  public void learn(Endpoint node) {
    String inherited = NodeAddresses.isLiteral(host()) ? node.host() : host();
    redirectHost = Objects.requireNonNullElse(addresses.configuredHostOf(node), inherited);
    addresses.learn(node);
  }

  private String host() {
    return wanted < nodes.size() ? nodes.get(wanted).host() : redirectHost;
  }

  // The local address identifies the network, because it differs in each one.
  @Override
  public String network() {
    try {
      return socket != null && socket.getLocalAddress() instanceof InetSocketAddress local
          ? local.getAddress().getHostAddress()
          : "";
    } catch (IOException e) {
      return "";
    }
  }

  private void onLookedUp(int node) {
    if (wanted == node && socket == null) {
      guarded(() -> connectNow(node));
    }
  }

  private void connectNow(int node) {
    InetSocketAddress to = addresses.of(node);
    if (to == null) {
      failSoon("unknown host");
      return;
    }
    try {
      SocketChannel opened = SocketChannel.open();
      socket = opened;
      unsent.clear();
      opened.configureBlocking(false);
      opened.setOption(StandardSocketOptions.TCP_NODELAY, true);
      SelectionKey key = opened.register(loop().selector(), SelectionKey.OP_CONNECT, this);
      if (opened.connect(to)) {
        submit(() -> onConnected(opened, key));
      }
    } catch (IOException e) {
      failSoon(AccessErrorText.describe(e));
    }
  }

  /** Defers the failure to avoid re-entering the state machine. */
  private void failSoon(String why) {
    SocketChannel failed = socket;
    int node = wanted;
    submit(() -> {
      if (socket == failed && wanted == node) {
        onEnd(why, System.nanoTime());
      }
    });
  }

  private void onConnected(SocketChannel connected, SelectionKey key) {
    if (connected != socket || !key.isValid()) {
      return;
    }
    if (security.needsHandshake()) {
      handshake =
          new TcpHandshake(connected, security.credentials(), security.tls() ? host() : null);
      protocol.onHandshake(System.nanoTime());
      continueHandshake(handshake, key);
    } else {
      key.interestOps(SelectionKey.OP_READ);
      protocol.onConnected(System.nanoTime());
    }
  }

  private void continueHandshake(TcpHandshake running, SelectionKey key) {
    key.interestOps(0);
    try {
      WorkerPools.HANDSHAKES.execute(() -> stepOnWorker(running, key));
    } catch (RejectedExecutionException e) {
      failSoon("too many clients of this process are connecting");
    }
  }

  private void stepOnWorker(TcpHandshake running, SelectionKey key) {
    try {
      int awaited = running.step();
      submitIfOpen(key, () -> onStep(running, key, awaited));
    } catch (IOException | RuntimeException e) {
      String why = AccessErrorText.describe(e);
      submitIfOpen(key, () -> onEnd(why, System.nanoTime()));
    }
  }

  private void submitIfOpen(SelectionKey key, Runnable input) {
    submit(() -> {
      if (key.isValid()) {
        input.run();
      }
    });
  }

  private void onStep(TcpHandshake running, SelectionKey key, int awaited) {
    key.interestOps(awaited == 0 ? SelectionKey.OP_READ : awaited);
    if (awaited == 0) {
      handshake = null;
      tls = running.tls();
      // The token leaves in one write with the first beat.
      byte[] auth = running.authLine();
      unsent = ByteBuffer.allocate(auth.length + UNSENT_BYTES_MAX).put(auth);
      protocol.onConnected(System.nanoTime());
    }
  }

  @Override
  void onReady(SelectionKey key, long nowNanos) {
    SocketChannel open = socket;
    if (open == null || !key.isValid() || key.channel() != open) {
      return;
    }
    if (handshake != null) {
      continueHandshake(handshake, key);
      return;
    }
    try {
      if (key.isConnectable() && open.finishConnect()) {
        onConnected(open, key);
        return;
      }
      if (key.isValid() && key.isWritable()) {
        flush(key);
      }
      if (key.isValid() && key.isReadable()) {
        read(open, nowNanos);
      }
    } catch (IOException e) {
      onEnd(AccessErrorText.describe(e), nowNanos);
    }
  }

  private void read(SocketChannel open, long nowNanos) throws IOException {
    input.clear();
    int count = tls == null ? open.read(input) : tls.read();
    if (count < 0) {
      onEnd("closed the connection", nowNanos);
    } else {
      protocol.onBytes(tls == null ? input.array() : tls.decrypted(), count, nowNanos);
    }
  }

  private void onEnd(String why, long nowNanos) {
    disconnect();
    protocol.onDisconnected(why, nowNanos);
  }

  @Override
  public void write(byte[] bytes) {
    SocketChannel open = socket;
    if (open == null) {
      return;
    }
    try {
      if (bytes.length > unsent.remaining()) {
        throw new IOException("the node has stopped reading");
      }
      unsent.put(bytes);
      flush(open.keyFor(loop().selector()));
    } catch (IOException e) {
      failSoon(AccessErrorText.describe(e));
    }
  }

  private void flush(SelectionKey key) throws IOException {
    unsent.flip();
    boolean isSent;
    try {
      if (tls == null) {
        ((SocketChannel) key.channel()).write(unsent);
        isSent = !unsent.hasRemaining();
      } else {
        isSent = tls.write(unsent);
      }
    } finally {
      unsent.compact();
    }
    int writable = isSent ? 0 : SelectionKey.OP_WRITE;
    key.interestOps(SelectionKey.OP_READ | writable);
  }

  @Override
  public void reset() {
    try {
      if (socket != null) {
        socket.setOption(StandardSocketOptions.SO_LINGER, 0);
      }
    } catch (IOException e) {
      BeatLoop.report(e);
    }
    disconnect();
  }

  @Override
  public void disconnect() {
    wanted = -1;
    handshake = null;
    tls = null;
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException e) {
      BeatLoop.report(e);
    }
    socket = null;
  }

  @Override
  void release() {
    disconnect();
  }
}
