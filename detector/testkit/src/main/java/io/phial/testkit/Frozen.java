package io.phial.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Examples of released formats, from a file in the module's {@code src/test/resources/frozen}. Each
 * line has a name, a space and the example. Add lines, but never change a released one.
 */
public record Frozen(Map<String, String> examples) {
  /** Reads a file. */
  public static Frozen read(String file) {
    Map<String, String> examples = new LinkedHashMap<>();
    try {
      Files.readAllLines(Path.of("src/test/resources/frozen", file)).stream()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.split(" ", 2))
          .forEach(parts -> examples.put(parts[0], parts[1]));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Frozen(examples);
  }

  /** Fails unless the value prints as the example of this name. */
  public void check(String name, Object value) {
    if (!value.toString().equals(examples.get(name))) {
      throw new AssertionError(
          name
              + " must stay "
              + examples.get(name)
              + ", was "
              + value
              + "; see docs/contributing/testing.md");
    }
  }

  /** Fails unless these are the example's bytes, and returns them for the test of the reader. */
  public byte[] bytes(String name, byte[] written) {
    check(name, HexFormat.of().formatHex(written));
    return written;
  }
}
