package io.phial.demo.example;

import io.phial.membership.LocalStatus;
import io.phial.membership.Member;
import io.phial.membership.Membership;
import io.phial.membership.MembershipOptions;
import io.phial.membership.VertxMembership;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A service whose replicas share the polling of some feeds. Polling a feed twice does no harm, so
 * it needs no lock. Each replica prints what it polls, and each change among the members.
 */
public final class FeedPoller extends VerticleBase {
  static final List<String> FEEDS = IntStream.range(0, 12).mapToObj(i -> "feed" + i).toList();

  private static final long POLL_MILLIS = 1_000;

  private final MembershipOptions options;

  private FeedPoller(MembershipOptions options) {
    this.options = options;
  }

  /** Takes {@code ID PORT SEED...}, and the cluster's key from the variable {@code FEEDS_KEY}. */
  public static void main(String[] args) {
    String key = System.getenv("FEEDS_KEY");
    if (args.length < 3 || key == null) {
      System.err.println("usage: FEEDS_KEY=secret FeedPoller ID PORT SEED...");
      System.exit(2);
      return;
    }
    MembershipOptions options =
        new MembershipOptions().setId(args[0]).setPort(Integer.parseInt(args[1])).setKey(key);
    List.of(args).subList(2, args.length).forEach(options::addSeed);
    Vertx vertx = Vertx.vertx();
    // Closing Vert.x says goodbye, so the others take over at once.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> vertx.close().await()));
    try {
      vertx.deployVerticle(new FeedPoller(options)).await();
    } catch (RuntimeException e) {
      System.err.println(e.getMessage());
      System.exit(1);
    }
  }

  @Override
  public Future<?> start() {
    options.setHealthCheck(VertxMembership.eventLoopCheck(vertx));
    return VertxMembership.join(vertx, options).onSuccess(this::work);
  }

  private void work(Membership cluster) {
    cluster.listen(event -> {
      Member member = event.member();
      System.out.println("member " + member.id() + " " + member.state() + " " + member.reason());
    });
    cluster.listenToStatus(status -> System.out.println("status " + status));
    vertx.setPeriodic(POLL_MILLIS, timer -> poll(cluster));
  }

  private static void poll(Membership cluster) {
    // A minority would take all feeds, although the majority probably polls them.
    boolean mayPoll = cluster.status() == LocalStatus.MAJORITY;
    String self = cluster.self().id();
    List<String> own =
        FEEDS.stream()
            .filter(feed ->
                mayPoll && cluster.ownerOf(feed).filter(it -> it.id().equals(self)).isPresent())
            .toList();
    System.out.println("polling " + String.join(" ", own));
  }
}
