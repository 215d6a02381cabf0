package io.phial.node.owner;

import static io.phial.node.owner.ShardsFixture.tcp;
import static io.phial.node.owner.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Verdict;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ServiceState;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.node.cluster.RecordingViewStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClientQuotasTest {
  private final ShardsFixture node =
      new ShardsFixture("n1", new RecordingViewStore(), Map.of("clients.max", "100"));
  private final ClientQuotas.ShardQuotas quotas = new ClientQuotas(100, 7, node.meters).forShard();
  private final Shard shard = new Shard(ShardOptions.defaults(), quotas, (row, change) -> {}, 0);

  private String register(String id, Caller caller) {
    var refused = quotas.register(shard, id, caller, false, () -> shard.register(udp(id), 0));
    return refused == null ? "" : refused.reason();
  }

  private String register(String id) {
    return register(id, Caller.UNKNOWN);
  }

  private static long accepted(IntFunction<String> attempt) {
    return IntStream.range(0, 200).mapToObj(attempt).filter(String::isEmpty).count();
  }

  @Test
  void shouldStopATenantBeforeItHurtsItsNeighbours() {
    register("shop/dead");
    shard.onGone(shard.rowOf("shop/dead"), "", 0);
    assertThat(accepted(i -> register("evil/" + i))).isEqualTo(88);
    assertThat(register("evil/more")).contains("quota of this tenant");
    assertThat(register("evil/0")).isEmpty();
    assertThat(register("shop/web")).isEmpty();
    assertThat(shard.verdict(shard.rowOf("shop/dead"))).isEqualTo(Verdict.DEAD);
    shard.forEachRow(shard::drop);
    assertThat(accepted(i -> register("evil/" + i))).isEqualTo(89);
  }

  @Test
  void shouldLetOthersInAfterTheClientsOfAFullTenantHaveGrown() {
    IntStream.range(0, 5).forEach(i -> register("shop/" + i));
    accepted(i -> register("evil/" + "x".repeat(40) + i));
    shard.forEachRow(row -> {
      if (shard.id(row).startsWith("evil/")) {
        quotas.charge(row, shard.spec(row).withZone("z".repeat(64)).withMachine("m".repeat(64)));
      }
    });
    assertThat(register("evil/more")).contains("quota of this tenant");
    assertThat(register("shop/web")).isEmpty();
  }

  @Test
  void shouldCountAllDevicesOfTheBrokerTogether() {
    assertThat(accepted(i -> register(i + "/a", Caller.BROKER))).isEqualTo(89);
    assertThat(register("shop/web")).isEmpty();
  }

  @Test
  void shouldGiveTheBrokerNoNewQuotaAfterARestart() {
    for (int i = 0; i < 89; i++) {
      var device = udp(i + "/a").withPreferences(IntervalPreferences.BROKER);
      shard.restore(new ClientRecord(device, "n1", Verdict.ALIVE, 1, new byte[0]), 0, 0, 0);
      quotas.charge(shard.rowOf(device.id()), device);
    }
    assertThat(register("more/a", Caller.BROKER)).contains("quota");
    assertThat(register("shop/web")).isEmpty();
  }

  @Test
  void shouldTakeOverAndAdmitOthersAfterAFlood() {
    assertThat(accepted(i -> register("evil/" + i))).isEqualTo(89);
    for (int i = 0; i < 45; i++) {
      shard.restore(
          new ClientRecord(tcp("evil/r" + i), "n2", Verdict.ALIVE, 1, new byte[0]), 0, 0, 0);
    }
    assertThat(shard.size()).isEqualTo(134);
    assertThat(register("evil/more")).contains("quota of this tenant");
    assertThat(register("shop/web")).isEmpty();
  }

  @Test
  void shouldCountATenantAcrossShards() {
    node.adopt(ShardsFixture.view("n1"));
    assertThat(accepted(i -> report("evil/" + i, Caller.UNKNOWN))).isEqualTo(89);
  }

  @Test
  void shouldFillTheNodeWhicheverShardItsClientsBelongTo() {
    node.adopt(ShardsFixture.view("n1"));
    ShardLoop one = node.shards.ofId("c0");
    List<String> ids =
        IntStream.range(0, 1_000)
            .mapToObj(i -> "c" + i)
            .filter(id -> node.shards.ofId(id) == one)
            .toList();
    assertThat(accepted(i -> report(ids.get(i), Caller.UNKNOWN))).isEqualTo(100);
    assertThat(report(ids.get(100), Caller.UNKNOWN)).isEqualTo("node full");
    one.shard().drop(one.shard().rowOf("c0"));
    assertThat(report(ids.get(100), Caller.UNKNOWN)).isEmpty();
  }

  @Test
  void shouldCountCostlyIdsAsMoreAndFreeTheirRoom() {
    node.adopt(ShardsFixture.view("n1"));
    assertThat(accepted(i -> report("x".repeat(125) + i, Caller.UNKNOWN))).isBetween(70L, 85L);
    node.shards.all().forEach(loop -> loop.shard().forEachRow(loop.shard()::drop));
    assertThat(roomUsed()).isZero();
  }

  @Test
  void shouldCountNamesThatAClientAddsLater() {
    node.adopt(ShardsFixture.view("n1"));
    IntStream.range(0, 80).forEach(i -> report("evil/" + i, Caller.UNKNOWN));
    node.pass(Duration.ofMillis(500));
    double before = roomUsed();
    ClientSpec larger =
        udp("evil/0").withZone("z".repeat(64)).withMachine("m".repeat(60)).withGrace(1_000_000_000);
    assertThat(node.report(new Report.Register(larger, Caller.UNKNOWN)))
        .isInstanceOf(Reply.Applied.class);
    assertThat(roomUsed()).isGreaterThan(before);
    assertThat(report("shop/web", Caller.UNKNOWN)).isEmpty();
  }

  @Test
  void shouldNotLetThePastOfLiveClientsKeepNewOnesOut() {
    node.adopt(ShardsFixture.view("n1"));
    IntStream.range(0, 65).forEach(i -> report("shop/" + i, Caller.UNKNOWN));
    for (int i = 0; i < 65; i++) {
      node.pass(Duration.ofMillis(20));
      node.report(new Report.Failure(new Sender.Named("shop/" + i), "x".repeat(400)));
      node.pass(Duration.ofMillis(20));
      report("shop/" + i, Caller.UNKNOWN);
    }
    assertThat(node.verdict("shop/64")).isEqualTo(Verdict.ALIVE);
    assertThat(roomUsed()).isEqualTo(0.65);
    assertThat(report("shop/new", Caller.UNKNOWN)).isEmpty();
  }

  @Test
  void shouldKeepNoPayloadEntryForAPlainHttpBeat() {
    node.adopt(ShardsFixture.view("n1"));
    node.report(new Report.DeclaredBeat(udp("a"), Caller.UNKNOWN, "http", new byte[0], 0));
    assertThat(node.verdict("a")).isEqualTo(Verdict.ALIVE);
    assertThat(node.shards.ofId("a").payloads().size()).isZero();
  }

  private double roomUsed() {
    return node.meters.get("phial.clients.room.used").gauge().value();
  }

  private String report(String id, Caller caller) {
    return node.report(new Report.Register(udp(id), caller)) instanceof Reply.Refused no
        ? no.reason()
        : "";
  }

  @Test
  void shouldLetAClientWhoseRecordIsUnreadReconnectBeyondTheQuota() {
    assertThat(accepted(i -> register("shop/" + i))).isEqualTo(89);
    Runnable add = () -> shard.register(tcp("shop/known"), 0);
    assertThat(quotas.register(shard, "shop/known", Caller.UNKNOWN, true, add)).isNull();
  }

  @Test
  void shouldKeepExpectedClientsWithinTheQuotaOfTheirTenant() {
    node.adopt(ShardsFixture.view("n1"));
    node.pass(Duration.ofSeconds(1));
    for (int i = 0; i < 100; i++) {
      String id = "evil/" + i;
      node.shards.ofId(id).owner().expect(Set.of(id), Map.of(), 0, node.nowNanos);
    }
    assertThat(node.shards.all().stream().mapToInt(loop -> loop.shard().size()).sum())
        .isEqualTo(89);
  }

  @Test
  void shouldShowThatATakeoverHadNoRoomForAService() {
    RecordingViewStore store = new RecordingViewStore();
    var small = new ShardsFixture("n1", store, Map.of("clients.max", "1", "node.event-loops", "1"));
    for (int i = 0; i < 100; i++) {
      var record = new ClientRecord(udp("a" + i), "n2", Verdict.ALIVE, 1, new byte[0]);
      store.states.put("a" + i, new ServiceState("a" + i, record, 4, 0));
    }
    small.adopt(ShardsFixture.view("n1"));
    assertThat(small.shards.hasLackedRoom()).isTrue();
  }
}
