package io.phial.chaos.benchmark.cost;

import io.phial.demo.NodePorts;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;

/** The least that an HTTP request can cost on Vert.x: an empty answer. */
public final class BareServer {
  private BareServer() {}

  /** Prints its port and serves until it is killed. */
  public static void main(String[] args) {
    Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    var server = vertx.createHttpServer().requestHandler(request -> request.response().end());
    System.out.println(server.listen(0, NodePorts.HOST).await().actualPort());
  }
}
