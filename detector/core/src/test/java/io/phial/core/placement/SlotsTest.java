package io.phial.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.common.Xxh64;
import org.junit.jupiter.api.Test;

final class SlotsTest {
  @Test
  void shouldHoldThePublishedVectors() {
    assertThat(Slots.hash64("")).isEqualTo(0xEF46DB3751D8E999L);
    assertThat(Slots.hash64("a")).isEqualTo(0xD24EC4F1A98C6E5BL);
    assertThat(Slots.hash64("abc")).isEqualTo(0x44BC2CF5AD770999L);
    assertThat(Slots.hash64("Nobody inspects the spammish repetition"))
        .isEqualTo(0xFBCEA83C8A378BF1L);
    assertThat(Xxh64.hash("xxhash", 0)).isEqualTo(0x32DD38952C4BC720L);
  }

  @Test
  void shouldHoldTheDocumentedSlots() {
    assertThat(Slots.slotOf("a")).isEqualTo(3675);
    assertThat(Slots.slotOf("abc")).isEqualTo(2457);
    assertThat(Slots.slotOfSession(0xFFFFF999)).isEqualTo(0x999);
  }

  @Test
  void shouldFindTheSessionBeforeTheOneAfter() {
    for (int session : new int[] {1, 0x5999, 0xFFFFF999, 0x1000, 0xFFFFF000}) {
      int next = Slots.sessionAfter(session);
      assertThat(next).isNotZero().isNotEqualTo(session);
      assertThat(Slots.slotOfSession(next)).isEqualTo(Slots.slotOfSession(session));
      assertThat(Slots.sessionBefore(next)).isEqualTo(session);
    }
  }

  @Test
  void shouldSpreadSequentialIds() {
    int[] counts = new int[Slots.COUNT];
    for (int i = 0; i < 40 * Slots.COUNT; i++) {
      counts[Slots.slotOf("client-" + i)]++;
    }
    double chiSquare = 0;
    for (int count : counts) {
      chiSquare += (count - 40.0) * (count - 40.0) / 40.0;
    }
    // 4095 degrees of freedom: mean 4095, deviation 90.
    assertThat(chiSquare).isBetween(3600.0, 4600.0);
  }

  @Test
  void shouldKeepTheSlotOfASession() {
    for (int bits : new int[] {0, 1, -1, Integer.MAX_VALUE, Integer.MIN_VALUE}) {
      int session = Slots.session(0x999, bits);
      for (int each :
          new int[] {session, Slots.sessionAfter(session), Slots.sessionBefore(session)}) {
        assertThat(Slots.slotOfSession(each)).isEqualTo(0x999);
      }
    }
    assertThat(Slots.sessionAfter(0xFFFFF000)).as("skips 0").isEqualTo(0x1000);
    assertThat(Slots.sessionBefore(0x1000)).isEqualTo(0xFFFFF000);
  }
}
