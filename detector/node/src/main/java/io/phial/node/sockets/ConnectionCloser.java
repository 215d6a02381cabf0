package io.phial.node.sockets;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;

/** Ends connections. For the event loop of the connection. */
public final class ConnectionCloser {
  private ConnectionCloser() {}

  /**
   * Closes an HTTP connection after the answer to this request, so that the rest of its body need
   * not be read. Call it before the answer is sent. HTTP/2 ends a request without its connection
   * and forbids the header (RFC 9113, section 8.2.2): clients refuse an answer that has it.
   */
  public static void afterAnswer(HttpServerRequest request) {
    if (request.version() != HttpVersion.HTTP_2) {
      request.response().putHeader("connection", "close");
    }
  }

  /**
   * Ends a connection at once; what was not read is lost. For connections whose other side may have
   * stopped to read: an orderly end waits until it has read what was sent before, which may be
   * never.
   */
  public static void reset(Channel connection) {
    if (connection.isOpen()) {
      connection.config().setOption(ChannelOption.SO_LINGER, 0);
      // Past all handlers: those of TLS and WebSocket would say goodbye first, and wait.
      var unused = connection.pipeline().firstContext().close();
    }
  }
}
