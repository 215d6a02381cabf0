package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotFileTest {
  @TempDir Path directory;

  private SnapshotFile file(int entriesMax) {
    return new SnapshotFile(directory.resolve("test.snapshot"), entriesMax);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static SnapshotFile.Content<byte[]> read(SnapshotFile file) {
    return file.read((index, entry) -> entry);
  }

  @Test
  void shouldReadWhatItWroteLast() throws IOException {
    SnapshotFile file = file(3);
    assertThat(file.exists()).isFalse();
    byte[] longest = new byte[0xFFFF];
    new Random(1).nextBytes(longest);
    file.write(1, List.of(bytes("old")));
    file.write(1764000000123L, List.of(bytes("a"), new byte[0], longest));
    assertThat(read(file).entries()).containsExactly(bytes("a"), new byte[0], longest);
    assertThat(read(file).isWhole()).isTrue();
    assertThat(directory.toFile().list()).hasSize(1);
  }

  @Test
  void shouldLoseAtMostOneEntryWhenAnyByteChanges() throws IOException {
    SnapshotFile file = file(3);
    byte[][] entries = {bytes("first"), {(byte) 0xC0, (byte) 0xDB, (byte) 0xDC}, bytes("third")};
    file.write(7, List.of(entries));
    byte[] whole = Files.readAllBytes(file.path());
    for (int i = 0; i < whole.length; i++) {
      for (int value : new int[] {whole[i] ^ 0x10, 0, 0xC0, 0xDB}) {
        byte[] damaged = whole.clone();
        damaged[i] = (byte) value;
        Files.write(file.path(), damaged);
        SnapshotFile.Content<byte[]> content = read(file);
        assertThat(content.entries()).as("byte %d", i).hasSizeBetween(2, 3).isSubsetOf(entries);
        assertThat(content.unreadable()).isEqualTo(3 - content.entries().size());
        assertThat(content.unreadable() == 0 || !content.isWhole()).isTrue();
      }
    }
  }

  @Test
  void shouldNoticeATruncationAnywhere() throws IOException {
    SnapshotFile file = file(3);
    file.write(7, List.of(bytes("first"), bytes("second")));
    byte[] whole = Files.readAllBytes(file.path());
    // The last byte is only a delimiter.
    for (int i = 0; i < whole.length - 1; i++) {
      Files.write(file.path(), Arrays.copyOf(whole, i));
      assertThat(read(file).isWhole()).as("cut at %d", i).isFalse();
    }
    assertThat(read(file).entries()).containsExactly(bytes("first"));
  }

  @Test
  void shouldFindTheEntriesBehindALongRunOfZeros() throws IOException {
    SnapshotFile file = file(200);
    file.write(7, Collections.nCopies(200, bytes("x".repeat(1000))));
    byte[] damaged = Files.readAllBytes(file.path());
    Arrays.fill(damaged, 0, damaged.length / 2, (byte) 0);
    Files.write(file.path(), damaged);
    assertThat(read(file).entries()).hasSize(100);
    assertThat(read(file).unreadable()).isEqualTo(100);
  }

  @Test
  void shouldNotCountSkippedEntriesAgainstTheLimit() throws IOException {
    SnapshotFile file = file(1);
    file.write(7, List.of(bytes("a"), bytes("b"), bytes("c")));
    SnapshotFile.Content<byte[]> content = file.read((index, entry) -> index == 0 ? null : entry);
    assertThat(content.entries()).containsExactly(bytes("b"));
    assertThat(content.surplus()).isEqualTo(1);
    assertThat(content.damage()).isNull();
  }

  @Test
  void shouldKeepTheLastThreeDifferentCopies() throws IOException {
    SnapshotFile file = file(1);
    for (String content : List.of("a", "b", "c", "d", "d")) {
      Files.writeString(file.path(), content);
      assertThat(file.keep()).hasContent(content);
    }
    assertThat(directory.resolve("test.snapshot.kept-3")).hasContent("b");
    assertThat(directory.toFile().list()).hasSize(4);
  }

  @Test
  void shouldLoseOnlyTheEntriesThatACutOrAFlippedBitHits() throws IOException {
    SnapshotFile file = file(4);
    List<byte[]> entries =
        List.of(bytes("first"), new byte[] {(byte) 0xC0, (byte) 0xDB}, new byte[0], bytes("last"));
    // Where each frame starts: entry i lies between starts[i] and starts[i + 1].
    int[] starts = new int[entries.size() + 1];
    file.write(7, entries);
    byte[] whole = Files.readAllBytes(file.path());
    for (int at = 1, frame = 0; at <= whole.length; at++) {
      if (whole[at - 1] == (byte) 0xC0 && (at == whole.length || whole[at] == (byte) 0xC0)) {
        starts[frame++] = at;
      }
    }
    for (int at = 0; at < whole.length; at++) {
      List<byte[]> before = new ArrayList<>();
      List<byte[]> untouched = new ArrayList<>();
      for (int i = 0; i < entries.size(); i++) {
        if (starts[i + 1] <= at) {
          before.add(entries.get(i));
        }
        if (starts[i + 1] <= at || at < starts[i]) {
          untouched.add(entries.get(i));
        }
      }
      assertRecovers(file, Arrays.copyOf(whole, at), before, entries);
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        byte[] flipped = whole.clone();
        flipped[at] ^= (byte) (1 << bit);
        assertRecovers(file, flipped, untouched, entries);
      }
    }
  }

  private static void assertRecovers(
      SnapshotFile file, byte[] damaged, List<byte[]> intact, List<byte[]> written)
      throws IOException {
    Files.write(file.path(), damaged);
    SnapshotFile.Content<byte[]> content = read(file);
    assertThat(content.entries()).containsAll(intact).isSubsetOf(written);
    assertThat(content.isWhole() && content.entries().size() < written.size()).isFalse();
  }
}
