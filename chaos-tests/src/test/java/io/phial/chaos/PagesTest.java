package io.phial.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the form of the documentation. */
class PagesTest {
  private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)#]*)(?:#([^)]+))?\\)");

  static List<Path> pages() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("../docs"))) {
      return files.filter(file -> file.toString().endsWith(".md")).toList();
    }
  }

  @ParameterizedTest
  @MethodSource("pages")
  @ValueSource(
      strings = {
        "../README.md",
        "../CONTRIBUTING.md",
        "../helm/README.md",
        "../SECURITY.md",
        "../RELEASING.md",
        "../CHANGELOG.md"
      })
  void shouldHaveNoBrokenLink(Path page) throws IOException {
    Matcher link = LINK.matcher(Files.readString(page));
    while (link.find()) {
      Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
      assertThat(target).as("link in " + page).exists();
      if (link.group(2) != null) {
        assertThat(anchors(target)).as("link in " + page).contains(link.group(2));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "sdk, node/src/test/java/io/phial/node/SdkExamplesTest",
    "phi-detector, phi/src/test/java/io/phial/phi/PhiAccrualDetectorTest"
  })
  void shouldShowOnlyCompiledExamples(String page, String test) throws IOException {
    String source = Files.readString(Path.of("../detector", test + ".java"));
    String text = Files.readString(Path.of("../docs/reference", page + ".md"));
    assertThat(Pattern.compile("(?s)```java(.*?)```").matcher(text).results())
        .isNotEmpty()
        .allSatisfy(block -> assertThat(source).containsIgnoringWhitespaces(block.group(1)));
  }

  @Test
  void shouldListEveryPageInTheIndex() throws IOException {
    Path index = Path.of("../docs/README.md");
    assertThat(
            LINK.matcher(Files.readString(index))
                .results()
                .map(link -> index.resolveSibling(link.group(1))))
        .containsAll(pages().stream().filter(page -> !page.equals(index)).toList());
  }

  @Test
  void shouldNameOnlyCodeThatExistsInTheArchitecture() throws IOException {
    List<Path> sources = new ArrayList<>();
    try (Stream<Path> modules = Files.list(Path.of("../detector"))) {
      for (Path module : Stream.concat(modules, Stream.of(Path.of("."))).toList()) {
        if (Files.exists(module.resolve("src"))) {
          try (Stream<Path> files = Files.walk(module.resolve("src"))) {
            files.forEach(sources::add);
          }
        }
      }
    }
    String page = Files.readString(Path.of("../docs/architecture.md"));
    assertThat(Pattern.compile("`([A-Z][a-z]\\w*)\\.?(\\w*)`").matcher(page).results())
        .isNotEmpty()
        .allSatisfy(name ->
            assertThat(sources)
                .as(name.group())
                .filteredOn(file -> file.endsWith(name.group(1) + ".java"))
                .anySatisfy(file -> assertThat(file).content(UTF_8).contains(name.group(2))));
  }

  private static List<String> anchors(Path page) throws IOException {
    return Files.readAllLines(page).stream()
        .filter(line -> line.startsWith("#"))
        .map(line -> line.replaceAll("[^\\w -]", "").strip().replace(' ', '-'))
        .map(anchor -> anchor.toLowerCase(Locale.ROOT))
        .toList();
  }
}
