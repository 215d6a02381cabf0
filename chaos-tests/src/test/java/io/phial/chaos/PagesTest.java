package io.phial.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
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
  private static final Path CONTRIBUTORS = Path.of("../docs/contributing");
  private static final Path FIGURES = Path.of("../docs/performance.md");

  /** Ways to name a random seed, a commit or an earlier run. The library's seeds are addresses. */
  private static final Pattern NOTEBOOK =
      Pattern.compile(
          "(?i)--seeds?\\b|\\bseeds? `?\\d+\\b(?!\\.\\d)"
              + "|\\b(?=[0-9a-f]*[a-f])(?=[0-9a-f]*\\d)([0-9a-f]{7,12}|[0-9a-f]{40})\\b"
              + "|\\b(earlier|previous) (test|measurement)|\\b(earlier|previous|one) runs? took"
              + "|\\bin (an earlier|a previous) run\\b|\\bnot traced\\b");

  static List<Path> pages() throws IOException {
    try (Stream<Path> files = Files.walk(Path.of("../docs"));
        Stream<Path> root = Files.list(Path.of(".."))) {
      return Stream.of(files, root, Stream.of(Path.of("../helm/README.md")))
          .flatMap(paths -> paths)
          .filter(file -> file.toString().endsWith(".md"))
          .toList();
    }
  }

  static List<Path> manual() throws IOException {
    return pages().stream().filter(page -> !page.startsWith(CONTRIBUTORS)).toList();
  }

  @ParameterizedTest
  @MethodSource("manual")
  void shouldNameNoSeedCommitOrEarlierRun(Path page) throws IOException {
    // The blocks that show a protocol's bytes have hexadecimal numbers of their own.
    String text =
        Files.readString(page).replaceAll("(?ms)^```\\n(?=HELLO |POST |retry: ).*?^```$", "");
    if (page.equals(FIGURES)) {
      text = text.replaceFirst("(?m)^- \\*\\*Commit:.*", "");
    }
    assertThat(NOTEBOOK.matcher(text).results().map(MatchResult::group)).as("%s", page).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(seed 530455)",
        "check --seed 5",
        "Commit `6287a594` had",
        "an earlier run took 0.60 s",
        "measured in an earlier run"
      })
  void shouldRecogniseAnAccountOfATest(String text) {
    assertThat(text).containsPattern(NOTEBOOK);
  }

  @Test
  void shouldNameNoTestClassInTheManual() throws IOException {
    List<String> tests =
        sources().stream()
            .filter(file -> file.toString().matches(".*(/src/test/.*(Test|IT)|Claims)\\.java"))
            .map(file -> file.getFileName().toString().replace(".java", ""))
            .filter(name -> !name.equals("Claims"))
            .toList();
    assertThat(tests).contains(getClass().getSimpleName());
    for (Path page : manual()) {
      // Readers of the harness's guide write and save tests of their own.
      String text = Files.readString(page).replaceAll("(?s)```java.*?```|`src/test/java/\\w+", "");
      assertThat(Stream.of(text.split("\\W+", -1)).filter(tests::contains))
          .as("%s", page)
          .isEmpty();
    }
  }

  @ParameterizedTest
  @MethodSource("pages")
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
  void shouldListEveryPageInItsIndex() throws IOException {
    Path index = Path.of("../docs/README.md");
    List<Path> forUsers = links(index);
    List<Path> forContributors = links(Path.of("../CONTRIBUTING.md"));
    assertThat(pages())
        .filteredOn(page -> page.startsWith("../docs") && !page.equals(index))
        .allSatisfy(page ->
            assertThat(page.startsWith(CONTRIBUTORS) ? forContributors : forUsers).contains(page));
  }

  @Test
  void shouldNameOnlyCodeThatExistsInTheArchitecture() throws IOException {
    List<Path> sources = sources();
    String page = Files.readString(Path.of("../docs/contributing/architecture.md"));
    assertThat(Pattern.compile("`([A-Z][a-z]\\w*)\\.?(\\w*)`").matcher(page).results())
        .isNotEmpty()
        .allSatisfy(name ->
            assertThat(sources)
                .as(name.group())
                .filteredOn(file -> file.endsWith(name.group(1) + ".java"))
                .anySatisfy(file -> assertThat(file).content(UTF_8).contains(name.group(2))));
  }

  private static List<Path> links(Path page) throws IOException {
    return LINK.matcher(Files.readString(page))
        .results()
        .map(link -> page.resolveSibling(link.group(1)))
        .toList();
  }

  private static List<Path> sources() throws IOException {
    List<Path> sources = new ArrayList<>();
    for (String parent : List.of("..", "../detector", "../chaos-tests")) {
      try (Stream<Path> modules = Files.list(Path.of(parent))) {
        for (Path module : modules.filter(it -> Files.exists(it.resolve("src"))).toList()) {
          try (Stream<Path> files = Files.walk(module.resolve("src"))) {
            files.forEach(sources::add);
          }
        }
      }
    }
    return sources;
  }

  private static List<String> anchors(Path page) throws IOException {
    return Files.readAllLines(page).stream()
        .filter(line -> line.startsWith("#"))
        .map(line -> line.replaceAll("[^\\w -]", "").strip().replace(' ', '-'))
        .map(anchor -> anchor.toLowerCase(Locale.ROOT))
        .toList();
  }
}
