package io.phial.node.owner;

import static io.phial.node.owner.ShardsFixture.idOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.placement.View;
import io.phial.core.report.Caller;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.node.cluster.RecordingViewStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ShardLoopTest {
  private static final long TICK = 10_000_000L;
  private static final int TASKS = 64;

  private final ShardsFixture parts = new ShardsFixture("n1", new RecordingViewStore());
  private final View view = ShardsFixture.view("n1");
  private final String id = idOf(view, "n1", 0);
  private final ShardLoop shard = parts.shards.ofId(id);
  private int session;
  private int beats;

  @BeforeEach
  void start() {
    parts.adopt(view);
    session = parts.register(new ClientSpec(id, 0, 1, Transport.UDP, 200_000_000L, false));
    for (int i = 0; i < 20; i++) {
      beat();
    }
  }

  private void beat() {
    parts.pass(Duration.ofMillis(200));
    parts.datagramBeat(session, ++beats);
  }

  private void tick(Duration time) {
    for (long ends = parts.nowNanos + time.toNanos(); parts.nowNanos < ends; ) {
      parts.nowNanos += TICK;
      shard.tick();
    }
  }

  /** How long after its last beat the first client of a shard is suspected. */
  private static long suspectedNanos(long restingTickNanos) {
    ShardsFixture fresh = new ShardsFixture("n1", new RecordingViewStore());
    View own = ShardsFixture.view("n1");
    String first = idOf(own, "n1", 0);
    fresh.adopt(own);
    for (long left = Duration.ofMinutes(1).toNanos(); left > 0; left -= restingTickNanos) {
      fresh.nowNanos += restingTickNanos;
      fresh.shards.all().forEach(ShardLoop::tick);
    }
    // The last possible moment before the next tick.
    fresh.nowNanos += restingTickNanos - 1;
    int given = fresh.register(new ClientSpec(first, 0, 1, Transport.UDP, 200_000_000L, false));
    for (int i = 1; i <= 3; i++) {
      fresh.pass(Duration.ofMillis(200));
      fresh.datagramBeat(given, i);
    }
    long beaten = fresh.nowNanos;
    while (fresh.verdict(first) == Verdict.ALIVE) {
      fresh.pass(Duration.ofMillis(10));
    }
    return fresh.nowNanos - beaten;
  }

  @Test
  void shouldCountAsBlindUntilItsFirstView() {
    var node = new ShardsFixture("n1", new RecordingViewStore());
    node.pass(Duration.ofSeconds(10));
    assertThat(node.shards.takeBlindTimes())
        .anyMatch(it ->
            it.cause() == BlindCause.IMPAIRED
                && it.untilNanos() - it.sinceNanos() > 8 * Nanos.SECOND);

    node.adopt(view);
    node.pass(Duration.ofSeconds(10));
    assertThat(node.shards.takeBlindTimes()).noneMatch(it -> it.cause() == BlindCause.IMPAIRED);
  }

  @Test
  void shouldPublishAnotherGoodRunOnlyWhileItMayLackADeath() {
    assertThat(eventsOfTwoGoodRuns(false)).containsExactly("UNKNOWN ALIVE");
    assertThat(eventsOfTwoGoodRuns(true)).containsExactly("UNKNOWN ALIVE", "ALIVE ALIVE");
  }

  private List<String> eventsOfTwoGoodRuns(boolean isCatchingUp) {
    var node = new ShardsFixture("n1", new RecordingViewStore(), Map.of(), isCatchingUp);
    node.adopt(view);
    ClientSpec job = ClientSpec.of(id).withSchedule(new Schedule("@hourly", "", 0, 0, 0));
    for (int i = 0; i < 2; i++) {
      node.pass(Duration.ofSeconds(5));
      node.report(new Report.Run(job, Caller.UNKNOWN, Report.Run.Step.SUCCESS, 0, new byte[0]));
    }
    return node.events(id);
  }

  @Test
  void shouldJudgeTheFirstClientAfterARestAsIfItHadTickedAllTheTime() {
    assertThat(shard.restNanos()).isGreaterThan(10 * TICK);
    assertThat(suspectedNanos(shard.restNanos())).isEqualTo(suspectedNanos(TICK));
  }

  @Test
  void shouldTickRarelyWhileItHoldsNobody() throws Exception {
    Vertx vertx = Vertx.vertx();
    var empty = new ShardsFixture("n1", new RecordingViewStore());
    ShardLoop alone = empty.shards.ofId(id);
    try {
      await(empty.start(vertx));
      awaitResting(alone, true);
      ClientSpec spec = new ClientSpec(id, 0, 1, Transport.UDP, 200_000_000L, false);
      await(alone.ask((clients, now) -> clients.shard().register(spec, now)));
      awaitResting(alone, false);
      await(alone.ask((clients, now) -> drop(clients)));
      awaitResting(alone, true);
    } finally {
      await(vertx.close());
    }
  }

  private boolean drop(ShardLoop clients) {
    clients.shard().drop(clients.shard().rowOf(id));
    return true;
  }

  private static void awaitResting(ShardLoop asked, boolean wanted) throws Exception {
    long ends = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (await(asked.ask((clients, now) -> clients.isResting())) != wanted) {
      assertThat(System.nanoTime() - ends).as("resting=%s in time", wanted).isNegative();
      Thread.sleep(5);
    }
  }

  private static <T> T await(Future<T> future) throws Exception {
    return future.toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  @Test
  void shouldSuspectASilentClient() {
    tick(Duration.ofSeconds(4));
    assertThat(parts.verdict(id)).isNotEqualTo(Verdict.ALIVE);
  }

  @Test
  void shouldNotJudgeWhileTasksWaitThatMayHoldBeats() {
    shard.offer((clients, now) -> {});
    tick(Duration.ofSeconds(4));
    parts.turn();
    beat();
    assertThat(parts.events(id)).containsExactly("UNKNOWN ALIVE");
  }

  @Test
  void shouldGiveEachKindOfWorkASliceOfATurnAndReportsTheMost() {
    List<String> ran = new ArrayList<>();
    Function<String, ShardLoop.Task> slow =
        kind ->
            (clients, now) -> {
              ran.add(kind);
              parts.nowNanos += 5_000_000L;
            };
    for (int i = 0; i < TASKS; i++) {
      var _ = shard.ask((clients, now) -> ran.add("query"));
      shard.offerRegistration(slow.apply("registration"));
      shard.offer(slow.apply("report"));
      shard.command(slow.apply("command"));
    }
    shard.turn();
    assertThat(ran.stream().distinct())
        .containsExactly("command", "report", "registration", "query");
    assertThat(Collections.frequency(ran, "report"))
        .isLessThan(TASKS)
        .isGreaterThan(Collections.frequency(ran, "command"));
  }

  @Test
  void shouldSaySoWhenReportsKeepWaiting() {
    shard.offer((clients, now) -> {});
    tick(Duration.ofSeconds(55));
    assertThat(parts.shards.waitingNanos(parts.nowNanos)).isGreaterThan(50_000_000_000L);
    assertThat(shard.shard().blindness(parts.nowNanos))
        .extracting(ProlongedBlindness::cause)
        .containsExactly(BlindCause.LATE_REPORTS);
  }

  private void registerFleet(int clients) {
    IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "crowd-" + i)
        .filter(other -> parts.shards.ofId(other).equals(shard))
        .limit(clients)
        .forEach(other -> parts.register(ShardsFixture.udp(other)));
  }

  @Test
  void shouldNotStallItselfWithAFloodOfVerdicts() {
    registerFleet(3_000);
    long crashNanos = parts.nowNanos;
    parts.publishNanos = 500_000;
    tick(Duration.ofSeconds(30));
    assertThat(shard.shard().count(Verdict.DEAD)).isEqualTo(3_001);
    assertThat(shard.shard().blind().causesAfter(crashNanos)).doesNotContainKey(BlindCause.STALL);
  }

  @Test
  void shouldSaySoWhenItIsFarBehindWithItsVerdicts() {
    registerFleet(19_000);
    parts.publishNanos = 3_000_000;
    tick(Duration.ofSeconds(30));
    assertThat(shard.shard().blindness(parts.nowNanos)).isEmpty();
    tick(Duration.ofSeconds(30));
    assertThat(shard.shard().blindness(parts.nowNanos))
        .extracting(ProlongedBlindness::cause)
        .containsExactly(BlindCause.STALL);
    tick(Duration.ofSeconds(90));
    assertThat(shard.shard().count(Verdict.DEAD)).isEqualTo(19_001);
    assertThat(shard.shard().blindness(parts.nowNanos)).isEmpty();
  }

  @Test
  void shouldRunCommandsInOrderThoughTheQueueIsFull() {
    List<Integer> ran = new ArrayList<>();
    while (shard.offer((loop, now) -> {})) {
      // Fill to capacity.
    }
    shard.command((loop, now) -> ran.add(1));
    shard.command((loop, now) -> ran.add(2));
    parts.turn();
    assertThat(ran).containsExactly(1, 2);
    assertThat(parts.count("phial.shard.inbox.overflow")).isEqualTo(1);
  }

  @Test
  void shouldNotGiveATaskATimeFromBeforeItWasQueued() {
    ShardLoop shard = parts.shards.all().get(0);
    List<Long> times = new ArrayList<>();
    shard.offer((slow, begunNanos) -> {
      parts.nowNanos += 500_000_000;
      shard.offer((next, nowNanos) -> times.add(nowNanos));
    });
    shard.turn();
    assertThat(times).containsExactly(parts.nowNanos);
  }
}
