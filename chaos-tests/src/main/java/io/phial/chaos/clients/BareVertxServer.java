package io.phial.chaos.clients;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.NetServer;
import io.vertx.mqtt.MqttServer;

/**
 * Baseline for idle connection cost: a stock Vert.x server without Phial's state. Prints its port.
 */
public final class BareVertxServer {
  private static final String HOST = "127.0.0.1";

  private BareVertxServer() {}

  /**
   * Serves until it is killed.
   *
   * @param args the protocol: tcp, websocket or mqtt
   */
  public static void main(String[] args) {
    Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    Future<Integer> port =
        switch (args[0]) {
          case "tcp" -> tcp(vertx);
          case "websocket" -> webSocket(vertx);
          case "mqtt" -> mqtt(vertx);
          default -> throw new IllegalArgumentException("no server for " + args[0]);
        };
    port.onSuccess(bound -> System.out.println("port " + bound))
        .onFailure(Throwable::printStackTrace);
  }

  private static Future<Integer> tcp(Vertx vertx) {
    return vertx
        .createNetServer()
        .connectHandler(socket -> socket.handler(bytes -> socket.write("ACK\n")))
        .listen(0, HOST)
        .map(NetServer::actualPort);
  }

  private static Future<Integer> webSocket(Vertx vertx) {
    HttpServerOptions plain =
        new HttpServerOptions()
            .setPerFrameWebSocketCompressionSupported(false)
            .setPerMessageWebSocketCompressionSupported(false);
    return vertx
        .createHttpServer(plain)
        .webSocketHandler(
            socket -> socket.textMessageHandler(text -> socket.writeTextMessage("ACK")))
        .listen(0, HOST)
        .map(HttpServer::actualPort);
  }

  private static Future<Integer> mqtt(Vertx vertx) {
    return MqttServer.create(vertx)
        .endpointHandler(endpoint -> endpoint.accept(false))
        .listen(0, HOST)
        .map(MqttServer::actualPort);
  }
}
