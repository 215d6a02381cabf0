package io.phial.membership.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.GossipedNodeState;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.RosterSyncEntry;
import io.phial.membership.wire.Rumour;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tables stay within their bounds after every input, not only after cleanup. */
final class MembershipTableSizesTest {
  private static final Frame.SenderId TELLER = new Frame.SenderId("n0", 5, 5);

  private final GossipOptions options = GossipOptions.defaults();
  private final List<PeerEvent> events = new ArrayList<>();
  private final GossipProtocol membership =
      new GossipProtocol(options, node(9_999), 5, new Random(1), new Recorder());
  private long now;

  private final class Recorder extends IgnoredActions {
    @Override
    public void event(PeerEvent event) {
      events.add(event);
    }
  }

  private static NodeInfo node(int number) {
    Endpoint at = new Endpoint("10.0." + number / 250 + "." + (number % 250 + 1), 7946);
    return new NodeInfo("n" + number, "", at, at, at, at, 1);
  }

  private void take(Frame frame) {
    now += 1_000_000;
    membership.onFrame(node(0).gossip(), frame, now);
    assertThat(membership.tables()).matches(tables -> tables.isInBounds(options));
  }

  private void roster(int from, int to, GossipedNodeState standing) {
    List<RosterSyncEntry> rows =
        IntStream.range(from, to)
            .mapToObj(n -> new RosterSyncEntry(node(n), 5, 5, standing, AccusationKind.SILENCE))
            .toList();
    take(new Frame.Sync(TELLER, false, rows));
    take(new Frame.Ping(TELLER, true));
  }

  @Test
  void shouldNotTakeInMoreOfTheDeadThanItKeeps() {
    membership.start(List.of(), now);
    roster(0, 1, GossipedNodeState.ALIVE);
    roster(1, 500, GossipedNodeState.DEAD);
    assertThat(membership.tables().goneRows()).isEqualTo(GossipOptions.GONE_MAX);
    assertThat(events).hasSize(1);
  }

  @Test
  void shouldForgetTheOldestWhenHundredsDieAtOnce() {
    membership.start(List.of(), now);
    roster(0, 400, GossipedNodeState.ALIVE);
    for (int n = 1; n < 400; n++) {
      Rumour.Verdict verdict =
          new Rumour.Verdict(
              "n" + n, 5, GossipedNodeState.DEAD, 9, 3, AccusationKind.SILENCE, 5_000);
      take(new Frame.Gossip(TELLER, 0, List.of(verdict)));
    }
    assertThat(events).filteredOn(event -> event.to() == PeerState.DEAD).hasSize(399);
    assertThat(membership.members(now))
        .extracting(member -> member.node().id())
        .contains("n0", "n399")
        .doesNotContain("n1", "n143")
        .hasSize(2 + GossipOptions.GONE_MAX);
  }
}
