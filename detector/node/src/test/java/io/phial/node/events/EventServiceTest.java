package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.placement.View;
import io.phial.core.record.Evidence;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.SequenceRange;
import io.phial.core.shard.VerdictChange;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.events.EventJournal.Start;
import io.phial.node.owner.ShardsFixture;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows events from the node that decides them to the readers of three nodes. */
class EventServiceTest {
  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final View view = ShardsFixture.view("n1", "n2", "n3");
  private final Map<String, Node> nodes = new TreeMap<>();
  private Node n1 = new Node("n1");
  private Node n2 = new Node("n2");
  private Node n3 = new Node("n3");

  private final class Node {
    final ReplicatedStoresFixture.Node process;
    final ShardsFixture shards;
    final EventService events;
    final EventJournal journal;

    Node(String id) {
      process = stores.node(id);
      shards = new ShardsFixture(id, new RecordingViewStore());
      shards.adopt(view);
      events = new EventService(process.replicatedStore, this::gossip, shards.slotOwners, 100);
      journal = events.journal();
      process.start();
      events.start((client, task) ->
          shards.shards.ofId(client).offer((on, now) -> task.run(on.owner(), on.health(), now)));
      nodes.put(id, this);
    }

    private GossipLoop.Snapshot gossip() {
      List<PeerStatus> members = Stream.of("n1", "n2", "n3").map(this::member).toList();
      return new GossipLoop.Snapshot(members, false, !process.ids().isEmpty(), 1);
    }

    private PeerStatus member(String id) {
      boolean isHeard = id.equals(process.id) || process.ids().contains(id);
      PeerState state = isHeard ? PeerState.ALIVE : PeerState.UNREACHABLE;
      return new PeerStatus(
          ShardsFixture.node(id), 1, state, 0, 0, 0, true, isHeard, false, false, "");
    }

    void say(String client, String to) {
      events.offer(event(VerdictEvent.Kind.CLIENT, client, to), false);
      stores.pass(20);
    }

    void see(String node, String to) {
      events.onNodeVerdict(event(VerdictEvent.Kind.NODE, node, to));
    }

    private VerdictEvent event(VerdictEvent.Kind kind, String id, String to) {
      return new VerdictEvent(process.epochMillis(), kind, id, "SUSPECT", to, "why", 8, 0);
    }

    List<String> read() {
      return resume("0");
    }

    List<String> resume(String id) {
      Start start = journal.after(id);
      assertThat(start.missed()).isZero();
      return journal.read(start.position(), 100).items().stream()
          .map(item -> item.event().id() + " " + item.event().to())
          .toList();
    }

    String lastId() {
      return journal.idAtEnd(journal.end());
    }
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      stores.pass(1_000);
      nodes.values().forEach(node -> node.shards.turn());
    }
  }

  @BeforeEach
  void settle() {
    pass(30);
  }

  @Test
  void shouldBringEachEventToEachNodeAtOnceAndOnlyOnce() {
    n1.say("a", "DEAD");
    n2.say("b", "DEAD");
    n1.say("a", "ALIVE");
    for (int seconds : new int[] {0, 60}) {
      pass(seconds);
      nodes.forEach(
          (id, node) -> assertThat(node.read()).containsExactly("a DEAD", "b DEAD", "a ALIVE"));
    }
  }

  @Test
  void shouldNotWaitForADisk() {
    nodes.values().forEach(node -> node.process.disk.hangs = true);
    pass(15);
    n1.say("a", "DEAD");
    assertThat(n3.read()).containsExactly("a DEAD");
  }

  @Test
  void shouldFetchWhatItDidNotHearAndEndWithTheNewest() {
    n1.process.losesPublications = true;
    n1.say("lost", "DEAD");
    n1.say("a", "DEAD");
    n1.process.losesPublications = false;
    n1.say("a", "ALIVE");
    pass(30);
    assertThat(n2.read()).containsOnlyOnce("lost DEAD", "a DEAD").endsWith("a ALIVE");
  }

  @Test
  void shouldSpreadWhatADeadNodeHasToldOnlyOneOther() {
    n3.process.isOnBus = false;
    n1.say("a", "DEAD");
    n1.process.kill();
    n3.process.isOnBus = true;
    pass(30);
    assertThat(n3.read()).containsExactly("a DEAD");
  }

  @Test
  void shouldLetAReaderGoOnAtAnotherNodeWithoutLoss() {
    n1.say("a", "DEAD");
    pass(30);
    n1.process.isOnBus = false;
    n2.say("unheard", "DEAD");
    n1.say("b", "DEAD");
    assertThat(n1.read()).containsExactly("a DEAD", "b DEAD");
    assertThat(n2.resume(n1.lastId())).containsExactly("unheard DEAD");
  }

  @Test
  void shouldGiveANodeThatWasAwayThePastInOrder() {
    n3.process.kill();
    n1.say("a", "DEAD");
    n2.say("b", "DEAD");
    n1.say("a", "ALIVE");
    pass(5);
    n3 = new Node("n3");
    pass(5);
    assertThat(n3.read()).containsExactly("a DEAD", "b DEAD", "a ALIVE");
    assertThat(n3.journal.read(EventJournal.FIRST, 9).items()).as("none is news").isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"8, 0", "20, -1"})
  void shouldWaitForASlowDiskAndSayIfThePastIsMissing(int seconds, long missed) {
    n1.say("a", "DEAD");
    pass(1);
    n3.process.kill();
    Promise<Void> read = Promise.promise();
    n3.process.disk.readEnds = read.future();
    n3 = new Node("n3");
    pass(seconds);
    read.complete();
    pass(5);

    Start start = n3.journal.after("0");
    assertThat(start.missed()).isEqualTo(missed);
    assertThat(n3.journal.read(start.position(), 9).items()).hasSize(missed == 0 ? 1 : 0);
  }

  @Test
  void shouldKeepThePastThatArrivesWhileItReadsItsDisk() {
    n1.say("a", "DEAD");
    pass(1);
    n3.process.kill();
    n1.say("a", "ALIVE");
    pass(5);
    Promise<Void> read = Promise.promise();
    n3.process.disk.readEnds = read.future();
    n1.process.isOnBus = false;
    n2.process.isOnBus = false;
    n3 = new Node("n3");
    stores.pass(3_100);
    Row missed = stores.await(n1.process.replicatedStore.latestVerdicts(1)).get(0);
    n3.process.replicatedStore.onRows(
        stores.await(n1.process.replicatedStore.onFetch(SequenceRange.of(missed))));
    assertThat(n3.journal.isLoaded()).isFalse();
    read.complete();
    pass(30);
    assertThat(n3.read()).containsExactly("a DEAD", "a ALIVE");
  }

  @Test
  void shouldLetAReaderGoOnAfterAllNodesRestarted() {
    n1.say("a", "DEAD");
    pass(30);
    String last = n2.lastId();
    n1.say("b", "DEAD");
    pass(1);
    nodes.values().forEach(node -> node.process.kill());
    n1 = new Node("n1");
    n2 = new Node("n2");
    pass(5);
    assertThat(n2.resume(last)).containsExactly("b DEAD");
  }

  @Test
  void shouldTellOfANodeOnceAndWriteItDownOnce() {
    n1.process.kill();
    n2.see("n1", "DEAD");
    n3.see("n1", "DEAD");
    pass(5);
    assertThat(n2.read()).containsExactly("n1 DEAD");
    assertThat(n3.read()).containsExactly("n1 DEAD");
    assertThat(stores.await(n3.process.replicatedStore.latestVerdicts(9)))
        .extracting(Row::node)
        .containsExactly("n2");
  }

  @Test
  void shouldLetTheOwnerCorrectAPartialVerdictOnceTheClusterIsWhole() {
    String client = ShardsFixture.idOf(view, "n1", 0);
    n1.shards.register(ShardsFixture.udp(client));
    n1.say(client, "ALIVE");
    n3.process.isCutOff = true;
    n3.say(client, "DEAD");
    pass(30);
    assertThat(n3.read()).containsExactly(client + " ALIVE", client + " DEAD");

    n3.process.isCutOff = false;
    pass(60);
    nodes.forEach((id, node) ->
        assertThat(node.read())
            .containsExactly(client + " ALIVE", client + " DEAD", client + " ALIVE"));
  }

  @Test
  void shouldNotRepeatAPartialVerdictThatTheOwnerShares() {
    String client = ShardsFixture.idOf(view, "n1", 0);
    n1.shards.register(ShardsFixture.udp(client));
    n3.process.isCutOff = true;
    n3.say(client, "ALIVE");
    n3.process.isCutOff = false;
    pass(60);
    assertThat(n2.read()).containsExactly(client + " ALIVE");
  }

  @Test
  void shouldCorrectAVerdictThatChangesSoonAfterTheLastOfSeveralRowsHasArrived() {
    String client = ShardsFixture.idOf(view, "n1", 0);
    n1.shards.register(ShardsFixture.udp(client));
    n3.say(client, "ALIVE");
    pass(4);
    n3.say(client, "ALIVE");
    pass(2);
    // As if the owner had only now loaded that row's state: its verdict changes without an event.
    n1.shards.pass(Duration.ofSeconds(30));
    pass(30);
    assertThat(n2.read()).endsWith(client + " DEAD");
  }

  @Test
  void shouldPassOverARowThatIsNoEvent() {
    n1.process.replicatedStore.append(
        ReplicationLane.VERDICTS, new Row.Text("client", "x", "DEAD", "{}"), 1);
    n1.process.replicatedStore.append(
        ReplicationLane.VERDICTS, new Row.Text("client", "x", "DEAD", "no JSON"), 1);
    n1.say("a", "DEAD");
    assertThat(n2.read()).containsExactly("a DEAD");
  }

  @Test
  void shouldDoubtTheTimeSinceTheLastBeatWhenItCorrectsASuspicionToDead() {
    String client = ShardsFixture.idOf(view, "n1", 0);
    n1.shards.register(ShardsFixture.udp(client));
    n1.shards.pass(Duration.ofSeconds(30));
    n3.process.isCutOff = true;
    n3.say(client, "SUSPECT");
    n3.process.isCutOff = false;
    pass(60);

    Row dead = stores.await(n2.process.replicatedStore.latestVerdicts(1)).get(0);
    var details = new JsonObject(dead.text().details());
    assertThat(dead.text().state()).isEqualTo("DEAD");
    assertThat(details.getLong("since")).isEqualTo(dead.atMillis());
    assertThat(details.getLong("knownUntil")).isEqualTo(dead.atMillis() - 30_000);
  }

  @Test
  void shouldDateAVerdictThatWasHeldBackFromItsCause() {
    var onset = new VerdictChange.Onset(0, 0);
    var change =
        new VerdictChange(
            "a", Verdict.ALIVE, Verdict.DEAD, Evidence.REPORTED, Evidence.BEAT, 0, "why", 0, onset);

    assertThat(VerdictEvent.Basis.of(change, false, 10_000, 2 * Nanos.SECOND).sinceMillis())
        .isEqualTo(8_000);
  }
}
