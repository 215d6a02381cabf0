package io.phial.chaos.load;

import io.phial.common.SavedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Hands out the lines of a file in turn, and looks for changes once a second. Thread-safe. */
final class TokenFile {
  private final @Nullable Path file;
  private List<String> tokens = List.of();
  private @Nullable FileTime modified;
  private int next;
  private long readNanos;

  TokenFile(@Nullable Path file) throws IOException {
    this.file = file;
    if (!read()) {
      throw new IOException("cannot read --token-file " + file);
    }
  }

  /** Keeps the tokens while the file is being replaced. */
  private boolean read() {
    readNanos = System.nanoTime();
    try {
      if (file != null && !Files.getLastModifiedTime(file).equals(modified)) {
        modified = Files.getLastModifiedTime(file);
        String text = SavedText.decode(Files.readAllBytes(file)).strip();
        tokens = text.isEmpty() ? tokens : text.lines().toList();
        modified = text.isEmpty() ? null : modified;
      }
      return true;
    } catch (IOException e) {
      modified = null;
      return false;
    }
  }

  synchronized Optional<String> next() {
    if (System.nanoTime() - readNanos >= 1_000_000_000L) {
      read();
    }
    int size = tokens.size();
    return size == 0 ? Optional.empty() : Optional.of(tokens.get(Math.floorMod(next++, size)));
  }
}
