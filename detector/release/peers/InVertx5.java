import io.phial.membership.MembershipOptions;
import io.phial.membership.VertxMembership;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;

/** Ends only if a handler runs on the application's Vert.x, and closing that closes the member. */
public class InVertx5 {
  public static void main(String[] args) throws Exception {
    Vertx vertx = Vertx.vertx();
    var options = new MembershipOptions().setKey("only for this program").setPort(0);
    options.setHealthCheck(VertxMembership.eventLoopCheck(vertx));
    Promise<Void> told = Promise.promise();
    VertxMembership.join(vertx, options)
        .await()
        .listen(
            event -> {
              if (event.member().isLive() && Vertx.currentContext().owner() == vertx) {
                told.tryComplete();
              }
            });
    told.future().await();
    Peers.main(args);
    vertx.close().await();
  }
}
