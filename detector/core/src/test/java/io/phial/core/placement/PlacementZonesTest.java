package io.phial.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.membership.wire.NodeInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/** Tests how zones affect slot placement. */
final class PlacementZonesTest {
  /** Creates randomly named nodes and assigns them to zones in turn. */
  private static List<NodeInfo> zoned(long seed, int zones, int perZone) {
    Random random = new Random(seed);
    List<NodeInfo> nodes = new ArrayList<>();
    for (int n = 0; n < zones * perZone; n++) {
      String name = "n" + n + "-" + Integer.toHexString(random.nextInt());
      nodes.add(Nodes.in("z" + n % zones, Nodes.node(name, 1)));
    }
    return nodes;
  }

  private static void assertInherited(View before, View after, String gone, boolean elsewhere) {
    String zone = zoneOf(before, gone);
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      NodeInfo owner = before.owner(slot);
      if (!owner.id().equals(gone)) {
        assertThat(after.owner(slot).id()).isEqualTo(owner.id());
      } else if (elsewhere) {
        assertThat(after.owner(slot).zone()).isNotEqualTo(zone);
      }
    }
  }

  private static String zoneOf(View view, String id) {
    return view.nodes().stream().filter(n -> n.id().equals(id)).findFirst().orElseThrow().zone();
  }

  private static void assertBounded(View view) {
    int[] loads = new int[view.nodes().size()];
    for (short owner : view.owners()) {
      loads[owner]++;
    }
    int capacity = view.nodes().stream().mapToInt(NodeInfo::capacity).sum();
    for (int n = 0; n < loads.length; n++) {
      assertThat(loads[n])
          .isLessThanOrEqualTo(
              (int) Math.ceil(1.25 * Slots.COUNT * view.nodes().get(n).capacity() / capacity));
    }
  }

  @Property(tries = 60)
  void shouldLetOtherZonesInheritANodeThatGoes(
      @ForAll long seed,
      @ForAll @IntRange(min = 2, max = 4) int zones,
      @ForAll @IntRange(min = 2, max = 4) int perZone) {
    List<NodeInfo> nodes = zoned(seed, zones, perZone);
    View before = Placement.compute(nodes, null);
    View after = Placement.compute(nodes.subList(1, nodes.size()), before);
    assertInherited(before, after, nodes.get(0).id(), true);
    assertBounded(after);
  }

  @Property(tries = 60)
  void shouldKeepTheBoundAndMoveOnlyItsSlotsInZonesOfAnySize(
      @ForAll long seed, @ForAll @IntRange(min = 2, max = 20) int size) {
    Random random = new Random(seed);
    List<NodeInfo> nodes = new ArrayList<>();
    for (int n = 0; n < size; n++) {
      nodes.add(Nodes.in("z" + random.nextInt(1 + random.nextInt(4)), Nodes.node("n" + n, 1)));
    }
    View before = Placement.compute(nodes, null);
    View after = Placement.compute(nodes.subList(1, size), before);
    assertInherited(before, after, nodes.get(0).id(), false);
    assertBounded(after);
  }

  @Property(tries = 30)
  void shouldTakeTheClientsOfAZoneOverOnceWhenItsNodesGoOneAfterTheOther(@ForAll long seed) {
    List<NodeInfo> left = new ArrayList<>(zoned(seed, 3, 2));
    View first = Placement.compute(left, null);
    View view = first;
    for (int n = 0; n < 2; n++) {
      NodeInfo lost =
          left.stream().filter(node -> node.zone().equals("z0")).findFirst().orElseThrow();
      left.remove(lost);
      View next = Placement.compute(left, view);
      assertInherited(view, next, lost.id(), true);
      view = next;
    }
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      assertThat(view.owner(slot).zone()).isNotEqualTo("z0");
    }
  }

  @Property(tries = 30)
  void shouldGiveUpToOtherZonesAndMoveNothingAtTheEnd(@ForAll long seed) {
    List<NodeInfo> nodes = zoned(seed, 2, 3);
    View before = Placement.compute(nodes, null);
    String giver = nodes.get(0).id();
    Set<String> ids = nodes.stream().map(NodeInfo::id).collect(Collectors.toSet());
    View given = Placement.giveUp(before, giver, 0, ids);
    assertInherited(before, given, giver, true);
    View gone = Placement.compute(nodes.subList(1, 6), given);
    assertInherited(given, gone, giver, true);
    assertBounded(gone);
  }

  @Test
  void shouldStayInTheZoneWhenThereIsNoOther() {
    List<NodeInfo> nodes = zoned(1, 1, 3);
    View after = Placement.compute(nodes.subList(1, 3), Placement.compute(nodes, null));
    assertBounded(after);
  }
}
