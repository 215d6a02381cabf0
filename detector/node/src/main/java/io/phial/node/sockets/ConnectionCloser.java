package io.phial.node.sockets;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.impl.ConnectionBase;
import java.util.concurrent.TimeUnit;

/** Closes connections. Call on the connection's event loop. */
public final class ConnectionCloser {
  private ConnectionCloser() {}

  /**
   * Closes an HTTP/1 connection after the response, to avoid reading the rest of the request body.
   * Call before sending the response. Does nothing for HTTP/2, which ends requests individually and
   * forbids the Connection header (RFC 9113, section 8.2.2).
   */
  public static void afterAnswer(HttpServerRequest request) {
    if (request.version() != HttpVersion.HTTP_2) {
      request.response().putHeader("connection", "close");
    }
  }

  /** Closes a connection, and resets it after a second if its peer has stopped reading. */
  public static void evict(HttpConnection connection) {
    if (!connection.close().isComplete() && connection instanceof ConnectionBase open) {
      Channel channel = open.channel();
      var _ = channel.eventLoop().schedule(() -> reset(channel), 1, TimeUnit.SECONDS);
    }
  }

  /**
   * Resets a connection, discarding unsent data. Use this if the peer may have stopped reading,
   * because a graceful close could then wait forever.
   */
  public static void reset(Channel connection) {
    if (connection.isOpen()) {
      connection.config().setOption(ChannelOption.SO_LINGER, 0);
      // Bypass the TLS and WebSocket handlers, which would send a close message and wait.
      var _ = connection.pipeline().firstContext().close();
    }
  }
}
