package io.phial.membership.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.membership.gossip.PreJoinDiscovery;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.NodeInfo;
import io.vertx.core.Promise;
import java.util.List;
import org.junit.jupiter.api.Test;

class PreJoinPhaseTest {
  private static final long SECOND = 1_000_000_000L;

  private final NodeInfo self = Fixtures.node("n1");
  private final NodeInfo other = Fixtures.node("n2");
  private final MisconfigurationReport problems = new MisconfigurationReport(Fixtures.NAMES);
  private final PreJoinDiscovery discovery = new PreJoinDiscovery(self, 7, (to, frame) -> {});
  private final PreJoinPhase start = new PreJoinPhase(self, discovery, problems);
  private final Promise<Void> end = Promise.promise();
  private long now = Long.MAX_VALUE - SECOND;

  private void begin(Endpoint... seeds) {
    start.begin(List.of(seeds), false, end, now);
  }

  private void answer(NodeInfo holder) {
    Frame.SenderId senderId = new Frame.SenderId(other.id(), 5, 5);
    start.onFrame(other.gossip(), new Frame.InquiryReply(senderId, other, holder), now);
  }

  private void pass(double seconds) {
    now += (long) (seconds * SECOND);
    start.onTick(now);
  }

  @Test
  void shouldGoOnAtOnceWithoutAnybodyToAsk() {
    begin(self.gossip());
    assertThat(end.future().succeeded()).isTrue();
  }

  @Test
  void shouldGoOnWhenSomebodyAnswers() {
    begin(other.gossip());
    pass(0.1);
    assertThat(end.future().isComplete()).isFalse();
    answer(null);
    pass(0.1);
    assertThat(end.future().succeeded()).isTrue();
    assertThat(start.found()).containsExactly(other.gossip());
  }

  @Test
  void shouldGoOnAloneWhenNobodyAnswers() {
    begin(other.gossip());
    pass(2);
    assertThat(end.future().succeeded()).isTrue();
    assertThat(start.isShutOut(true, now)).isFalse();
  }

  @Test
  void shouldGiveUpWhenANodeHasNoFormatLevelInCommon() {
    begin(other.gossip());
    var old =
        new NodeInfo("n2", "", other.gossip(), null, null, null, 0, 1, new FormatLevels(2, 2));
    start.onFrame(
        old.gossip(), new Frame.InquiryReply(new Frame.SenderId("n2", 5, 5), old, null), now);
    pass(0.1);
    assertThat(end.future().cause()).hasMessageContainingAll("node n2", "stop all nodes");
    assertThat(start.found()).isEmpty();
  }

  @Test
  void shouldGiveUpWhileALivingNodeHasItsId() {
    begin(other.gossip());
    NodeInfo twin = new NodeInfo("n1", "", other.gossip(), self.tcp(), self.udp(), self.http(), 1);
    for (int i = 0; i < 30 && !end.future().isComplete(); i++) {
      answer(twin);
      pass(0.5);
    }
    assertThat(end.future().failed()).isTrue();
    assertThat(end.future().cause())
        .hasMessageContaining("node.id n1")
        .hasMessageContaining(other.gossip().toString());
    assertThat(problems.present(now)).hasSize(1);
  }

  @Test
  void shouldWaitForTheEndOfAPredecessorElsewhere() {
    begin(other.gossip());
    answer(
        new NodeInfo(
            "n1", "", new Endpoint("10.9.9.9", 1), self.tcp(), self.udp(), self.http(), 1));
    pass(0.5);
    assertThat(end.future().isComplete()).isFalse();
    pass(2);
    assertThat(end.future().succeeded()).isTrue();
  }

  @Test
  void shouldBeShutOutWhenThoseItShallJoinRefuseItFromTheStart() {
    begin(other.gossip());
    start.onRefused(other.gossip(), Kind.WRONG_KEY, true, now);
    pass(2);
    assertThat(start.isShutOut(true, now)).isTrue();
    assertThat(problems.present(now).get(0)).contains("gossip.keys");
    assertThat(start.isShutOut(false, now)).as("it has met somebody").isFalse();
    assertThat(start.isShutOut(true, now)).isFalse();
  }

  /** A node that arrives later with the wrong keys must not take a healthy node out of service. */
  @Test
  void shouldNotBeShutOutByWhoComesLater() {
    begin(other.gossip());
    pass(2);
    start.onRefused(other.gossip(), Kind.WRONG_KEY, true, now);
    assertThat(start.isShutOut(true, now)).isFalse();
    assertThat(problems.present(now)).hasSize(1);
  }

  @Test
  void shouldNotListenToRefusalsFromElsewhere() {
    begin(other.gossip());
    start.onRefused(new Endpoint("10.9.9.9", 1), Kind.WRONG_KEY, true, now);
    pass(2);
    assertThat(start.isShutOut(true, now)).isFalse();
    assertThat(problems.present(now)).isEmpty();
  }

  @Test
  void shouldGiveUpWhenItsIdIsTakenWhileTheStoreStarts() {
    begin(other.gossip());
    answer(null);
    pass(0.1);
    NodeInfo twin = new NodeInfo("n1", "", other.gossip(), self.tcp(), self.udp(), self.http(), 1);
    answer(twin);
    Promise<Void> confirmed = Promise.promise();
    start.confirm(confirmed, now);
    for (int i = 0; i < 30; i++) {
      answer(twin);
      pass(0.5);
    }
    assertThat(confirmed.future().cause()).hasMessageContaining("node.id n1");
  }
}
