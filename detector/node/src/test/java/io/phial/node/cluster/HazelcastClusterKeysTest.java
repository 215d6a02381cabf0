package io.phial.node.cluster;

import static io.phial.node.cluster.ClusterFixture.CLUSTER;
import static io.phial.node.cluster.ClusterFixture.KEY;
import static io.phial.node.cluster.ClusterFixture.allSlots;
import static io.phial.node.cluster.ClusterFixture.await;
import static io.phial.node.cluster.ClusterFixture.fill;
import static io.phial.node.cluster.ClusterFixture.freePorts;
import static io.phial.node.cluster.ClusterFixture.slotsWith;
import static io.phial.node.cluster.ClusterFixture.until;
import static io.phial.node.cluster.ClusterFixture.view;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.placement.View;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.KeyRing;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests key rotation and what a member with the wrong key can see. */
@Timeout(240)
final class HazelcastClusterKeysTest {
  private static final String OTHER = "7: AQIDBAUGBwgJCgsMDQ4PEA==\n";
  private static final String NEW = "8: AQIDBAUGBwgJCgsMDQ4PEA==\n";
  private static final Duration LIMIT = Duration.ofSeconds(2);
  private static final int RECORDS = 1_200;

  private final List<Integer> ports = freePorts(3);
  private final List<HazelcastCluster> nodes = new ArrayList<>();
  private final List<CurrentKeyRing> keys = new ArrayList<>();
  private final List<SimpleMeterRegistry> meters = new ArrayList<>();
  private final List<String> heard = new CopyOnWriteArrayList<>();
  private Vertx vertx;

  @BeforeEach
  void open() {
    ClusterFixture.quiet();
    vertx = Vertx.vertx();
  }

  @AfterEach
  void stop() throws Exception {
    for (HazelcastCluster node : nodes) {
      await(node.stop());
    }
    await(vertx.close());
  }

  private HazelcastCluster start(String ring) throws Exception {
    keys.add(ClusterFixture.keys(ring));
    return start(keys.get(keys.size() - 1));
  }

  private HazelcastCluster start(@Nullable CurrentKeyRing own) throws Exception {
    String id = "n" + (nodes.size() + 1);
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    HazelcastCluster node =
        ClusterFixture.hazelcast(
            id, "keys-" + ports.get(0), ports.get(nodes.size()), ports, vertx, own, registry);
    node.bus().serve("echo", Future::succeededFuture);
    node.bus().listen("news", body -> heard.add(id + " " + body));
    nodes.add(node);
    meters.add(registry);
    await(node.start());
    return node;
  }

  private double count(int node, String name, String... tags) {
    Counter counter = meters.get(node).find(name).tags(tags).counter();
    return counter == null ? 0 : counter.count();
  }

  private static <V> IMap<String, V> map(HazelcastCluster node, String name) {
    HazelcastInstance hazelcast = node.hazelcast();
    assertThat(hazelcast).isNotNull();
    return hazelcast.getMap(name);
  }

  private static Buffer ask(HazelcastCluster asker, String node) throws Exception {
    return await(asker.bus().request(node, "echo", Buffer.buffer("hello"), LIMIT));
  }

  @Test
  void shouldNeitherTellNorBelieveAMemberWithAnotherKey() throws Exception {
    HazelcastCluster first = start(CLUSTER + KEY);
    HazelcastCluster second = start(CLUSTER + KEY);
    HazelcastCluster stranger = start(CLUSTER + KEY);
    until("three members", 60, () -> first.members() == 3);
    // Only a member that loses the key after it has connected gets past the gate.
    for (String node : List.of("n1", "n2")) {
      assertThat(ask(stranger, node)).hasToString("hello");
    }
    keys.get(2).ring(KeyRing.parse(CLUSTER + OTHER));
    assertThat(ask(first, "n2")).hasToString("hello");
    assertThat(await(first.writeView(0, view(1)))).isTrue();
    await(fill(first, 1, 1));
    assertThat(slotsWith(second, 1)).isOne();

    assertThat(await(stranger.readTimings(allSlots()))).isEmpty();
    assertThatThrownBy(() -> await(stranger.readView())).isInstanceOf(ClusterException.class);
    assertThat(count(2, "phial_cluster_records_malformed")).isPositive();
    assertThatThrownBy(() -> ask(stranger, "n1")).hasMessageContaining("no answer within");
    assertThatThrownBy(() -> ask(first, "n3")).hasMessageContaining("no answer within");
    stranger.bus().publish("news", Buffer.buffer("lies"));
    until("dropped", 20, () -> dropped(0) == 2 && dropped(1) == 1);
    assertThat(heard).containsExactly("n3 lies");

    // The other members ignore its writes and keep working.
    await(fill(stranger, 2, 9));
    assertThat(slotsWith(first, 9)).isZero();
    assertThat(await(stranger.writeView(0, view(7)))).isFalse();
    assertThat(await(first.readView()).map(View::epoch)).contains(1L);

    // A read still finds what is stored on the member with the wrong key.
    await(fill(first, 60, 2));
    assertThat(slotsWith(second, 2)).isEqualTo(60);
  }

  private double dropped(int node) {
    return count(node, "phial_cluster_frames_dropped", "reason", "wrong_key");
  }

  @Test
  void shouldShareInPlainTextWithoutKeys() throws Exception {
    HazelcastCluster first = start((CurrentKeyRing) null);
    HazelcastCluster second = start((CurrentKeyRing) null);
    assertThat(ask(first, "n2")).hasToString("hello");
    assertThatThrownBy(() -> await(first.bus().request("n2", "none", Buffer.buffer(), LIMIT)))
        .hasMessageContaining("none is not served here");
    await(fill(first, 1, 1));
    assertThat(slotsWith(second, 1)).isOne();
    first.bus().publish("news", Buffer.buffer("hello"));
    until("heard", 20, () -> heard.size() == 2);
  }

  /** The cluster id is part of the Hazelcast cluster name, but of no other name. */
  @Test
  void shouldNotMeetAClusterWithAnotherId() throws Exception {
    HazelcastCluster first = start(CLUSTER + KEY);
    HazelcastCluster other = start(CLUSTER.replace('f', 'e') + KEY);
    assertThat(other.members()).isEqualTo(1);
    assertThat(first.members()).isEqualTo(1);
    HazelcastInstance hazelcast = first.hazelcast();
    assertThat(hazelcast).isNotNull();
    assertThat(hazelcast.getConfig().getClusterName())
        .isEqualTo("keys-" + ports.get(0) + "-00112233445566778899aabbccddeeff");
    assertThat(Thread.getAllStackTraces().keySet())
        .noneMatch(thread -> thread.getName().contains("00112233445566778899aabbccddeeff"));
  }

  @Test
  void shouldRefuseValuesThatWereChangedOrMoved() throws Exception {
    HazelcastCluster node = start(CLUSTER + KEY);
    await(fill(node, 3, 1));
    IMap<String, byte[]> timings = map(node, HazelcastSettings.TIMINGS_MAP);
    byte[] changed = timings.get("1");
    changed[7] ^= 4; // the version
    timings.set("1", changed);
    timings.set("2", timings.get("0"));
    timings.set("3", new byte[3]);
    assertThat(await(node.readTimings(allSlots()))).containsOnlyKeys(0);
    assertThat(count(0, "phial_cluster_records_malformed")).isEqualTo(3);
  }

  @Test
  void shouldKeepEverythingWhileKeysChange() throws Exception {
    for (int i = 0; i < 3; i++) {
      start(CLUSTER + KEY);
    }
    HazelcastCluster first = nodes.get(0);
    until("three members", 60, () -> first.members() == 3);
    assertThat(await(first.writeView(0, view(1)))).isTrue();
    await(fill(first, RECORDS, 1));
    for (String ring : List.of(KEY + NEW, NEW + KEY)) {
      for (CurrentKeyRing own : keys) {
        own.ring(KeyRing.parse(CLUSTER + ring));
        assertAllReadable();
      }
    }
    assertThat(left()).isPositive();
    until("nothing under the old key", 120, () -> left() == 0);
    for (CurrentKeyRing own : keys) {
      own.ring(KeyRing.parse(CLUSTER + NEW));
      assertAllReadable();
    }
    for (int i = 0; i < 3; i++) {
      assertThat(count(i, "phial_cluster_records_malformed")).isZero();
      assertThat(dropped(i)).isZero();
    }
    // Backups are re-encrypted too.
    await(nodes.remove(0).stop());
    keys.remove(0);
    assertAllReadable();
  }

  private double left() {
    return meters.stream()
        .mapToDouble(registry -> registry.get("phial_cluster_values_old_key").gauge().value())
        .sum();
  }

  private void assertAllReadable() throws Exception {
    for (HazelcastCluster node : nodes) {
      assertThat(await(node.readView()).map(View::epoch)).contains(1L);
      assertThat(await(node.readTimings(allSlots()))).hasSize(RECORDS);
      assertThat(ask(node, "n2")).hasToString("hello");
    }
  }
}
