package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.tcp;
import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.registry.Shard;
import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.cluster.RecordingStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class IdQuotasTest {
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture node = new ShardsFixture("n1", store, ShardsFixture.roomFor(100));
  private final IdQuotas.ShardQuotas quotas = new IdQuotas(100, 7, node.meters).forShard(0);
  private final Shard shard = new Shard(ShardsFixture.roomFor(100), quotas, (row, change) -> {}, 0);

  private String register(String id, String address, String subject) {
    var refused = quotas.register(shard, udp(id), Caller.of(address, subject), false, 0);
    return refused == null ? "" : refused.reason();
  }

  private static long accepted(IntFunction<String> attempt) {
    return IntStream.range(0, 200).mapToObj(attempt).filter(String::isEmpty).count();
  }

  @Test
  void shouldStopASubjectBeforeItHurtsItsNeighbours() {
    register("shop/dead", "", "");
    shard.onGone(shard.rowOf("shop/dead"), "", 0);
    assertThat(accepted(i -> register("shop/" + i, "10.0.0.1:1", "evil"))).isEqualTo(80);
    assertThat(register("x", "10.0.0.2:1", "evil")).contains("quota of this subject");
    assertThat(register("shop/0", "10.0.0.1:1", "evil")).isEmpty();
    assertThat(register("shop/web", "10.0.0.1:1", "good")).isEmpty();
    assertThat(shard.verdict(shard.rowOf("shop/dead"))).isEqualTo(Verdict.DEAD);
    shard.forEachRow(shard::drop);
    assertThat(accepted(i -> register("shop/" + i, "10.0.0.1:1", "evil"))).isEqualTo(80);
  }

  @Test
  void shouldCountAnIpv6NetworkAsOneAddress() {
    assertThat(accepted(i -> register(i + "/a", "[fd00::" + i + "]:1 for 10.0.0." + i + ":1", "")))
        .isEqualTo(95);
    assertThat(register("b", "fd00:0:0:0:0:0:0:1:80", "")).contains("quota of this address");
    assertThat(register("b", "[fd01::1]:1", "")).isEmpty();
  }

  @Test
  void shouldTakeOverAndAdmitOthersAfterAFlood() {
    assertThat(accepted(i -> register("evil/" + i, "", ""))).isEqualTo(89);
    for (int i = 0; i < 45; i++) {
      shard.restore(ShardsFixture.record(tcp("evil/r" + i), "n2", Verdict.ALIVE), 0, 0, 0);
    }
    assertThat(shard.size()).isEqualTo(134);
    assertThat(register("evil/more", "", "")).contains("quota of this tenant");
    assertThat(register("shop/web", "10.0.0.1:1", "good")).isEmpty();
  }

  @Test
  void shouldCountTheSubjectOfAForwardedRegistration() {
    ShardsFixture other = new ShardsFixture("n2", store);
    var view = ShardsFixture.view("n1", "n2");
    node.adopt(view);
    other.adopt(view);
    other.bus.others.put("n1", node.bus);
    assertThat(
            accepted(
                i -> {
                  var answer =
                      other.clientRouter.register(
                          udp(ShardsFixture.idOf(view, "n1", i)), "", "evil");
                  node.turn();
                  return answer.result() instanceof Registration.Refused no ? no.reason() : "";
                }))
        .isEqualTo(80);
  }

  @Test
  void shouldLetAKnownClientReconnectBeyondTheQuota() {
    node.adopt(ShardsFixture.view("n1"));
    store.putRecords(List.of(ShardsFixture.record(tcp("shop/90"), "n2", Verdict.ALIVE)));
    List<String> refused = new ArrayList<>();
    for (int i = 0; i <= 90; i++) {
      node.clientRouter.connect(tcp("shop/" + i), (client, no) -> refused.add(client.id()));
      node.turn();
    }
    assertThat(refused).containsExactly("shop/89");
    assertThat(node.clients.ofId("shop/90").connection("shop/90")).isNotNull();
  }
}
