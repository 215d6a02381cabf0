package io.phial.node.availability;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.blind.BlindCause;
import io.phial.core.replication.Row;
import io.phial.node.availability.UptimeRecorder.Blind;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ReplicatedStoresFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UptimeRecorderTest {
  @ParameterizedTest
  @CsvSource({
    "nothing, true",
    "repair, false",
    "its death, true",
    "its death between two timers, true",
    "own stop, true",
    "own crash, true"
  })
  void shouldCountTimeAsUnknownUntilTheRowsOfARunningNodeHaveArrived(
      String event, boolean isUnknown) {
    var stores = new ReplicatedStoresFixture();
    ReplicatedStore store = stores.node("n1").start().replicatedStore;
    ReplicatedStoresFixture.Node other = stores.node("n2").start();
    List<Row> rows = new ArrayList<>();
    store.listen(news -> news.forEach(row -> rows.add(0, row)));
    var recorder = new UptimeRecorder(store, "n1", List::of);
    stores.pass(500);
    recorder.start();
    stores.pass(5_000);
    other.isOnBus = false;
    stores.pass(20_000);
    long fromMillis = store.epochMillis();
    stores.pass(10_000);
    long toMillis = store.epochMillis();
    stores.pass(event.endsWith("timers") ? 2_750 : 2_250);
    rows.removeIf(row -> !row.text().kind().equals(UptimeRecorder.KIND));

    switch (event) {
      case "repair" -> other.isOnBus = true;
      case "its death", "its death between two timers" -> other.kill();
      case "own stop" -> recorder.stop();
      case "own crash" -> {
        recorder = new UptimeRecorder(store, "n1", List::of);
        recorder.onPrevious(List.copyOf(rows), store.epochMillis());
      }
      default -> {}
    }
    stores.pass(10_000);

    rows.removeIf(row -> !row.text().kind().equals(UptimeRecorder.KIND));
    rows.addAll(recorder.unwritten());
    var gap = new UnknownPeriods.Gap(fromMillis, toMillis, UnknownPeriods.Cause.BLIND);
    assertThat(new UnknownPeriods(rows, fromMillis, toMillis, 0).gaps())
        .isEqualTo(isUnknown ? List.of(gap) : List.of());
  }

  @ParameterizedTest
  @ValueSource(longs = {5, 20})
  void shouldKeepTheBlindTimeOfANodeThatCrashesAfter20Seconds(long blindSeconds) {
    var stores = new ReplicatedStoresFixture();
    ReplicatedStore store = stores.node("n1").start().replicatedStore;
    List<Row> latest = new ArrayList<>();
    store.listen(rows -> rows.forEach(row -> latest.add(0, row)));
    long startNanos = store.loop().nowNanos();
    long startMillis = store.epochMillis();
    Supplier<List<Blind>> shards =
        () ->
            store.loop().nowNanos() - startNanos > blindSeconds * SECOND
                ? List.of()
                : List.of(new Blind(BlindCause.PARTITION, startNanos, store.loop().nowNanos()));
    new UptimeRecorder(store, "n1", shards).start();
    stores.pass(20_000);
    long crashMillis = store.epochMillis();

    new UptimeRecorder(store, "n1", List::of).onPrevious(List.copyOf(latest), crashMillis);
    stores.pass(500);

    assertThat(new UnknownPeriods(latest, startMillis, crashMillis, 0).gaps())
        .containsExactly(
            new UnknownPeriods.Gap(
                startMillis, startMillis + blindSeconds * 1_000, UnknownPeriods.Cause.BLIND));
  }

  @ParameterizedTest
  @CsvSource({"3000, 0", "6000, 6000"})
  void shouldNotCountANodeThatCrashesBeforeItCanNameTheBlindTimeOfARestart(
      long ranMillis, long knownMillis) {
    var stores = new ReplicatedStoresFixture();
    ReplicatedStore store = stores.node("n1").start().replicatedStore;
    List<Row> latest = new ArrayList<>();
    store.listen(rows -> rows.forEach(row -> latest.add(0, row)));
    var previous = new UptimeRecorder(store, "n1", List::of);
    previous.start();
    previous.stop();
    stores.pass(10_000);
    long startMillis = store.epochMillis();
    new UptimeRecorder(store, "n1", List::of).start();
    stores.pass(ranMillis);
    long crashMillis = store.epochMillis();

    new UptimeRecorder(store, "n1", List::of).onPrevious(List.copyOf(latest), crashMillis);
    stores.pass(500);

    var unknown = new UnknownPeriods(latest, startMillis, crashMillis, 0);
    assertThat(unknown.knownMillis(startMillis, crashMillis)).isEqualTo(knownMillis);
  }

  @Test
  void shouldNotLetAWrongClockProlongTheRunOfANodeThatCrashed() {
    var stores = new ReplicatedStoresFixture();
    ReplicatedStore store = stores.node("n1").start().replicatedStore;
    List<Row> latest = new ArrayList<>();
    store.listen(rows -> rows.forEach(row -> latest.add(0, row)));
    new UptimeRecorder(store, "n1", List::of).start();
    stores.pass(20_000);
    // The proof has the time that the nodes agreed on. The node's own clock is an hour ahead.
    long aheadMillis = 3_600_000;
    Row last = latest.get(0);
    long startMillis = last.atMillis() - aheadMillis;
    var text =
        new Row.Text(UptimeRecorder.KIND, "n1", "started", "{\"since\":" + startMillis + "}");
    Row proof = new Row(0, 0, 0, 0, last.bornMillis(), startMillis, "n1", text);
    latest.clear();

    new UptimeRecorder(store, "n1", List::of).onPrevious(List.of(proof), store.epochMillis());
    stores.pass(500);

    assertThat(latest).extracting(Row::atMillis).containsExactly(startMillis + 20_000);
  }

  @Test
  void shouldKeepALongBlindTimeThatEndsSoonAfterARestart() {
    var stores = new ReplicatedStoresFixture();
    ReplicatedStore store = stores.node("n1").start().replicatedStore;
    List<Row> rows = new ArrayList<>();
    store.listen(rows::addAll);
    var previous = new UptimeRecorder(store, "n1", List::of);
    previous.start();
    previous.stop();
    stores.pass(10_000);
    long startNanos = store.loop().nowNanos();
    long startMillis = store.epochMillis();
    Supplier<List<Blind>> shards =
        () ->
            store.loop().nowNanos() - startNanos > 2 * SECOND
                ? List.of()
                : List.of(
                    new Blind(
                        BlindCause.IMPAIRED, startNanos - 4 * SECOND, store.loop().nowNanos()));
    var recorder = new UptimeRecorder(store, "n1", shards);
    recorder.onPrevious(List.of(rows.get(rows.size() - 1)), 0);
    recorder.start();
    stores.pass(10_000);
    recorder.stop();
    stores.pass(500);

    assertThat(new UnknownPeriods(rows, startMillis, startMillis + 10_000, 0).gaps())
        .containsExactly(
            new UnknownPeriods.Gap(startMillis, startMillis + 2_000, UnknownPeriods.Cause.BLIND));
  }
}
