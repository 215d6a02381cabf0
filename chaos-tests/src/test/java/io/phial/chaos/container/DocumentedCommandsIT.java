package io.phial.chaos.container;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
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
 *
 * <p>The access guide runs as a reader pastes it: in one go, without root, and with no repetition.
 */
@Timeout(value = 9, unit = TimeUnit.MINUTES)
class DocumentedCommandsIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Duration LIMIT = Duration.ofMinutes(8);
  private static final String KUBERNETES = "docs/guides/kubernetes.md";
  private static final String ACCESS = "docs/guides/access-control.md";
  static final String ISOLATED =
      "exec unshare --map-root-user --net --pid --mount-proc --kill-child ";
  private static final Pattern BLOCK =
      Pattern.compile("```sh\n(.*?)```\n(?:<!-- ([a-z ]+): ([^\n]*) -->)?", Pattern.DOTALL);

  /** The reader of the runbook already has a node, so that page starts none. */
  private static final String RUNNING_NODE =
      """
      python3 docs/examples/chat.py >chat.log &
      phial node --id n1 --alert-to http://127.0.0.1:9200/ 2>node.log &
      expect 'curl -fs localhost:8080/readyz localhost:8080/runbook' '<h1>'
      """;

  @TempDir private Path dir;

  static List<String> pages() throws IOException {
    try (Stream<Path> guides = Files.list(ROOT.resolve("docs/guides"))) {
      return Stream.concat(
              Stream.of("README.md", "docs/get-started.md"),
              guides.map(guide -> ROOT.relativize(guide).toString()).sorted())
          .filter(page -> !page.endsWith("/grow.md"))
          .filter(page -> !page.equals(KUBERNETES) && !page.equals(ACCESS))
          .filter(page -> !page.equals(KeycloakGuideIT.PAGE) && !page.endsWith("spring-boot.md"))
          // These have no shell commands.
          .filter(page -> !page.matches(".*/(ejection|lost-machines|membership|workloads).md"))
          .filter(Pattern.compile(System.getProperty("phial.docs.page", "")).asPredicate())
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("pages")
  void shouldRunEveryCommand(String page) throws Exception {
    run(page);
  }

  @Test
  void shouldBuildTheImageAndRenderTheCharts() throws Exception {
    Engine.assumeImage(Engine.IMAGE);
    run(KUBERNETES, "REGISTRY=guide", "BUILD_IMAGE=phial-base/build", "RUN_IMAGE=phial-base/run");
  }

  @Test
  void shouldGrowOneServerToThreeWithoutLosingAnything() throws Exception {
    Path script = Path.of("src/test/resources/grow.sh").toAbsolutePath();
    String isolated = ISOLATED.replace("--map-root-user ", "");
    assumeRunnable(Files.readString(script));
    assumeTrue(succeeds(isolated + "true"), "needs root, to run the nodes as another user");
    String command = isolated + "bash " + quoted(script.toString());
    Tool.Result result =
        Tool.attempt(
            LIMIT, List.of("env", "-C", dir.toString(), "ROOT=" + ROOT, "sh", "-c", command));
    assertThat(result.exitCode()).as(result.output()).isZero();
  }

  @Test
  void shouldRunTheAccessGuideAsPasted() throws Exception {
    List<MatchResult> blocks =
        BLOCK
            .matcher(Files.readString(ROOT.resolve(ACCESS)))
            .results()
            .filter(block -> !"needs".equals(block.group(2)))
            .toList();
    String end = "--- end of block ---";
    String script =
        blocks.stream().map(block -> block.group(1) + "echo " + end + "\n").collect(joining());
    assumeRunnable(script);
    Files.writeString(dir.resolve("pasted"), script);
    Files.createDirectory(dir.resolve("home"));
    // Like a terminal, the shell reads from its standard input. It also stops at the first failure.
    String reader =
        "ip link set lo up && unshare --map-user=1000 --map-group=1000 bash -e <../pasted 2>&1";
    Tool.Result result =
        Tool.attempt(
            LIMIT,
            List.of(
                "env",
                "-C",
                dir.resolve("home").toString(),
                "PATH=" + ROOT.resolve("bin") + ":" + System.getenv("PATH"),
                "XDG_STATE_HOME=" + dir.resolve("state"),
                "sh",
                "-c",
                ISOLATED + "sh -c " + quoted(reader)));

    assertThat(result.exitCode()).as(result.output()).isZero();
    String[] outputs = result.output().split(end, -1);
    assertThat(outputs).hasSize(blocks.size() + 1);
    for (int i = 0; i < blocks.size(); i++) {
      if (blocks.get(i).group(3) != null) {
        assertThat(outputs[i])
            .as(blocks.get(i).group(1))
            .containsPattern("(?s)" + blocks.get(i).group(3));
      }
    }
    assertThat(script).as("a token in a process's arguments").doesNotContain("-H \"Authorization");
  }

  private void run(String page, String... environment) throws Exception {
    run(page, dir, LIMIT, "", environment);
  }

  /** Runs a page in a directory, and then the given checks in the same shell. */
  static void run(String page, Path dir, Duration limit, String checks, String... environment)
      throws Exception {
    List<String> steps =
        BLOCK
            .matcher(Files.readString(ROOT.resolve(page)))
            .results()
            .map(DocumentedCommandsIT::step)
            .toList();
    assertThat(steps).as("commands in " + page).isNotEmpty();
    String script =
        (page.endsWith("runbook.md") ? RUNNING_NODE : "")
            + String.join("\n", steps)
            + "\n"
            + checks;
    assumeRunnable(script);
    Files.writeString(
        dir.resolve("page.sh"),
        Files.readString(Path.of("src/test/resources/page-runner.sh")) + script);
    List<String> command = new ArrayList<>(List.of("env", "-C", dir.toString(), "ROOT=" + ROOT));
    command.add("PATH=" + ROOT.resolve("bin") + ":" + System.getenv("PATH"));
    command.add("XDG_STATE_HOME=" + dir.resolve("state"));
    command.addAll(List.of(environment));
    command.addAll(List.of("sh", "-c", ISOLATED + "bash page.sh"));
    Tool.Result result = Tool.attempt(limit, command);
    Path lastOutput = dir.resolve("output");
    assertThat(result.exitCode())
        .as(
            "%s:%n%s%s",
            page, result.output(), Files.exists(lastOutput) ? Files.readString(lastOutput) : "")
        .isZero();
  }

  static void assumeRunnable(String script) throws Exception {
    assumeTrue(
        System.getProperty("os.name").equals("Linux") && succeeds(ISOLATED + "ip link set lo up"),
        "needs Linux namespaces and iproute2");
    for (String tool :
        List.of(
            "curl",
            "python3",
            "openssl",
            "helm",
            "mosquitto",
            "mosquitto_sub",
            "nginx",
            "tinyproxy")) {
      if (script.contains(tool + " ")) {
        assumeTrue(succeeds("command -v " + tool), "needs " + tool);
      }
    }
    // These two are also ordinary words, so they count only at the start of a line.
    for (String tool : List.of("go", "node")) {
      if (script.contains("\n" + tool + " ")) {
        assumeTrue(succeeds("command -v " + tool), "needs " + tool);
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

  private static boolean succeeds(String command) throws IOException, InterruptedException {
    return Tool.attempt(LIMIT, List.of("sh", "-c", command)).exitCode() == 0;
  }
}
