package io.phial.core.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OneWayLinkTest {
  private final SimCluster cluster = new SimCluster(1).start(3);

  private List<String> unheard() {
    List<String> links = new ArrayList<>();
    cluster.nodes.forEach(
        (id, node) ->
            node.membership.members(cluster.clock()).stream()
                .filter(peer -> !peer.heard())
                .forEach(peer -> links.add(peer.node().id() + " to " + id)));
    return links;
  }

  @Test
  void shouldReportOnlyTheCutDirectionUntilItHeals() {
    cluster.run(10);
    cluster.cut = (from, to) -> from.equals("n1") && to.equals("n2");
    for (int i = 0; i < 30; i++) {
      cluster.run(3);
      assertThat(unheard()).containsExactly("n1 to n2");
    }
    cluster.cut = (from, to) -> false;
    cluster.run(2);
    assertThat(unheard()).isEmpty();
  }
}
