package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.cli.Main;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a crontab before and after its import, under dash and under Debian's cron. */
@Timeout(300)
class ImportedCrontabTest {
  private static final String TIMES = "0 3 1 1 * ";

  /** Each writes what it has seen into a file that is named by its number. */
  private static final List<String> FOR_THE_SHELL =
      List.of(
          "cd / && pwd | tr / x >\"$HOME/0\" 2>&1 # it's a comment",
          "echo 'a  b' \"it's\" \\' ü \"${JAVA_HOME-unset}\" $PATH $0 `echo c` >1; exit 3");

  private static final List<String> FOR_CRON =
      List.of(
          "printf '\\%s|' 100\\% 'a\\\\b' \\\\\\\\ >2",
          "cat >3%it's one%two \\% \\x 'three'",
          "{ cat; echo \"$JAVA_HOME\" ${BASH_VERSION:+bash}; } >4%input");

  @TempDir private Path dir;
  private PhialNode node;
  private String url;

  @BeforeEach
  void start() throws Exception {
    node = new PhialNode(NodeFixture.config("n1", Map.of()), "test");
    NodeFixture.await(node.start());
    NodeFixture.until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
    url = "http://" + node.info().http();
    Path launcher = dir.resolve("it's 100% phial");
    Files.writeString(
        launcher,
        "#!/bin/sh\nexec \"$JAVA_HOME/bin/java\" -XX:TieredStopAtLevel=1 -cp '%s' %s \"$@\"\n"
            .formatted(System.getProperty("java.class.path"), Main.class.getName()));
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
  }

  @AfterEach
  void stop() throws Exception {
    NodeFixture.await(node.stop());
  }

  private String importAndApply(String crontab) throws Exception {
    String file = dir.resolve("phial.yaml").toString();
    var cli = new CommandLineFixture();
    int code =
        cli.run(
            Map.of("PHIAL_NODE", url),
            "import",
            "--crontab=" + Files.writeString(dir.resolve("crontab"), crontab),
            "--to=" + file,
            "--host=web",
            "--launcher=" + dir.resolve("it's 100% phial"));
    assertThat(code).as(cli.errors()).isZero();
    assertThat(new CommandLineFixture().run("apply", "-f", file, "--node", url)).isZero();
    return cli.output();
  }

  private static String lines(List<String> commands) {
    return String.join("", commands.stream().map(command -> TIMES + command + "\n").toList());
  }

  private List<Integer> reportedExitCodes() throws Exception {
    List<Integer> codes = new ArrayList<>();
    for (JsonNode run : NodeFixture.json(node, "/v1/history?kind=run").path("entries")) {
      codes.add(run.path("exitCode").asInt());
    }
    return codes;
  }

  private List<String> outputs(String home, int count) throws Exception {
    List<String> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Path file = dir.resolve(home).resolve(Integer.toString(i));
      all.add(Files.exists(file) ? Files.readString(file) : "");
    }
    return all;
  }

  private List<Integer> runWithDash(String home, String crontab) throws Exception {
    Path directory = Files.createDirectory(dir.resolve(home));
    List<Integer> codes = new ArrayList<>();
    for (String line : crontab.lines().toList()) {
      Path script =
          Files.writeString(
              dir.resolve("line"), line.substring(TIMES.length()).replace("\\%", "%"));
      var shell =
          new ProcessBuilder("/bin/dash", "-c", "eval \"$(cat '" + script + "')\"", "/bin/sh");
      shell.environment().clear();
      shell.environment().putAll(Map.of("PATH", "/usr/bin:/bin", "HOME", directory.toString()));
      codes.add(shell.directory(directory.toFile()).start().waitFor());
    }
    return codes;
  }

  @Test
  void shouldDoTheSameUnderDash() throws Exception {
    assumeTrue(Files.exists(Path.of("/bin/dash")), "dash is missing");
    String plain = lines(FOR_THE_SHELL);

    assertThat(runWithDash("wrapped", importAndApply(plain)))
        .isEqualTo(runWithDash("plain", plain))
        .containsExactly(0, 3);

    assertThat(outputs("wrapped", 2))
        .isEqualTo(outputs("plain", 2))
        .containsExactly("x\n", "a  b it's ' ü unset /usr/bin:/bin /bin/sh c\n");
    NodeFixture.until("both runs", () -> reportedExitCodes().size() == 2);
    assertThat(reportedExitCodes()).containsExactlyInAnyOrder(0, 3);
  }

  /** The daemon sees only its own crontab. {@code @reboot} spares the wait for the next minute. */
  @Test
  void shouldDoTheSameUnderCron() throws Exception {
    assumeTrue(Files.exists(Path.of("/usr/sbin/cron")), "cron is missing: apt install cron");
    assumeTrue(new ProcessBuilder("unshare", "-m", "true").start().waitFor() == 0, "it needs root");
    String plain =
        lines(FOR_THE_SHELL)
            + lines(FOR_CRON.subList(0, 2))
            + "SHELL=/bin/bash\nJAVA_HOME=/old java\n"
            + lines(FOR_CRON.subList(2, 3));
    String wrapped = importAndApply(plain);
    String script =
        """
        for dir in /run /etc/cron.d /var/spool/cron/crontabs; do mount -t tmpfs none $dir || exit; done
        mount --bind /dev/null /etc/crontab && crontab tab && exec /usr/sbin/cron -f
        """;
    for (String home : List.of("plain", "wrapped")) {
      Path directory = Files.createDirectory(dir.resolve(home));
      String crontab = (home.equals("plain") ? plain : wrapped).replace(TIMES, "@reboot ");
      Files.writeString(directory.resolve("tab"), "HOME=" + directory + "\n" + crontab);
      Process cron =
          new ProcessBuilder("unshare", "-m", "sh", "-c", script)
              .directory(directory.toFile())
              .start();
      try {
        NodeFixture.until(
            "all runs",
            200,
            () ->
                home.equals("plain")
                    ? outputs(home, 5).getLast().endsWith("bash\n")
                        && !outputs(home, 5).contains("")
                    : reportedExitCodes().size() == 5);
      } finally {
        cron.destroy();
      }
    }

    assertThat(outputs("wrapped", 5))
        .isEqualTo(outputs("plain", 5))
        .endsWith("it's one\ntwo % \\x 'three'\n", "input\n/old java bash\n");
    assertThat(reportedExitCodes()).containsExactlyInAnyOrder(0, 3, 0, 0, 0);
  }
}
