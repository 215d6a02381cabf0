package io.phial.client.access;

import io.phial.common.SavedText;
import io.phial.common.Secret;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A file that another program replaces. It is read at each use, because modification times miss
 * quick changes and swapped symbolic links. Thread-safe.
 */
final class RotatedFile<T> {
  private static final int BYTES_MAX = 1 << 20;

  private final String kind;
  private final Path path;
  private final Function<String, T> parser;
  private String lastText = "";
  private @Nullable T last;

  /** The parser reports invalid content with an {@link IllegalArgumentException}. */
  RotatedFile(String kind, Path path, Function<String, T> parser) {
    // Errors name the path.
    if (Secret.looksLikeKey(path.toString())) {
      throw new IllegalArgumentException("the " + kind + " must be a path, not a token or key");
    }
    this.kind = kind;
    this.path = path;
    this.parser = parser;
  }

  /** Returns the content, or the last valid one while the file is missing, empty or invalid. */
  synchronized T read() throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      String text = SavedText.decode(in.readNBytes(BYTES_MAX));
      if (last == null || !text.equals(lastText)) {
        last = parser.apply(text);
        lastText = text;
      }
    } catch (IOException | IllegalArgumentException e) {
      if (last == null) {
        String why = e instanceof IOException ? "it is missing or unreadable" : e.getMessage();
        throw new IOException("cannot use the " + kind + " " + path + ": " + why, e);
      }
    }
    return last;
  }
}
