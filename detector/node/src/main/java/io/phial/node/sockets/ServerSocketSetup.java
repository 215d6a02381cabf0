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
 * Socket options shared by all ports that accept client connections. Thread-safe.
 *
 * <p>TCP keep-alive and user timeout (RFC 5482; Linux {@code tcp(7)}) only clean up connections to
 * dead peers. Keep-alive replies are not beats, because the kernel replies even if the program
 * hangs.
 */
public final class ServerSocketSetup {
  private static final long HANDSHAKE_MILLIS = 10_000;
  private static final int KEEP_ALIVE_PROBES = 5;

  private final @Nullable TlsFiles tls;
  private final int tlsWeight;

  private ServerSocketSetup(@Nullable TlsFiles tls, int tlsWeight) {
    this.tls = tls;
    this.tlsWeight = tlsWeight;
  }

  /** Creates a setup from the settings. */
  public static ServerSocketSetup of(
      Vertx vertx, ClientProtocolSettings.Sockets config, MeterRegistry meters) {
    boolean encrypted = !config.tlsCert().isEmpty() && !config.tlsKey().isEmpty();
    return new ServerSocketSetup(encrypted ? new TlsFiles(vertx, config, meters) : null, 1);
  }

  /** Creates a setup without TLS. */
  public static ServerSocketSetup plain() {
    return new ServerSocketSetup(null, 1);
  }

  /** Returns a copy with this {@link #tlsWeight()}. */
  public ServerSocketSetup withTlsWeight(int weight) {
    return new ServerSocketSetup(tls, weight);
  }

  /** Returns how much of a protocol's connection limit one TLS connection takes. */
  public int tlsWeight() {
    return tlsWeight;
  }

  /** Returns how long a new connection has to identify its client, in nanoseconds. */
  public long handshakeNanosMax() {
    return HANDSHAKE_MILLIS * 1_000_000;
  }

  /**
   * Sets a port's socket options. The kernel timeouts need transport support (Linux epoll).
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
   * Adjusts the TCP timeouts to the client's profile once the client has identified itself. Has no
   * effect without the native transport. Call on the connection's event loop.
   *
   * @param longestNanos the profile's longest interval, or 0 without a profile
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
   * Like {@link #plain(NetServerOptions)}, but with TLS.
   *
   * @throws IllegalStateException when no certificate is configured
   */
  public <T extends NetServerOptions> T secure(T options) {
    plain(options).setSsl(true).setUseAlpn(false);
    requireTls().configure(options);
    options.setSslHandshakeTimeoutUnit(TimeUnit.MILLISECONDS);
    options.setSslHandshakeTimeout(HANDSHAKE_MILLIS);
    return options;
  }

  /**
   * Subscribes a listening server to certificate renewals.
   *
   * @param server receives each new certificate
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
