import io.vertx.core.Vertx;

/** Runs members beside a server of Vert.x 4, with a setting that only that version understands. */
public class InVertx4 {
  public static void main(String[] args) throws Exception {
    System.setProperty(
        "vertx.logger-delegate-factory-class-name", "io.vertx.core.logging.JULLogDelegateFactory");
    Vertx vertx = Vertx.vertx();
    var server = vertx.createNetServer().connectHandler(socket -> {}).listen(0, "127.0.0.1");
    server.toCompletionStage().toCompletableFuture().join();
    Peers.main(args);
    vertx.close();
  }
}
