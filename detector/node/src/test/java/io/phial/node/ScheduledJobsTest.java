package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.phial.node.cli.CommandLineFixture;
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
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ScheduledJobsTest {
  @TempDir Path directory;
  private PhialNode node;

  @BeforeEach
  void start() throws Exception {
    node = new PhialNode(config("n1", Map.of("node.data-dir", directory.toString())), "test");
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
  void shouldTakeTheScheduleFromHttp() throws Exception {
    put("a", "?interval=24h");
    assertDeadAfterHours("a", 36);
    put("a", "?interval=24h&grace=1h");
    put("a", "");
    assertDeadAfterHours("a", 25);

    put("m", "?interval=31d&grace=31d&profile=game");
    assertDeadAfterHours("m", 62 * 24);
    assertThat(put("a", "?interval=32d")).isEqualTo(400);
    assertThat(put("a", "?grace=soon")).isEqualTo(400);
  }

  @Test
  void shouldTakeTheScheduleFromASingleBeat() throws Exception {
    assertThat(phial("beat --once --id t --interval 31d --grace 1h --nodes " + node.info().tcp()))
        .isZero();
    assertDeadAfterHours("t", 31 * 24 + 1);
    assertThat(
            phial(
                "beat --once --id u --transport udp --interval 24h --grace 31d --nodes "
                    + node.info().udp()))
        .isZero();
    assertDeadAfterHours("u", 32 * 24);
  }

  @Test
  void shouldReportHowACommandEnded() throws Exception {
    String run = "run --nodes " + node.info().tcp();
    assertThat(phial(run + " good -- true")).isZero();
    untilLast(node, "good", "LEFT");
    assertThat(phial(run + " bad --every 24h -- false")).isOne();
    untilLast(node, "bad", "DEAD");
    assertThat(phial(run + " absent -- /no/such/program")).isEqualTo(127);
    untilLast(node, "absent", "DEAD");
    assertThat(phial(run + " nightly --every 24h --grace 1h -- true")).isZero();
    assertDeadAfterHours("nightly", 25);
  }

  @Test
  void shouldKeepTheLastBeatThroughACrash() throws Exception {
    Path file = directory.resolve("clients.journal");
    put("a", "?interval=24h&grace=1h");
    long beatMillis = System.currentTimeMillis();
    byte[] atCrash = Files.readAllBytes(file);
    stop();
    Files.write(file, atCrash);
    Files.delete(directory.resolve("clients.snapshot"));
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
        client.getOutputStream().write("ACK\n".getBytes(StandardCharsets.US_ASCII));
        assertThat(exitCode.get()).isZero();
      }
    }
    assertDeadAfterHours("j", 25);
  }
}
