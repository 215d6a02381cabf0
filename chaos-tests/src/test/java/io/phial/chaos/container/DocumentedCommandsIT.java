package io.phial.chaos.container;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the {@code sh} blocks of each page in one shell, against the packaged jars. Each page gets
 * its own network and process namespaces, so default ports are free and no process is left behind.
 *
 * <p>Every foreground command must succeed. An HTML comment after a block changes how it runs:
 *
 * <ul>
 *   <li>{@code expect: REGEX} repeats the block until it succeeds and its output matches.
 *   <li>{@code stop at: REGEX} runs the block until a line matches, then stops it.
 *   <li>{@code needs: a cluster} skips commands that need Kubernetes.
 * </ul>
 */
class DocumentedCommandsIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final String KUBERNETES = "docs/guides/kubernetes.md";
  private static final String ISOLATED =
      "exec unshare --map-root-user --net --pid --mount-proc --kill-child ";
  private static final Pattern BLOCK =
      Pattern.compile("```sh\n(.*?)```\n(?:<!-- ([a-z ]+): ([^\n]*) -->)?", Pattern.DOTALL);

  @TempDir private Path dir;

  static List<String> pages() throws IOException {
    try (Stream<Path> guides = Files.list(ROOT.resolve("docs/guides"))) {
      return Stream.concat(
              Stream.of("README.md", "docs/get-started.md"),
              guides.map(guide -> ROOT.relativize(guide).toString()).sorted())
          .filter(page -> !page.equals(KUBERNETES))
          .filter(page -> page.contains(System.getProperty("phial.docs.page", "")))
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("pages")
  void shouldRunEveryCommand(String page) throws Exception {
    run(page, Map.of());
  }

  @Test
  void shouldBuildTheImageAndRenderTheCharts() throws Exception {
    Engine.assumeImage(Engine.IMAGE);
    run(
        KUBERNETES,
        Map.of(
            "REGISTRY", "guide", "BUILD_IMAGE", "phial-base/build", "RUN_IMAGE", "phial-base/run"));
  }

  private void run(String page, Map<String, String> environment) throws Exception {
    List<String> steps =
        BLOCK
            .matcher(Files.readString(ROOT.resolve(page)))
            .results()
            .map(DocumentedCommandsIT::step)
            .toList();
    assertThat(steps).as("commands in " + page).isNotEmpty();
    String script = String.join("\n", steps);
    assumeRunnable(script);
    Files.writeString(
        dir.resolve("page.sh"),
        Files.readString(Path.of("src/test/resources/page-runner.sh")) + script);
    ProcessBuilder builder = shell(ISOLATED + "bash page.sh");
    builder.environment().putAll(environment);
    builder.environment().put("ROOT", ROOT.toString());
    builder.environment().put("PATH", ROOT.resolve("bin") + ":" + System.getenv("PATH"));
    Process process = builder.start();
    try {
      boolean passed = process.waitFor(4, TimeUnit.MINUTES) && process.exitValue() == 0;
      assertThat(passed).as("%s:%n%s%s", page, read("transcript"), read("output")).isTrue();
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  private void assumeRunnable(String script) throws Exception {
    assumeTrue(
        System.getProperty("os.name").equals("Linux")
            && shell(ISOLATED + "ip link set lo up").start().waitFor() == 0,
        "needs Linux namespaces and iproute2");
    for (String tool :
        List.of("curl", "python3", "openssl", "helm", "mosquitto", "mosquitto_sub")) {
      if (script.contains(tool + " ")) {
        assumeTrue(shell("command -v " + tool).start().waitFor() == 0, "needs " + tool);
      }
    }
  }

  private static String step(MatchResult block) {
    String commands = quoted(block.group(1));
    String call =
        switch (block.group(2) == null ? "once" : block.group(2)) {
          case "once" -> "once " + commands;
          case "expect" -> "expect " + commands + " " + quoted(block.group(3));
          case "stop at" -> "stop_at " + commands + " " + quoted(block.group(3));
          case "needs" -> "echo skipped";
          default -> throw new IllegalArgumentException("unknown comment: " + block.group(2));
        };
    return "echo '$' " + commands + "\n" + call;
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "'\\''") + "'";
  }

  private ProcessBuilder shell(String command) {
    return new ProcessBuilder("sh", "-c", command)
        .directory(dir.toFile())
        .redirectErrorStream(true)
        .redirectOutput(dir.resolve("transcript").toFile());
  }

  private String read(String name) throws IOException {
    Path file = dir.resolve(name);
    return Files.exists(file) ? Files.readString(file, UTF_8) : "";
  }
}
