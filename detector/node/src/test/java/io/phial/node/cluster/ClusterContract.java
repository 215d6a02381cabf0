package io.phial.node.cluster;

import static io.phial.node.cluster.ClusterFixture.await;
import static io.phial.node.cluster.ClusterFixture.fill;
import static io.phial.node.cluster.ClusterFixture.until;
import static io.phial.node.cluster.ClusterFixture.view;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.core.placement.View;
import io.phial.node.cluster.ClusterException.Reason;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** The contract for every store and bus. All cases share one running instance. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
abstract class ClusterContract<C extends ViewStore> {
  static final String SELF = "n1";
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final AtomicInteger hints = new AtomicInteger();
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private Vertx vertx;
  private C cluster;
  private NodeBus bus;

  /** Creates an unstarted instance with the id {@link #SELF}. */
  abstract C create(Vertx vertx) throws Exception;

  abstract NodeBus busOf(C cluster);

  @BeforeAll
  void start() throws Exception {
    ClusterFixture.quiet();
    vertx = Vertx.vertx();
    cluster = create(vertx);
    bus = busOf(cluster);
    cluster.onViewHint(hints::incrementAndGet);
    bus.serve("echo", Future::succeededFuture);
    bus.serve("fail", body -> Future.failedFuture("no such client"));
    bus.serve(
        "throw",
        body -> {
          throw new IllegalStateException("a bug");
        });
    bus.serve("never", body -> Promise.<Buffer>promise().future());
    bus.serve("huge", body -> Future.succeededFuture(Buffer.buffer(new byte[9 << 20])));
    bus.listen("news", body -> heard.add(body.toString()));
    assertThat(cluster.isUsable()).isFalse();
    assertAway();
    await(cluster.start());
  }

  @AfterAll
  void stop() throws Exception {
    await(cluster.stop());
    assertThat(cluster.isUsable()).isFalse();
    assertAway();
    await(vertx.close());
  }

  /**
   * Asserts that every operation fails immediately, with a reason, while the view store is not
   * joined.
   */
  private void assertAway() {
    assertReason(Reason.AWAY, cluster.readView());
    assertReason(Reason.AWAY, cluster.writeView(0, view(1)));

    assertReason(Reason.AWAY, cluster.rejoin());
  }

  private long epoch() throws Exception {
    return await(cluster.readView()).map(View::epoch).orElse(0L);
  }

  @Test
  void shouldBeUsableOnceStarted() {
    assertThat(cluster.isUsable()).isTrue();
  }

  @Test
  void shouldWriteAViewOnlyOverTheExpectedEpoch() throws Exception {
    long epoch = epoch();
    assertThat(await(cluster.writeView(epoch, view(epoch + 1)))).isTrue();
    assertThat(epoch()).isEqualTo(epoch + 1);
    assertThat(await(cluster.writeView(epoch, view(epoch + 2)))).isFalse();
    assertThat(await(cluster.writeView(epoch + 7, view(epoch + 8)))).isFalse();
    assertThat(epoch()).isEqualTo(epoch + 1);
  }

  @Test
  void shouldRefuseAViewWhoseEpochDoesNotGrow() {
    assertThatThrownBy(() -> await(cluster.writeView(5, view(5))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("epoch must be above 5, was 5");
  }

  @Test
  void shouldLetOneOfManyWritersWin() throws Exception {
    long epoch = epoch();
    List<Future<Boolean>> writes = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      writes.add(cluster.writeView(epoch, view(epoch + 1 + i)));
    }
    List<Boolean> won = await(Future.all(writes).map(all -> all.<Boolean>list()));
    assertThat(won).containsOnlyOnce(true);
    assertThat(epoch()).isEqualTo(epoch + 1 + won.indexOf(true));
  }

  @Test
  void shouldHintAtAWrittenView() throws Exception {
    long epoch = epoch();
    int before = hints.get();
    assertThat(await(cluster.writeView(epoch, view(epoch + 1)))).isTrue();
    until("hint", 20, () -> hints.get() > before);
  }

  @Test
  void shouldAnswerARequest() throws Exception {
    assertThat(await(ask(SELF, "echo", Buffer.buffer("hello"))).toString()).isEqualTo("hello");
    assertThat(await(ask(SELF, "echo", Buffer.buffer())).length()).isZero();
  }

  @Test
  void shouldTellTheAskerWhyARequestFailed() {
    assertThatThrownBy(() -> await(ask(SELF, "fail", Buffer.buffer())))
        .hasMessageContaining("no such client");
    assertThatThrownBy(() -> await(ask(SELF, "throw", Buffer.buffer())))
        .hasMessageContaining("a bug");
    assertReason(Reason.UNKNOWN, ask(SELF, "unheard-of", Buffer.buffer()));
    assertReason(Reason.UNKNOWN, ask("nobody", "echo", Buffer.buffer()));
  }

  @Test
  void shouldEndARequestByItsTimeout() {
    Duration timeout = Duration.ofMillis(200);
    assertReason(Reason.TIMEOUT, bus.request(SELF, "never", Buffer.buffer(), timeout));
  }

  @Test
  void shouldRefuseBodiesOverTheBound() {
    assertReason(Reason.REFUSED, ask(SELF, "echo", Buffer.buffer(new byte[9 << 20])));
    assertReason(Reason.REFUSED, ask(SELF, "huge", Buffer.buffer()));
  }

  @Test
  void shouldPublishToItself() throws Exception {
    bus.publish("news", Buffer.buffer("it rains"));
    bus.publish("unheard-of", Buffer.buffer("nothing"));
    until("publication", 20, () -> heard.contains("it rains"));
    assertThat(heard).containsOnlyOnce("it rains");
  }

  @Test
  @SuppressWarnings("ReferenceEquality") // It must be the same context.
  void shouldCompleteOnTheCallersContext() throws Exception {
    Context caller = vertx.getOrCreateContext();
    Promise<Boolean> same = Promise.promise();
    caller.runOnContext(v ->
        cluster
            .readView()
            .compose(read -> ask(SELF, "echo", Buffer.buffer()))
            .compose(answer -> cluster.readTimings(new BitSet()))
            .onComplete(done -> same.complete(Vertx.currentContext() == caller)));
    assertThat(await(same.future())).isTrue();
  }

  @Test
  void shouldSurviveARejoin() throws Exception {
    rejoin();
    await(fill(cluster, 1, 1));
    assertThat(await(ask(SELF, "echo", Buffer.buffer("again"))).toString()).isEqualTo("again");
  }

  @Test
  void shouldLeaveNoThreadBehindWhenItRejoins() throws Exception {
    Set<Thread> earlier = Thread.getAllStackTraces().keySet();
    rejoin();
    List<Thread> started =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().contains("hazelcast") && !earlier.contains(thread))
            .toList();

    rejoin();
    until("the end of " + started, 60, () -> started.stream().noneMatch(Thread::isAlive));
  }

  /** The first attempt may time out after 60 s. The view store must then try again by itself. */
  private void rejoin() throws Exception {
    await(cluster.rejoin().otherwiseEmpty(), 90);
    until("usable", 60, cluster::isUsable);
  }

  private Future<Buffer> ask(String nodeId, String operation, Buffer body) {
    return bus.request(nodeId, operation, body, SECOND.multipliedBy(10));
  }

  private static void assertReason(Reason reason, Future<?> future) {
    assertThatThrownBy(() -> await(future))
        .isInstanceOfSatisfying(
            ClusterException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }
}
