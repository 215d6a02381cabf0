package io.phial.membership;

import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.NodeInfo;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemberListTest {
  private final MemberList list = new MemberList("a");

  private static PeerStatus alive(String id, long silenceNanos) {
    Endpoint any = new Endpoint("10.0.0.1", 1);
    NodeInfo node = new NodeInfo(id, "", any, any, any, any, 100);
    return new PeerStatus(node, 1, MemberState.ALIVE, 0, silenceNanos, 0, true, true, false, "");
  }

  private Stream<MemberState> whileDeaf(long shortestSilenceNanos) {
    List<PeerStatus> peers =
        List.of(alive("a", 0), alive("b", shortestSilenceNanos), alive("c", 9 * SECOND));
    list.onSnapshot(new GossipLoop.Snapshot(peers, true, true, 1, true, false));
    return list.members().stream().map(Member::state);
  }

  @Test
  void shouldAvoidAllPeersOnlyIfItHasHeardNoneForThreeSeconds() {
    assertThat(whileDeaf(2 * SECOND)).containsOnly(MemberState.ALIVE);
    assertThat(list.status()).isEqualTo(LocalStatus.MAJORITY);

    assertThat(whileDeaf(3 * SECOND))
        .containsExactly(MemberState.ALIVE, MemberState.UNREACHABLE, MemberState.UNREACHABLE);
    assertThat(list.status()).isEqualTo(LocalStatus.MINORITY);
  }
}
