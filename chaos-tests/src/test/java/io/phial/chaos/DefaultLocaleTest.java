package io.phial.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Finds the uses of the default locale that Error Prone's DefaultLocale check misses. */
class DefaultLocaleTest {
  // A format held in a variable, and any printf.
  private static final Pattern UNCHECKED =
      Pattern.compile(
          "\\b[a-z]\\w*\\s*\\.formatted\\("
              + "|String\\.format\\(\\s*+(?!java\\.util\\.Locale)[a-z]"
              + "|\\.printf\\(\\s*+(?!(java\\.util\\.)?Locale)");

  @Test
  void shouldNameTheLocaleInEveryModule() throws IOException {
    List<Path> modules =
        new ArrayList<>(
            List.of(
                Path.of("."), Path.of("harness"), Path.of("junit"), Path.of("../cluster-demo")));
    try (Stream<Path> detector = Files.list(Path.of("../detector"))) {
      detector.filter(module -> Files.exists(module.resolve("src"))).forEach(modules::add);
    }
    List<String> found = new ArrayList<>();
    for (Path module : modules) {
      try (Stream<Path> files = Files.walk(module.resolve("src"))) {
        for (Path file : files.filter(path -> path.toString().endsWith(".java")).toList()) {
          UNCHECKED
              .matcher(Files.readString(file))
              .results()
              .forEach(call -> found.add(file + ": " + call.group()));
        }
      }
    }
    assertThat(found).as("calls that need Locale.ROOT").isEmpty();
  }
}
