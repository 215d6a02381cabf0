package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.ConnectionStatusListener;
import io.phial.client.Phial;
import io.phial.client.watch.PhialWatcher;
import io.phial.node.cli.CommandLineFixture;
import io.phial.node.database.Disks;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(120)
class ScheduledJobsTest {
  @TempDir Path directory;
  private PhialNode node;

  @BeforeEach
  void start() throws Exception {
    node =
        new PhialNode(
            config("n1", Map.of("node.data-dir", directory.toString(), "mqtt.port", "0")), "test");
    await(node.start());
  }

  @AfterEach
  void stop() throws Exception {
    await(node.stop());
  }

  private int put(String id, String query) throws Exception {
    URI uri = URI.create("http://" + node.info().http() + "/v1/clients/" + id + "/beat" + query);
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(uri).PUT(HttpRequest.BodyPublishers.noBody()).build(),
            HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }

  private static int phial(String line) {
    return new CommandLineFixture().run(line.split(" ", -1));
  }

  private void assertDeadAfterHours(String id, long hours) throws Exception {
    until(
        id + " is ALIVE",
        () -> json(node, "/v1/clients/" + id).path("verdict").asText().equals("ALIVE"));
    JsonNode job = json(node, "/v1/clients/" + id);
    long millis = Duration.ofHours(hours).toMillis();
    assertThat(job.path("silenceMs").asLong() + job.path("deadInMs").asLong())
        .isBetween(millis - 2, millis + 2);
  }

  @Test
  void shouldTakeTheScheduleFromARun() throws Exception {
    put("a", "?interval=24h&exit=0");
    assertDeadAfterHours("a", 36);
    put("a", "?interval=24h&grace=1h&exit=0");
    put("a", "?exit=0");
    put("a", "?interval=1h&grace=1h");
    assertDeadAfterHours("a", 25);

    put("m", "?interval=31d&grace=31d&profile=game&exit=0");
    assertDeadAfterHours("m", 62 * 24);
    assertThat(put("a", "?interval=32d&exit=0")).isEqualTo(400);
    assertThat(put("a", "?grace=soon")).isEqualTo(400);
  }

  @Test
  void shouldFollowTheLinesOfATimer() throws Exception {
    String timer = "OnCalendar=Mon..Fri 22:30; Sat,Sun *-*~1..7 20:00:15";
    Phial.Builder job = Phial.builder().id("timer").nodes(List.of(node.info().tcp()));

    assertThat(job.cron(timer, ZoneId.of("Asia/Tokyo")).startRun().end(0)).isTrue();

    JsonNode client = json(node, "/v1/clients/timer");
    assertThat(client.path("intervalReason").asText()).isEqualTo(timer + " in Asia/Tokyo");
    assertThat(put("once", "?cron=OnCalendar=2027-03-01&exit=0")).isEqualTo(400);
  }

  @Test
  void shouldListAServiceWhateverItsInterval() throws Exception {
    for (String interval : List.of("59s", "60s", "7d")) {
      assertThat(put(interval, "?interval=" + interval)).isEqualTo(200);
      assertThat(json(node, "/v1/clients/" + interval).path("kind").asText()).isEqualTo("service");
    }
    long[] millis = {deadInMillis("59s"), deadInMillis("60s")};
    assertThat(millis[1]).isBetween(millis[0] * 9 / 10, millis[0] * 11 / 10);
    assertThat(put("slow", "?interval=8d")).isEqualTo(400);

    put("timed", "?interval=7d&grace=1h");
    assertDeadAfterHours("timed", 7 * 24 + 1);
    try (Phial weekly =
        Phial.builder()
            .id("weekly")
            .nodes(List.of(node.info().tcp()))
            .interval(Duration.ofDays(7))
            .connect()) {
      untilLast(node, weekly.id(), "ALIVE");
      assertThat(deadInMillis("weekly")).isGreaterThan(Duration.ofDays(13).toMillis());
    }
  }

  private long deadInMillis(String id) throws Exception {
    return json(node, "/v1/clients/" + id).path("deadInMs").asLong();
  }

  @Test
  void shouldKeepTheScheduleWhenAFailedRunIsRepeatedByHand() throws Exception {
    String run = "run backup --nodes " + node.info().tcp();
    assertThat(phial(run + " --every 24h --grace 1h -- false")).isOne();
    assertThat(phial(run + " -- true")).isZero();
    assertThat(phial("beat --once --id backup --nodes " + node.info().tcp())).isZero();
    assertDeadAfterHours("backup", 25);

    assertThat(phial("forget backup --node=" + node.info().http())).isZero();
    untilLast(node, "backup", "LEFT");
  }

  @Test
  void shouldSayThatAServiceHasNoRuns() throws Exception {
    put("web", "?interval=1h");
    assertThat(put("web", "?run=start")).isEqualTo(409);
    CommandLineFixture cli = new CommandLineFixture();
    assertThat(cli.run("run", "web", "--nodes=" + node.info().tcp(), "--", "true")).isZero();
    assertThat(cli.errors()).containsPattern("NOT WATCHED.*this id is a service");
    assertThat(phial("beat --once --id web --nodes " + node.info().tcp())).isOne();

    assertThat(put("web", "?exit=3")).isEqualTo(200);
    assertThat(history("web")).endsWith("DEAD reported a failure: exit code 3");
  }

  @ParameterizedTest
  @EnumSource(Transport.class)
  void shouldTellAServiceThatItsIdIsAJob(Transport transport) throws Exception {
    put("a", "?interval=24h&exit=3");
    assertThat(put("a", "?quiet=24h")).isEqualTo(409);
    var session =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + "/v1/sessions?id=a"))
            .POST(HttpRequest.BodyPublishers.noBody());
    assertThat(
            HttpClient.newHttpClient()
                .send(session.build(), HttpResponse.BodyHandlers.discarding())
                .statusCode())
        .isEqualTo(409);
    List<String> refusals = new CopyOnWriteArrayList<>();
    Phial service =
        Phial.builder()
            .id("a")
            .nodes(List.of(transport == Transport.TCP ? node.info().tcp() : node.info().udp()))
            .transport(transport)
            .listener(
                new ConnectionStatusListener() {
                  @Override
                  public void onRefused(Endpoint by, String reason, Duration retryAfter) {
                    refusals.add(retryAfter + " " + reason);
                  }
                })
            .connect();
    try {
      until("the refusal", () -> !refusals.isEmpty());
    } finally {
      service.abandon();
    }
    assertThat(refusals.get(0)).startsWith("PT1M this id is a job, which takes only runs");
    assertThat(history("a")).containsExactly("DEAD run failed: exit code 3");
  }

  @Test
  void shouldTakeTheScheduleFromASingleBeat() throws Exception {
    assertThat(phial("beat --once --id t --interval 31d --grace 1h --nodes " + node.info().tcp()))
        .isZero();
    assertDeadAfterHours("t", 31 * 24 + 1);
    assertThat(phial("beat --once --id u --transport udp --nodes " + node.info().udp()))
        .isEqualTo(2);
  }

  @Test
  void shouldReportHowACommandEnded() throws Exception {
    String run = "run --nodes " + node.info().tcp();
    assertThat(phial(run + " good -- true")).isZero();
    untilLast(node, "good", "ALIVE");
    assertThat(phial(run + " bad --every 24h -- false")).isOne();
    untilLast(node, "bad", "DEAD");
    assertThat(phial(run + " absent -- /no/such/program")).isEqualTo(127);
    untilLast(node, "absent", "DEAD");
    assertThat(phial(run + " nightly --every 24h --grace 1h -- true")).isZero();
    assertDeadAfterHours("nightly", 25);
  }

  private List<String> history(String id) throws Exception {
    return json(node, "/v1/clients/" + id)
        .path("history")
        .valueStream()
        .map(past ->
            past.path("verdict").asText()
                + " "
                + past.path("reason").asText().replaceAll("after [0-9.ms]+", "after T"))
        .toList();
  }

  @Test
  void shouldReportEachRunOverHttpAndKeepItThroughARestart() throws Exception {
    assertThat(put("a", "?cron=0+3+*+*+1-5&tz=Europe/Berlin&exit=3")).isEqualTo(200);
    put("a", "?run=start");
    stop();
    start();
    until("a is DEAD", () -> json(node, "/v1/clients/a").path("verdict").asText().equals("DEAD"));
    put("a", "?exit=4");
    for (String end : List.of("?exit=0", "")) {
      put("a", "?run=start");
      put("a", end);
    }
    stop();
    start();
    until("a is ALIVE", () -> json(node, "/v1/clients/a").path("verdict").asText().equals("ALIVE"));
    assertThat(history("a"))
        .containsExactly(
            "DEAD run failed: exit code 3",
            "DEAD still failing: run failed after T: exit code 4",
            "ALIVE run succeeded after T",
            "ALIVE run succeeded after T");
    assertThat(json(node, "/v1/clients/a").path("reason").asText())
        .matches("next run at \\S+ 03:00 Europe/Berlin, with a grace of 1h");
    for (String bad :
        List.of(
            "exit=256",
            "run=start&exit=0",
            "cron=x",
            "cron=0+0+30+2+*",
            "tz=UTC",
            "cron=@daily&interval=1d",
            "exit=0&quiet=1s")) {
      assertThat(put("a", "?" + bad)).as(bad).isEqualTo(400);
    }
  }

  @Test
  void shouldKeepAFailingCommandDeadAndNoticeOneThatHangs() throws Exception {
    String run = "run --nodes " + node.info().tcp() + " --cron @weekly --tz Etc/GMT+5 ";
    assertThat(phial(run + "bad --machine m1 -- false")).isOne();
    assertThat(json(node, "/v1/clients/bad").path("machine").asText()).isEqualTo("m1");
    assertThat(phial(run + "bad -- /no/such")).isEqualTo(127);
    assertThat(history("bad"))
        .extracting(past -> past.replace(" after T", ""))
        .endsWith(
            "DEAD run failed: exit code 1",
            "DEAD still failing: run failed: cannot start /no/such: it is missing or not executable");
    phial("beat --once --id bad --interval 7d --fail full --nodes " + node.info().tcp());
    assertThat(history("bad")).last().asString().startsWith("DEAD still failing").endsWith("full");
    Path pipe = directory.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    var exitCode =
        CompletableFuture.supplyAsync(() -> phial(run + "slow --max-run 50ms -- cat " + pipe));
    untilLast(node, "slow", "DEAD");
    Files.writeString(pipe, "");
    assertThat(exitCode.get()).isZero();
    assertThat(history("slow")).endsWith("ALIVE run succeeded after T");
  }

  @Test
  void shouldRunTheCommandAndSayThatItIsNotWatched() {
    CommandLineFixture cli = new CommandLineFixture();
    assertThat(
            cli.run(
                "run",
                "y",
                "--cron",
                "0 0 30 2 *",
                "--nodes",
                node.info().tcp().toString(),
                "--",
                "true"))
        .isZero();
    assertThat(cli.errors()).contains("NOT WATCHED", "due on a date that exists");
  }

  @Test
  void shouldRunTheCommandAlthoughAnOptionIsInvalid() {
    for (String option : List.of("--every=soon", "--cron=@reboot", "--nodes=a:b")) {
      CommandLineFixture cli = new CommandLineFixture();
      assertThat(cli.run("run", "y", option, "--", "sh", "-c", "exit 9")).as(option).isEqualTo(9);
      assertThat(cli.errors()).contains("NOT WATCHED");
    }
  }

  @Test
  void shouldKeepTheProtocolAndCountMissedRunsThroughARestart() throws Exception {
    put("a", "?interval=1s&grace=1s&exit=3");
    stop();
    start();
    String reason = "run failed: exit code 3; runs missed since then: ";
    until("a missed run", () -> json(node, "/v1/clients/a").toString().contains(reason));
    assertThat(json(node, "/v1/clients/a").path("protocol").asText()).isEqualTo("http");
  }

  @Test
  void shouldTellAWatcherOfEachFailedRun() throws Exception {
    List<String> reasons = new CopyOnWriteArrayList<>();
    try (PhialWatcher watcher = PhialWatcher.connect("http://" + node.info().http())) {
      watcher.onChange("", change -> reasons.add(change.reason()));
      until("the stream", () -> put("probe", "?interval=1h&exit=1") > 0 && !reasons.isEmpty());
      put("a", "?interval=1h&exit=3&incarnation=1");
      put("a", "?interval=1h&exit=4&incarnation=2");
      until("the second failure", () -> reasons.contains("still failing: run failed: exit code 4"));
      assertThat(reasons).contains("run failed: exit code 3").doesNotContain("restarted");
    }
  }

  @Test
  void shouldCountAnMqttBeatWithALongBody() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.ports().mqtt())) {
      // CONNECT as "m", then the header of a PUBLISH with 49,152 more bytes.
      socket.getOutputStream().write(HexFormat.of().parseHex("100d00044d5154540402003c00016d"));
      assertThat(socket.getInputStream().readNBytes(4)).containsExactly(0x20, 2, 0, 0);
      socket.getOutputStream().write(HexFormat.of().parseHex("30808003000d"));
      String rest = "phial/beats/m" + "x".repeat(49_152 - 18) + "end";
      socket.getOutputStream().write(rest.getBytes(StandardCharsets.US_ASCII));
      until("its end", () -> json(node, "/v1/clients/m").path("payload").asText().endsWith("xend"));
    }
  }

  @Test
  void shouldLeaveALongLogOutOfLists() throws Exception {
    URI uri = URI.create("http://" + node.info().http() + "/v1/clients/a/beat?exit=1");
    var log = HttpRequest.BodyPublishers.ofString("x".repeat(1000));
    HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(uri).PUT(log).build(), HttpResponse.BodyHandlers.discarding());
    assertThat(json(node, "/v1/clients/a").path("payload").asText()).hasSize(1000);
    assertThat(json(node, "/v1/clients").toString()).contains("DEAD").doesNotContain("xxx");
  }

  @Test
  void shouldPassOnAnyArgumentWithoutALocale() throws Exception {
    String script =
        "exec \"$@\" run j --every 1d --nodes "
            + node.info().tcp()
            + " -- printf '[%s]' \"$(printf 'B\\303\\274ro')\" \"$(printf '\\3771')\" '' 'a\\n *\n'";
    var process =
        new ProcessBuilder(
            "/bin/sh",
            "-c",
            script,
            "sh",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            "io.phial.node.cli.Main");
    process.environment().clear();
    process.environment().put("PATH", "/usr/bin:/bin");
    byte[] printed =
        process
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start()
            .getInputStream()
            .readAllBytes();
    assertThat(printed)
        .asString(StandardCharsets.ISO_8859_1)
        .isEqualTo("[B\303\274ro][\3771][][a\\n *\n]");
    until("the success in the history", () -> history("j").toString().contains("run succeeded"));
  }

  @Test
  void shouldKeepTheLastRunThroughACrash(@TempDir Path atCrash) throws Exception {
    put("a", "?interval=24h&grace=1h&exit=0");
    long beatMillis = System.currentTimeMillis();
    Disks.crashCopy(node.database(), directory, atCrash);
    stop();
    directory = atCrash;
    start();
    assertDeadAfterHours("a", 25);
    long passedMillis = System.currentTimeMillis() - beatMillis;
    assertThat(json(node, "/v1/clients/a").path("silenceMs").asLong())
        .isGreaterThan(passedMillis / 2);
  }

  @Test
  void shouldReportToTheNextNodeWhenTheFirstHangsDuringTheRun() throws Exception {
    try (ServerSocket hanging = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String nodes = "127.0.0.1:" + hanging.getLocalPort() + "," + node.info().tcp();
      CompletableFuture<Integer> exitCode =
          CompletableFuture.supplyAsync(
              () -> phial("run j --every 24h --grace 1h --nodes " + nodes + " -- sleep 0.5"));
      hanging.setSoTimeout(60_000);
      try (Socket client = hanging.accept()) {
        assertThat(client.getInputStream().readNBytes(6))
            .asString(StandardCharsets.US_ASCII)
            .isEqualTo("RUN j ");
        assertThat(exitCode.get()).isZero();
      }
    }
    assertDeadAfterHours("j", 25);
  }
}
