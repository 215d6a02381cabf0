package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.record;
import static io.phial.node.clients.ShardsFixture.tcp;
import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.node.cluster.RecordingStore;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RecordCheckpointerTest {
  private static final int SLICES = 64;
  private static final int CLIENTS = 300;

  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture parts = new ShardsFixture("n1", store);
  private final RecordCheckpointer checkpoint = new RecordCheckpointer(parts.clients, store, "n1");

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
    checkpoint.step();
    parts.turn();
  }

  @Test
  void shouldWriteEveryRecordOnceARoundInSmallSlices() {
    register();
    int before = 0;
    for (int i = 0; i < SLICES; i++) {
      step();
      assertThat(store.records.size() - before).isLessThanOrEqualTo(CLIENTS / SLICES * 2);
      before = store.records.size();
    }
    assertThat(store.records).hasSize(CLIENTS);
    assertThat(store.records.values())
        .allMatch(kept -> kept.home().equals("n1") && kept.verdict() == Verdict.ALIVE);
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
      assertThat(store.records).hasSizeLessThanOrEqualTo(millis + 20);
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
    for (int millis = 1; millis <= 1_000; millis++) {
      checkpoint.pass(1);
      parts.turn();
    }
    assertThat(store.records).hasSizeBetween(50, 150);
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
    parts.clientRouter.connect(anonymous, (client, refused) -> {});
    parts.clientRouter.connect(tcp("t"), (client, refused) -> {});
    int session = parts.register(udp("gone"));
    parts.datagramGoodbye(session, 1);
    parts.turn();
    store.records.clear();
    checkpoint.writeAll();
    parts.turn();
    assertThat(store.records).containsOnlyKeys("t");
  }

  @Test
  void shouldNotClaimAClientThatWasTakenOverAndMayBeConnectedElsewhere() {
    View view = ShardsFixture.view("n1", "n2", "n3");
    String moving = ShardsFixture.idOf(ShardsFixture.after(view, "n1", "n3"), "n1", 0);
    ShardsFixture late = new ShardsFixture("n1", store);
    late.adopt(view);
    store.records.put(moving, record(tcp(moving), "n2", Verdict.ALIVE));
    late.adopt(ShardsFixture.after(view, "n1", "n3"));
    assertThat(late.verdict(moving)).isEqualTo(Verdict.UNKNOWN);

    // The client has since connected to n3.
    store.records.put(moving, record(tcp(moving), "n3", Verdict.ALIVE));
    RecordCheckpointer own = new RecordCheckpointer(late.clients, store, "n1");
    for (int i = 0; i < SLICES; i++) {
      own.step();
      late.turn();
    }
    own.writeAll();
    late.turn();
    assertThat(List.of(store.records.get(moving).home())).containsExactly("n3");
  }

  private ClientSpec disconnectedJob(String id) {
    ClientSpec job = tcp(id).withGrace(Duration.ofHours(1).toNanos());
    parts.clientRouter.connect(job, (client, refused) -> {}).closed();
    parts.turn();
    return job;
  }

  private void round() {
    for (int i = 0; i < SLICES; i++) {
      step();
    }
  }

  @Test
  void shouldRestoreLostRecordsOfDisconnectedJobsAndQuietClients() {
    disconnectedJob("backup");
    var sleeper = parts.clientRouter.connect(tcp("sleeper"), (client, refused) -> {});
    sleeper.silent(60_000);
    sleeper.closed();
    parts.clientRouter.connect(tcp("moving"), (client, refused) -> {}).moving();
    parts.turn();
    store.records.clear();
    store.failing = true;
    round();
    assertThat(store.records).isEmpty();
    store.failing = false;
    round();
    assertThat(store.records).containsOnlyKeys("backup", "sleeper");
  }

  @Test
  void shouldReplaceOnlyAnOlderRecordOfADisconnectedJob() {
    long later = System.currentTimeMillis() + 600_000;
    store.records.put("stale", record(disconnectedJob("stale"), "n2", Verdict.ALIVE));
    ClientSpec moved = disconnectedJob("moved");
    store.records.put("moved", new ClientRecord(moved, "n2", Verdict.ALIVE, later, new byte[0]));
    round();
    assertThat(store.records.get("stale").home()).isEqualTo("n1");
    assertThat(store.records.get("moved").home()).isEqualTo("n2");
  }
}
