package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ServiceState;
import io.phial.core.replication.Row;
import io.phial.core.spec.ClientSpec;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.replication.Peers.InventoryRequest;
import io.phial.node.replication.ReplicatedStoresFixture;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClientStoreTest {
  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();

  private ClientStore start(ReplicatedStoresFixture.Node node) {
    var timings = new RecordingViewStore();
    var clients = new ClientStore(node.replicatedStore, 1, timings, timings, task -> {});
    node.start();
    return clients;
  }

  private void save(ClientStore clients, Verdict verdict) {
    save(clients, verdict, 0);
  }

  private void save(ClientStore clients, Verdict verdict, long incarnation) {
    ClientSpec spec = ClientSpec.of("pump").withIncarnation(incarnation);
    var record = new ClientRecord(spec, "n", verdict, 1, new byte[0]);
    long version = ServiceState.version(clients.replicatedStore().clock(), verdict);
    var state = new ServiceState("pump", record, version, verdict == Verdict.DEAD ? version : 0);
    // A verdict stays in the history, so it reaches the others even if it has been superseded.
    var text = new Row.Text("client", "pump", verdict.name(), "{}");
    assertThat(clients.save(state, text, 1)).isNotEmpty();
    stores.pass(2_000);
  }

  @ParameterizedTest
  @CsvSource({"LEFT, true", "LEFT, false", "DEAD, true", "DEAD, false"})
  void shouldOrderAnEndByItsRealTimeWhenTheClockWasBehind(Verdict end, boolean isLast) {
    ReplicatedStoresFixture.Node behind = stores.node("n1");
    behind.isCutOff = true;
    List<Row> rows = new ArrayList<>();
    behind.replicatedStore.listen(rows::addAll);
    ClientStore first = start(behind);
    ClientStore second = start(stores.node("n2", 3_600_000));
    save(second, Verdict.ALIVE);
    save(first, end);
    if (!isLast) {
      save(second, Verdict.ALIVE);
    }

    behind.isCutOff = false;
    stores.pass(10_000);
    assertThat(writerOfLatestState(rows)).isEqualTo(isLast ? "n1" : "n2");
  }

  /** The other node's last report is older than the partition, and so than the clock's jump. */
  @ParameterizedTest
  @CsvSource({"LEFT, 7, true, n1", "DEAD, 7, true, n1", "LEFT, 9, true, n2", "LEFT, 7, false, n2"})
  void shouldPutAnEndAfterAnEarlierIncarnationHoweverLongThePartitionLasts(
      Verdict end, long otherIncarnation, boolean isLast, String winner) {
    ReplicatedStoresFixture.Node behind = stores.node("n1");
    behind.isCutOff = true;
    List<Row> rows = new ArrayList<>();
    behind.replicatedStore.listen(rows::addAll);
    ClientStore first = start(behind);
    ClientStore second = start(stores.node("n2", 30_000));
    save(second, Verdict.ALIVE, otherIncarnation);
    save(first, end, 8);
    if (!isLast) {
      save(second, Verdict.ALIVE, otherIncarnation);
    }
    stores.pass(90_000);

    behind.isCutOff = false;
    stores.pass(10_000);
    assertThat(writerOfLatestState(rows)).isEqualTo(winner);
  }

  /**
   * A goodbye comes 10 s before the other side's DEAD. That rests on a silence of the given length,
   * in which the clocks of that side may have jumped.
   */
  @ParameterizedTest
  @CsvSource({
    "true, 15000, 0, 0, n1",
    "true, 5000, 0, 0, n2",
    "true, 5000, 20000, 0, n2",
    "true, 5000, 0, 20000, n2",
    "true, 5000, 600000, 600000, n2",
    "false, 5000, 20000, 20000, n2" // The other node has started alone, with its clock ahead.
  })
  void shouldCompareAGoodbyeWithTheLastBeatBeforeADeathBySilence(
      boolean restartsBehind, long silenceMillis, long jumpMillis, long stepMillis, String winner) {
    var node = stores.node("n1");
    List<Row> rows = new ArrayList<>();
    node.replicatedStore.listen(rows::addAll);
    ClientStore first = start(node);
    ClientStore second = start(stores.node("n2"));
    stores.pass(5_000);
    if (restartsBehind) {
      node.kill();
      stores.pass(60_000);
      node = stores.node("n1", -60_000);
      node.replicatedStore.listen(rows::addAll);
      node.isCutOff = true;
      first = start(node);
    }
    node.isCutOff = true;
    save(first, Verdict.LEFT);
    stores.pass(8_000);
    long nowMillis = second.replicatedStore().epochMillis();
    long seenMillis = nowMillis - silenceMillis - stepMillis;
    long clock = second.replicatedStore().clock() - 1_000 * silenceMillis;
    var dead = new ClientRecord(ClientSpec.of("pump"), "n2", Verdict.DEAD, seenMillis, new byte[0]);
    var state = new ServiceState("pump", dead, ServiceState.version(clock, Verdict.DEAD), 0);
    long aheadClock = second.replicatedStore().clock() + 1_000 * jumpMillis;
    second.replicatedStore().onQuestion(new InventoryRequest("n3", aheadClock, List.of(), 0, true));
    assertThat(second.save(state, null, nowMillis)).isNotEmpty();
    stores.pass(90_000);

    node.isCutOff = false;
    stores.pass(10_000);
    assertThat(writerOfLatestState(rows)).isEqualTo(winner);
  }

  @Test
  void shouldNotPutAGoodbyeAfterALaterIncarnationWhenAThirdClockIsWrong() {
    var n1 = stores.node("n1");
    var n2 = stores.node("n2", 30_000);
    var n3 = stores.node("n3", 30_000);
    List.of(n1, n2, n3).forEach(node -> node.isCutOff = true);
    List<Row> rows = new ArrayList<>();
    n1.replicatedStore.listen(rows::addAll);
    ClientStore first = start(n1);
    ClientStore second = start(n2);
    save(start(n3), Verdict.ALIVE, 7);
    save(first, Verdict.LEFT, 8);
    save(second, Verdict.SUSPECT, 9);
    stores.pass(60_000);
    n3 = stores.node("n3", 3_600_000);
    n3.isCutOff = true;
    start(n3);

    n1.isCutOff = false;
    n3.isCutOff = false;
    stores.pass(5_000);
    n2.isCutOff = false;
    stores.pass(10_000);
    assertThat(writerOfLatestState(rows)).isEqualTo("n2");
  }

  @Test
  void shouldPutAFailureAfterWhatTwoNodesKnowOfAnEarlierIncarnation() {
    var n1 = stores.node("n1");
    var n3 = stores.node("n3", 30_000);
    List.of(n1, n3).forEach(node -> node.isCutOff = true);
    List<Row> rows = new ArrayList<>();
    n1.replicatedStore.listen(rows::addAll);
    ClientStore first = start(n1);
    save(start(stores.node("n2", 30_000)), Verdict.SUSPECT, 7);
    save(start(n3), Verdict.ALIVE, 7);
    save(first, Verdict.DEAD, 8);
    stores.pass(90_000);

    n1.isCutOff = false;
    stores.pass(3_000);
    n3.isCutOff = false;
    stores.pass(10_000);
    assertThat(writerOfLatestState(rows)).isEqualTo("n1");
  }

  private static String writerOfLatestState(List<Row> rows) {
    return rows.stream()
        .filter(Row::hasServiceState)
        .max(Comparator.comparingLong(Row::generation))
        .orElseThrow()
        .node();
  }

  private void saveDatagram(ClientStore clients, int sequence, long quietUntil, long agoMillis) {
    ClientSpec spec = ClientSpec.of("pump").withSession(77, 1_000_000_000);
    var record =
        new ClientRecord(
            spec,
            "n",
            Verdict.ALIVE,
            1,
            new byte[0],
            quietUntil,
            sequence,
            null,
            0,
            0,
            false,
            false,
            0,
            -1,
            0,
            ClientRecord.NO_LOG,
            null,
            0);
    long clock = clients.replicatedStore().clock() - 1_000 * agoMillis;
    var state = new ServiceState("pump", record, ServiceState.version(clock, Verdict.ALIVE), 0);
    assertThat(clients.save(state, null, 1)).isNotEmpty();
  }

  /** Without a datagram's number, only the ages tell. */
  @ParameterizedTest
  @CsvSource({"true, 10000, n1", "true, 90000, n1", "false, 90000, n2"})
  void shouldKeepASilenceThatWasAnnouncedAtANodeWhoseClockIsBehind(
      boolean isLast, long apartMillis, String winner) {
    var before = stores.node("n1");
    start(before);
    ClientStore second = start(stores.node("n2"));
    stores.pass(5_000);
    before.kill();
    stores.pass(60_000);
    var node = stores.node("n1", -60_000);
    List<Row> rows = new ArrayList<>();
    node.replicatedStore.listen(rows::addAll);
    node.isCutOff = true;
    ClientStore first = start(node);
    save(second, Verdict.ALIVE);
    saveDatagram(first, 0, 3_600_000, 0);
    stores.pass(2_000);
    if (!isLast) {
      save(second, Verdict.ALIVE);
    }
    stores.pass(apartMillis);

    node.isCutOff = false;
    stores.pass(10_000);
    assertThat(writerOfLatestState(rows)).isEqualTo(winner);
  }

  /** The announcement is datagram 5. It has waited in a stall, so it is dated 20 s early. */
  @ParameterizedTest
  @CsvSource({"4, 15000, n1", "6, 15000, n2", "0, 15000, n2", "4, 0, n2"})
  void shouldKeepAnAnnouncedSilenceAfterTheBeatsThatWereSentBeforeIt(
      int sequence, long agoMillis, String winner) {
    ReplicatedStoresFixture.Node woken = stores.node("n1");
    woken.isCutOff = true;
    List<Row> rows = new ArrayList<>();
    woken.replicatedStore.listen(rows::addAll);
    ClientStore first = start(woken);
    ClientStore second = start(stores.node("n2"));
    saveDatagram(first, 5, 3_600_000, 20_000);
    stores.pass(10_000);
    saveDatagram(second, sequence, 0, agoMillis);

    woken.isCutOff = false;
    stores.pass(10_000);
    assertThat(writerOfLatestState(rows)).isEqualTo(winner);
  }
}
