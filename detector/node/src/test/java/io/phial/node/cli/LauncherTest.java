package io.phial.node.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code bin/phial} through a link, with a fake Java that prints its pid and arguments. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the launcher is a POSIX shell script")
class LauncherTest {
  private static final String ARCHIVE = "-XX:SharedArchiveFile=";
  private static final String JAVA =
      """
      #!/bin/sh
      printf '%s\\n' $$ "$@"
      for last; do :; done
      case $* in
        --dry-run*) [ -z "$NO_MEMORY" ] ;;
        *CdsTraining) echo run >>trainings; [ -z "$BROKEN" ] ;;
        *-Xshare:dump*) echo classes >"${last#*=}" ;;
        *) exit 7 ;;
      esac
      """;

  private final Map<String, String> environment = new HashMap<>();
  @TempDir private Path dir;
  private Path jar;

  @BeforeEach
  void install() throws IOException {
    jar = write("my clone/detector/node/target/phial.jar", "");
    write("my clone/bin/phial", Files.readString(Path.of("../../bin/phial")));
    Files.createSymbolicLink(dir.resolve("link"), Path.of("my clone/bin/phial"));
    useJava("my jdk");
  }

  @Test
  void shouldPassArgumentsUnchanged() throws Exception {
    assertThat(run("run", "a b", "", "*")).endsWith("-jar", jar.toString(), "run", "a b", "", "*");
  }

  @Test
  void shouldLeaveTheVariablesOfAWrappedCommandAlone() throws Exception {
    write("my jdk/bin/java", JAVA.replace("exit 7", "env; exit 7"));
    List<String> names = List.of("root", "jar", "java", "archive", "subcommand", "overrides");
    names.forEach(name -> environment.put(name, "mine"));

    assertThat(run("run")).containsAll(names.stream().map(name -> name + "=mine").toList());
  }

  @Test
  void shouldLetTheUserOverrideTheOptionsOfANode() throws Exception {
    environment.put("PHIAL_JAVA_OPTS", "-Xmx4g -XX:+UseG1GC");
    String options = "@" + dir.toRealPath().resolve("my clone/image/node.jvm");
    assertThat(run("node"))
        .containsSubsequence(options, "-XX:-UseSerialGC", "-Xmx4g", "-XX:+UseG1GC", "-jar");
  }

  @Test
  void shouldNameAJavaThatIsTooOld() throws Exception {
    for (String version : List.of("1.8.0_452", "17.0.15", "24")) {
      write("my jdk/release", "JAVA_VERSION=\"" + version + "\"\n");
      Process process = start("node");
      assertThat(process.inputReader(UTF_8).readAllAsString())
          .endsWith("my jdk/bin/java is too old: set JAVA_HOME to Java 25 or later\n");
      assertThat(process.waitFor()).isEqualTo(2);
    }
    for (String version : List.of("25", "25.0.3", "26-ea", "100")) {
      write("my jdk/release", "JAVA_VERSION=\"" + version + "\"\n");
      assertThat(run("node")).endsWith("node");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "missing, cannot find",
    "old, is too old",
    "starved, cannot start Phial",
    "unbuilt, not built"
  })
  void shouldRunAWrappedCommandIfPhialCannotStart(String fault, String cause) throws Exception {
    switch (fault) {
      case "missing" -> environment.put("JAVA_HOME", dir.resolve("no jdk").toString());
      case "old" -> write("my jdk/release", "JAVA_VERSION=\"17.0.15\"\n");
      case "starved" -> environment.put("NO_MEMORY", "yes");
      default -> Files.delete(jar);
    }
    environment.put("PHIAL_TOKEN", "secret");
    write("job", "printf '[%s]' \"$PHIAL_TOKEN\" \"$@\"; exit 3");
    Map<String, String> argumentsByLine =
        Map.of(
            "run|backup|--cron|0 3 * * *|--send-output|--|sh|job|-x|a b||--|*",
                "[-x][a b][][--][*]",
            "--node|n1|run|--every=1h|backup|--typo|--|sh|job", "",
            "run|backup|--cron|0|3|*|--|sh|job", "",
            "run|--|sh|job", "",
            "run|backup|sh|--grace|1m|job|now", "[now]");
    for (var line : argumentsByLine.entrySet()) {
      Process process = start(line.getKey().split("\\|", -1));
      assertThat(process.inputReader(UTF_8).readAllAsString())
          .startsWith("phial: NOT WATCHED: ")
          .contains(cause)
          .endsWith("\n[]" + line.getValue());
      assertThat(process.waitFor()).isEqualTo(3);
    }
  }

  @Test
  void shouldRunNothingElseWithoutJava() throws Exception {
    environment.put("JAVA_HOME", dir.resolve("no jdk").toString());
    for (String line : List.of("explain job echo", "run --help", "run echo", "")) {
      Process process = start(line.split(" ", -1));
      assertThat(process.inputReader(UTF_8).readAllAsString()).startsWith("cannot find");
      assertThat(process.waitFor()).isOne();
    }
  }

  @Test
  void shouldMakeOneArchivePerJarAndJava() throws Exception {
    assertThat(run("members")).anyMatch(word -> word.startsWith(ARCHIVE));
    run("members");
    assertTrainings(1);
    Files.setLastModifiedTime(jar, FileTime.fromMillis(1_000_000));
    run("members");
    assertTrainings(2);
    useJava("other jdk");
    run("members");
    assertTrainings(3);
  }

  @Test
  void shouldNotTryAgainWhenJavaCannotMakeAnArchive() throws Exception {
    environment.put("BROKEN", "yes");
    run("members");
    assertThat(run("members")).noneMatch(word -> word.startsWith(ARCHIVE));
    assertTrainings(1);
  }

  @Test
  void shouldLeaveTheArchiveToAnotherRunUntilItsLockIsOld() throws Exception {
    String archive =
        run("members").stream()
            .filter(word -> word.startsWith(ARCHIVE))
            .findFirst()
            .orElseThrow()
            .substring(ARCHIVE.length());
    Files.writeString(Path.of(archive), "cut");
    Path lock = Files.createDirectory(Path.of(archive + ".tmp"));
    assertThat(run("members")).doesNotContain(ARCHIVE + archive);
    Files.setLastModifiedTime(lock, FileTime.fromMillis(1_000_000));
    assertThat(run("members")).contains(ARCHIVE + archive);
  }

  @Test
  void shouldCompleteTheRealTrainingRun() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process process =
        new ProcessBuilder(
                java,
                "-XX:TieredStopAtLevel=1",
                "-verbose:class",
                "-cp",
                System.getProperty("java.class.path"),
                CdsTraining.class.getName())
            .redirectErrorStream(true)
            .start();
    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8).lines())
        .as("heavy classes that a query loads")
        .filteredOn(line -> line.matches(".*] \\S*(logback|databind|hazelcast|\\.Settings ).*"))
        .isEmpty();
    assertThat(process.waitFor()).isZero();
  }

  private Process start(String... args) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("sh", "link").directory(dir.toFile());
    builder.command().addAll(List.of(args));
    builder.environment().keySet().retainAll(List.of("PATH"));
    builder.environment().putAll(environment);
    return builder.redirectErrorStream(true).start();
  }

  private List<String> run(String... args) throws Exception {
    Process process = start(args);
    List<String> lines =
        new String(process.getInputStream().readAllBytes(), UTF_8).lines().toList();
    assertThat(lines).as("Java replaces the shell").startsWith(Long.toString(process.pid()));
    assertThat(process.waitFor()).isEqualTo(7);
    return lines;
  }

  private void assertTrainings(int count) throws IOException {
    assertThat(Files.readAllLines(dir.resolve("trainings"))).hasSize(count);
  }

  private void useJava(String home) throws IOException {
    assertThat(write(home + "/bin/java", JAVA).toFile().setExecutable(true)).isTrue();
    environment.put("JAVA_HOME", dir.resolve(home).toString());
  }

  private Path write(String name, String text) throws IOException {
    Path file = dir.toRealPath().resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }
}
