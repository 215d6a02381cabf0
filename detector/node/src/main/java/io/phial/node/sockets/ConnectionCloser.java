package io.phial.node.sockets;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;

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

  /**
   * Resets a connection, discarding unsent data. Use this if the peer may have stopped reading,
   * because a graceful close could then wait forever.
   */
  public static void reset(Channel connection) {
    if (connection.isOpen()) {
      connection.config().setOption(ChannelOption.SO_LINGER, 0);
      // Bypass the TLS and WebSocket handlers, which would send a close message and wait.
      var unused = connection.pipeline().firstContext().close();
    }
  }
}
