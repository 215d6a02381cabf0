package io.phial.node.sockets;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.phial.node.config.ClientProtocolSettings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.ServerSSLOptions;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What all ports for clients' connections have in common. Thread-safe.
 *
 * <p>Keep alive and user timeout (RFC 5482; Linux {@code tcp(7)}) only reap connections whose other
 * side is gone: a kernel that answers says nothing about the program above it, so they are no
 * beats.
 */
public final class ServerSocketSetup {
  private static final long HANDSHAKE_MILLIS = 10_000;
  private static final int KEEP_ALIVE_PROBES = 5;

  private final @Nullable TlsFiles tls;

  private ServerSocketSetup(@Nullable TlsFiles tls) {
    this.tls = tls;
  }

  /** As configured. */
  public static ServerSocketSetup of(
      Vertx vertx, ClientProtocolSettings.Sockets config, MeterRegistry meters) {
    boolean encrypted = !config.tlsCert().isEmpty() && !config.tlsKey().isEmpty();
    return new ServerSocketSetup(encrypted ? new TlsFiles(vertx, config, meters) : null);
  }

  /** Without TLS. */
  public static ServerSocketSetup plain() {
    return new ServerSocketSetup(null);
  }

  /** A connection that has not said by then whose it is, is closed; in nanoseconds. */
  public long handshakeNanosMax() {
    return HANDSHAKE_MILLIS * 1_000_000;
  }

  /**
   * Sets the options of a port; the kernel's ones take effect where the transport has them (Linux
   * epoll).
   *
   * @return the options given
   */
  public <T extends NetServerOptions> T plain(T options) {
    options.setTcpNoDelay(true).setTcpKeepAlive(true);
    options.setTcpKeepAliveIdleSeconds(TcpKeepAliveTimes.INITIAL.idleSeconds());
    options.setTcpKeepAliveIntervalSeconds(TcpKeepAliveTimes.INITIAL.intervalSeconds());
    options.setTcpKeepAliveCount(KEEP_ALIVE_PROBES);
    options.setTcpUserTimeout(TcpKeepAliveTimes.INITIAL.userTimeoutMillis());
    return options;
  }

  /**
   * Fits the kernel's times to the profile of a connection's client, which is known only when the
   * client has said who it is; with the native transport, elsewhere they stay. For the event loop
   * of the connection.
   *
   * @param longestNanos the longest interval of the profile; 0 when it has none
   */
  public void suit(Channel connection, long longestNanos) {
    if (longestNanos == 0 || !(connection instanceof EpollSocketChannel open) || !open.isOpen()) {
      return;
    }
    TcpKeepAliveTimes times = TcpKeepAliveTimes.of(longestNanos);
    open.config().setTcpKeepIdle(times.idleSeconds());
    open.config().setTcpKeepIntvl(times.intervalSeconds());
    open.config().setTcpUserTimeout(times.userTimeoutMillis());
  }

  /**
   * As {@link #plain(NetServerOptions)}, inside TLS.
   *
   * @throws IllegalStateException when no certificate is configured
   */
  public <T extends NetServerOptions> T secure(T options) {
    plain(options).setSsl(true).setUseAlpn(false).setKeyCertOptions(requireTls().paths());
    options.setSslHandshakeTimeoutUnit(TimeUnit.MILLISECONDS);
    options.setSslHandshakeTimeout(HANDSHAKE_MILLIS);
    return options;
  }

  /**
   * Has a listening server take over renewed certificates.
   *
   * @param server gets each new one
   */
  public void follow(Function<ServerSSLOptions, Future<Boolean>> server) {
    requireTls().follow(server);
  }

  private TlsFiles requireTls() {
    TlsFiles files = tls;
    if (files == null) {
      throw new IllegalStateException("tls.cert and tls.key must be given");
    }
    return files;
  }
}
