package io.phial.node.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class CompactRecordMapTest {
  private static final int SLOTS = 3;

  private final CompactRecordMap records = new CompactRecordMap(SLOTS);

  /** Compares one slot's table with a standard map under mixed puts, replacements and removals. */
  @Property(tries = 300)
  void shouldHoldWhatAMapHolds(
      @ForAll @Size(max = 400) List<@IntRange(min = -60, max = 60) Integer> steps) {
    CompactRecordMap packed = new CompactRecordMap(SLOTS);
    Map<String, byte[]> model = new HashMap<>();
    for (int i = 0; i < steps.size(); i++) {
      String id = "client-" + Math.abs(steps.get(i));
      if (steps.get(i) < 0) {
        packed.remove(1, id);
        model.remove(id);
      } else {
        packed.put(1, id, new byte[] {(byte) i, 7});
        model.put(id, new byte[] {(byte) i, 7});
      }
    }
    assertThat(packed.size()).isEqualTo(model.size());
    for (int i = 0; i <= 60; i++) {
      assertThat(packed.get(1, "client-" + i)).isEqualTo(model.get("client-" + i));
    }
    List<byte[]> seen = new ArrayList<>();
    packed.forEach(1, seen::add);
    assertThat(seen).containsExactlyInAnyOrderElementsOf(model.values());
  }

  @Test
  void shouldTellSlotsApart() {
    records.put(0, "a", new byte[] {1});
    assertThat(records.get(1, "a")).isNull();
    records.put(1, "a", new byte[0]);
    assertThat(records.get(0, "a")).containsExactly(1);
    assertThat(records.get(1, "a")).isEmpty();
  }

  @Test
  void shouldRemoveAnyUntilNoneIsLeft() {
    records.removeAny();
    for (int i = 0; i < 20; i++) {
      records.put(i % SLOTS, "client-" + i, new byte[3]);
    }
    for (int left = 19; left >= 0; left--) {
      records.removeAny();
      assertThat(records.size()).isEqualTo(left);
    }
  }
}
