package io.phial.node.owner;

import static io.phial.node.owner.ShardsFixture.tcp;
import static io.phial.node.owner.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.report.Caller;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.node.store.RecordingStore;
import io.vertx.core.Future;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RecordCheckpointerTest {
  private static final int SLICES = 64;
  private static final int CLIENTS = 300;

  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture parts = new ShardsFixture("n1", store);
  private final RecordCheckpointer checkpoint = new RecordCheckpointer(parts.shards, store);

  @BeforeEach
  void start() {
    parts.adopt(ShardsFixture.view("n1"));
  }

  private void register() {
    for (int i = 0; i < CLIENTS; i++) {
      parts.register(udp("u" + i));
    }
    store.records.clear();
  }

  private void step() {
    checkpoint.step(1);
    parts.turn();
  }

  @Test
  void shouldWriteEveryRecordOnceARoundInSmallSlices() {
    register();
    int before = 0;
    for (int i = 0; i < SLICES; i++) {
      step();
      assertThat(store.records.size() - before).isLessThanOrEqualTo(CLIENTS / SLICES * 4);
      before = store.records.size();
    }
    assertThat(store.records).hasSize(CLIENTS);
    assertThat(store.records.values())
        .allMatch(kept -> kept.home().equals("n1") && kept.verdict() == Verdict.ALIVE);
  }

  @Test
  void shouldWriteOnlyThoseThatHaveBeatenOrAreOverdue() {
    parts.register(udp("slow").withSession(0, Duration.ofSeconds(20).toNanos()));
    int session = parts.register(udp("busy").withSession(0, Duration.ofSeconds(30).toNanos()));
    parts.pass(Duration.ofSeconds(1));
    round();
    store.records.clear();
    parts.pass(Duration.ofSeconds(1));
    parts.datagramBeat(session, 1);
    parts.pass(Duration.ofSeconds(1));
    round();
    assertThat(store.records).containsOnlyKeys("busy");

    parts.pass(Duration.ofSeconds(21));
    store.records.clear();
    round();
    assertThat(store.records).containsOnlyKeys("slow");
  }

  @Test
  void shouldWriteNoMoreThanARecordAMillisecond() {
    for (int i = 0; i < 10 * SLICES; i++) {
      parts.register(udp("u" + i));
    }
    parts.pass(Duration.ofMillis(10));
    store.records.clear();
    for (int millis = 1; millis <= 1_000; millis++) {
      checkpoint.pass(1);
      parts.turn();
      assertThat(store.records).hasSizeLessThanOrEqualTo(millis + 60);
    }
    assertThat(store.records).hasSize(10 * SLICES);
  }

  @Test
  void shouldSlowDownWhileOtherRecordsWait() {
    for (int i = 0; i < 10 * SLICES; i++) {
      parts.register(udp("u" + i));
    }
    parts.pass(Duration.ofMillis(10));
    store.records.clear();
    store.waiting = Integer.MAX_VALUE;
    for (int millis = 1; millis <= 4_000; millis++) {
      checkpoint.pass(1);
      parts.turn();
    }
    assertThat(store.records).hasSizeBetween(200, 400);
  }

  @Test
  void shouldWriteNothingRightAfterAStall() {
    register();
    parts.adopt(ShardsFixture.after(ShardsFixture.view("n1"), "n1", "n2"));
    parts.pass(Duration.ofSeconds(1));
    store.records.clear();
    parts.nowNanos += Duration.ofSeconds(3).toNanos();
    round();
    assertThat(store.records).isEmpty();
  }

  @Test
  void shouldWriteNothingWhileTheStoreIsAway() {
    register();
    store.away = true;
    for (int i = 0; i < SLICES; i++) {
      step();
    }
    assertThat(store.records).isEmpty();
  }

  @Test
  void shouldWriteAllForAGracefulStop() {
    register();
    Future<Void> written = checkpoint.writeAll();
    assertThat(written.isComplete()).isFalse();
    parts.turn();
    assertThat(written.succeeded()).isTrue();
    assertThat(store.records).hasSize(CLIENTS);
  }

  @Test
  void shouldPassOverTheAnonymousAndThoseThatLeft() {
    ClientSpec anonymous = new ClientSpec("tcp:127.0.0.1:9", 0, 0, Transport.TCP, 0, true);
    parts.connect(anonymous, "");
    parts.connect(tcp("t"), "");
    int session = parts.register(udp("gone"));
    parts.report(new Report.Goodbye(new Sender.Datagram(session, 0, 1), ""));
    parts.turn();
    store.records.clear();
    checkpoint.writeAll();
    parts.turn();
    assertThat(store.records).containsOnlyKeys("t");
  }

  private void round() {
    for (int i = 0; i < SLICES; i++) {
      step();
    }
  }

  @Test
  void shouldRestoreLostRecordsOfQuietClientsButNotOfJobs() {
    reportRun(Report.Run.Step.SUCCESS);
    Sender sleeper = parts.connect(tcp("sleeper"), "").from();
    parts.report(new Report.Quiet(sleeper, 60_000));

    parts.report(new Report.Closed(sleeper, Report.Closed.Cause.LOST));
    store.records.clear();
    round();
    assertThat(store.records).isEmpty();
    store.lossEpochMillis = 1;
    round();
    assertThat(store.records).containsOnlyKeys("sleeper");
  }

  @Test
  void shouldWriteDeadServicesAgainOnceAfterTheStoreLostRecords() {
    reportRun(Report.Run.Step.FAILURE);
    parts.report(new Report.Failure(parts.connect(tcp("pump"), "").from(), ""));
    store.lossEpochMillis = 1;
    for (int expected : new int[] {1, 0}) {
      store.records.clear();
      round();
      parts.pass(Duration.ofSeconds(1));
      assertThat(store.records).hasSize(expected);
    }
  }

  private void reportRun(Report.Run.Step step) {
    ClientSpec job = tcp("backup").withSchedule(new Schedule("@daily", "", 0, 0, 0));
    parts.report(new Report.Run(job, Caller.UNKNOWN, step, 0, new byte[0]));
  }
}
