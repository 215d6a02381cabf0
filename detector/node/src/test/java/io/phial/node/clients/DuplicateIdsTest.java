package io.phial.node.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.cluster.RecordingStore;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DuplicateIdsTest {
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture first = new ShardsFixture("n1", store);
  private final ShardsFixture second = new ShardsFixture("n2", store);
  private final View view = ShardsFixture.view("n1", "n2");
  private final String id = ShardsFixture.idOf(view, "n1", 0);

  private record Device(String address) implements BeatSink.Listener {
    @Override
    public void refused(ClientSpec client, BeatSink.Registration.Refused refusal) {}
  }

  @BeforeEach
  void start() {
    first.adopt(view);
    second.adopt(view);
    first.bus.others.put("n2", second.bus);
    second.bus.others.put("n1", first.bus);
  }

  private void settle() {
    for (int i = 0; i < 3; i++) {
      first.pass(Duration.ofMillis(100));
      second.pass(Duration.ofMillis(100));
    }
  }

  private ClientSpec spec(Transport transport, long incarnation) {
    return new ClientSpec(id, 0, incarnation, transport, 1_000_000_000L, false);
  }

  private Connected connect(ShardsFixture node, String address, long incarnation) {
    Connected connection =
        node.clientRouter.connect(spec(Transport.TCP, incarnation), new Device(address));
    settle();
    return connection;
  }

  private @Nullable List<String> addresses(ShardsFixture node) {
    return node.clients.ofId(id).duplicates().addresses(id, node.nowNanos);
  }

  @Test
  void shouldPublishNothingWhileTwoNodesPassAnIdBackAndForth() {
    Connected one = connect(first, "a:1", 1);
    Connected other = connect(second, "b:1", 2);
    for (int i = 0; i < 20; i++) {
      one.beat();
      settle();
      other.beat();
      settle();
    }
    for (ShardsFixture node : List.of(first, second)) {
      assertThat(node.told(id)).containsExactly("UNKNOWN ALIVE");
      assertThat(addresses(node)).containsExactlyInAnyOrder("a:1", "b:1");
      assertThat(node.count("phial.duplicate.ids")).isEqualTo(1);
    }

    other.goodbye();
    settle();
    first.clientRouter.claims().onDoubt("n2", second.events.get(1), said -> {});
    one.beat();
    first.pass(Duration.ofSeconds(61));
    assertThat(first.told(id))
        .as("the survivor corrects LEFT, and its own death is reported")
        .containsExactly("UNKNOWN ALIVE", "UNKNOWN ALIVE", "ALIVE SUSPECT", "SUSPECT DEAD");
    assertThat(addresses(first)).isNull();
  }

  @Test
  void shouldFindDevicesThatReconnectInTurnToTwoNodes() {
    for (int port = 0; port < 10; port++) {
      connect(first, "a:" + port, 0);
      connect(second, "b:" + port, 0);
    }
    assertThat(addresses(second)).containsExactly("a:9", "b:9");
    assertThat(first.events.size() + second.events.size()).isEqualTo(3);
  }

  @Test
  void shouldFindDatagramClientsThatTakeTheSessionInTurn() {
    for (int i = 0; i < 10; i++) {
      first.clientRouter.register(spec(Transport.UDP, 1), "a:1");
      settle();
      second.clientRouter.register(spec(Transport.UDP, 2), "b:1");
      settle();
    }
    assertThat(addresses(first)).containsExactly("a:1", "b:1");
  }

  @Test
  void shouldNotMistakeRestartsOrReconnectsForDuplicates() {
    for (int i = 2; i < 30; i++) {
      connect(first, "a:" + i, i / 2);
    }
    for (int i = 30; i < 60; i++) {
      first.clientRouter.register(spec(Transport.UDP, i / 2), "a:" + i);
      settle();
    }
    for (int i = 0; i < 10; i++) {
      connect(first, "a:" + i, 0).closed();
    }
    for (int i = 0; i < 10; i++) {
      connect(first, "a:" + i, 0);
      first.pass(Duration.ofSeconds(61));
    }
    assertThat(first.count("phial.duplicate.ids")).isZero();
  }

  @Test
  void shouldFindDuplicatesAlthoughAClaimReadAStaleRecord() {
    Connected one = connect(first, "a:1", 1);
    var stale = store.records.get(id);
    Connected other = connect(second, "b:1", 2);
    one.beat();
    settle();
    other.beat();
    settle();
    store.records.put(id, stale);
    for (int i = 0; i < 30; i++) {
      one.beat();
      settle();
      other.beat();
      settle();
    }
    assertThat(addresses(first)).containsExactlyInAnyOrder("a:1", "b:1");
  }
}
