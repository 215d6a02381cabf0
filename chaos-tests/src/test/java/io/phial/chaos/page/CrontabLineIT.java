package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the line that the page prints for a job, under several shells and under Debian's cron. */
class CrontabLineIT {
  private static PageFixture page;
  private static Browser browser;
  private static final String SCHEDULE = "0 3 1 1 * ";
  private static final String OUTPUT =
      "-n cannot open C:\\new\\table \\c 100% $HOME `id` ü\nthe real error\n\n";
  private static String line;
  private static String pingUrl;

  @TempDir private Path work;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {

    page = new PageFixture(dir, Map.of());
    browser = page.browser;
    page.open("/");
    browser.await("pre.command", "curl -m 10");
    page.look("empty");
    page.fill("/setup?add=job", "id", "backup", "cron", SCHEDULE);
    browser.click("button", "Save");
    browser.await("[data-ping-line]", SCHEDULE);
    line = browser.texts("[data-ping-line]").getFirst().substring(SCHEDULE.length());
    pingUrl = browser.texts("[data-ping-url]").getFirst();
  }

  @AfterAll
  static void stop() {
    if (page != null) {
      page.close();
    }
  }

  @AfterEach
  void expectNoScriptErrors() {
    page.expectNoScriptErrors();
  }

  private ProcessBuilder shell(String shell, String job, String url) {
    assumeTrue(Files.exists(Path.of("/bin", shell)), shell + " is missing");
    String command = line.replace(pingUrl, url).replace("YOUR_COMMAND", job);
    return new ProcessBuilder("/bin/" + shell, "-c", command).directory(work.toFile());
  }

  @ParameterizedTest
  @ValueSource(strings = {"dash", "bash"})
  void shouldSendTheOutputAndTheExitCodeUnchanged(String shell) throws Exception {
    Files.writeString(work.resolve("out"), OUTPUT + shell + "\n\n");

    assertThat(shell(shell, "cat out >&2; exit 3", pingUrl).start().waitFor()).isEqualTo(3);

    assertThat(page.get("/v1/clients/backup").path("payload").asText())
        .isEqualTo(OUTPUT + shell + "\n\n");
    page.open("/clients/backup");
    browser.await("details", "exit code 3", "C:\\new\\table \\c", "the real error", shell);
  }

  @Test
  void shouldKeepEveryByteOfABinaryOutput() throws Exception {
    byte[] output = new byte[256];
    for (int i = 0; i < output.length; i++) {
      output[i] = (byte) i;
    }
    Files.write(work.resolve("out"), output);

    try (var site = new RecordingSite()) {
      assertThat(shell("dash", "cat out", site.url()).start().waitFor()).isZero();

      assertThat(site.requests.getLast().body()).isEqualTo(output);
    }
  }

  @Test
  void shouldSendOnlyTheEndOfAVeryLongOutput() throws Exception {
    byte[] end = new byte[4_096];
    new Random(1).nextBytes(end);
    Files.write(work.resolve("out"), end);
    try (var site = new RecordingSite()) {
      String job =
          "head -c 300000000 /dev/zero; cat out; sh -c 'kill -9 $$' 2>/dev/null & wait $! 2>/dev/null";

      assertThat(shell("dash", job, site.url()).start().waitFor()).isEqualTo(137);

      assertThat(site.requests)
          .extracting(it -> it.target().replaceFirst("=.*", ""))
          .containsExactly("/start?rid", "/137?rid");
      assertThat(site.requests.getLast().body()).isEqualTo(end);
    }
  }

  @Test
  void shouldRunTheJobWhileTheNodeHangs() throws Exception {
    Process process;
    try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String url = "http://127.0.0.1:" + silent.getLocalPort();
      // Without its time limit, the first report could never give way to the job.
      List<String> command = shell("dash", "touch ran; exit 4", url).command();
      process =
          new ProcessBuilder(command.stream().map(it -> it.replace("-m 10 ", "")).toList())
              .directory(work.toFile())
              .start();
      browser.until("the job's file", () -> Files.exists(work.resolve("ran")));
    }
    assertThat(process.waitFor()).isEqualTo(4);
    assertThat(line.split("curl ", -1))
        .filteredOn(rest -> rest.startsWith("-fsS -m 10 "))
        .hasSize(2);
  }

  @Test
  void shouldRunTheJobWithoutCurl() throws Exception {
    Files.createSymbolicLink(work.resolve("tail"), Path.of("/usr/bin/tail"));
    ProcessBuilder bare = shell("dash", "echo one; echo two >ran", pingUrl);
    bare.environment().put("PATH", work.toString());

    assertThat(bare.start().waitFor()).isZero();

    assertThat(work.resolve("ran")).hasContent("two");
  }

  /** The daemon sees only its own crontab. {@code @reboot} spares the wait for the next minute. */
  @Test
  void shouldWorkInARealCrontab() throws Exception {
    assumeTrue(Files.exists(Path.of("/usr/sbin/cron")), "cron is missing: apt install cron");
    assumeTrue(new ProcessBuilder("unshare", "-m", "true").start().waitFor() == 0, "it needs root");
    Files.writeString(work.resolve("out"), OUTPUT);
    // The node's public URL may have a percent sign.
    Object entry =
        browser.run(
            "return (await import('/page/crontab.js')).jobLine(arguments[0], '@reboot')",
            pingUrl + "/../" + "%61/../" + pingUrl.replaceFirst(".*/", ""));
    String job = "cat " + work.resolve("out") + "; printf '\\%s' cron; exit 7";
    Files.writeString(work.resolve("tab"), entry.toString().replace("YOUR_COMMAND", job) + "\n");
    String script =
        """
        for dir in /run /etc/cron.d /var/spool/cron/crontabs; do mount -t tmpfs none $dir || exit; done
        mount --bind /dev/null /etc/crontab && crontab tab && exec /usr/sbin/cron -f
        """;
    Process cron =
        new ProcessBuilder("unshare", "-m", "sh", "-c", script).directory(work.toFile()).start();
    try {
      browser.until("the run", () -> lastRun().path("exitCode").asInt() == 7);
    } finally {
      cron.destroy();
    }

    assertThat(lastRun().path("log").asText()).isEqualTo(OUTPUT + "cron");
    assertThat(lastRun().has("durationMs")).as("its start was reported").isTrue();
  }

  private static JsonNode lastRun() throws InterruptedException {
    return page.get("/v1/history?subject=backup&kind=run&limit=1").at("/entries/0");
  }
}
