package io.phial.core.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.record.ClientRecordCodec;
import io.phial.protocol.ClientIds;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnicodeIdsTest {
  @Test
  void shouldKeepIdsThroughGrowthRecordsAndTakeover() throws Exception {
    ShardFixture before = new ShardFixture();
    ShardFixture after = new ShardFixture();
    List<String> names = List.of("Living Room", "Küche", "KÃ¼che", "京都", "🌡", "ä".repeat(62));
    for (int i = 0; i < 3000; i++) {
      int row = before.register(ShardFixture.tcp(names.get(i % names.size()) + i, false, 0));
      byte[] stored = ClientRecordCodec.encode(before.shard.record(row, "n1", before.now, 1));
      after.shard.restore(ClientRecordCodec.decode(stored), 0, after.now, 1);
    }
    for (int i = 0; i < 3000; i++) {
      String id = names.get(i % names.size()) + i;
      assertThat(after.shard.id(after.shard.rowOf(id))).isEqualTo(id);
    }
  }

  @Test
  void shouldSayWhyAnIdIsRefused() {
    assertThat(ClientIds.problem("京".repeat(43))).isEqualTo("must be 1 to 128 bytes, was 129");
    assertThat(ClientIds.problem("a\tb")).endsWith("found U+0009");
    assertThat(ClientIds.problem("tcp:1")).isEqualTo("must not begin with tcp:");
    for (int c : new int[] {0, 0x7F, 0x9B, 0x2028, 0x202E, 0xD800, 0xFFFD, 0x1FFFF}) {
      assertThat(ClientIds.isValid("a" + Character.toString(c))).isFalse();
      assertThat(ClientIds.printable("a" + Character.toString(c))).isEqualTo("a?");
    }
  }
}
