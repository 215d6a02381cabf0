package io.phial.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.NodeConfig;
import io.phial.node.events.EventJournal.Stamped;
import io.phial.node.events.EventJournalTest;
import io.phial.node.events.EventJson;
import io.phial.node.events.EventOrigin;
import io.phial.node.events.VerdictEvent;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HttpEventsTest {
  private ApiFixture api;

  @BeforeEach
  void start() throws Exception {
    api = new ApiFixture();
  }

  @AfterEach
  void stop() throws Exception {
    api.close();
  }

  private HttpResponse<InputStream> open(String lastEventId) throws Exception {
    return open(lastEventId, "/v1/events");
  }

  private HttpResponse<InputStream> open(String lastEventId, String path) throws Exception {
    return open(api, lastEventId, path);
  }

  private static HttpResponse<InputStream> open(ApiFixture api, String lastEventId, String path)
      throws Exception {
    HttpRequest.Builder request = api.request(path);
    if (!lastEventId.isEmpty()) {
      request.header("last-event-id", lastEventId);
    }
    return api.client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
  }

  private static BufferedReader lines(HttpResponse<InputStream> response) {
    return new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8));
  }

  private static String next(BufferedReader lines, String prefix) throws IOException {
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (line.startsWith(prefix)) {
        return line;
      }
    }
    throw new IOException("the stream ended before " + prefix);
  }

  private static void until(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  @Test
  void shouldReplayOnlyTheTailAndReportWhatAReturningReaderSkips() throws Exception {
    for (int i = 1; i <= 9; i++) {
      api.append(EventJournalTest.event(i));
    }
    String fifth;
    try (BufferedReader lines = lines(open("", "/v1/events?tail=5"))) {
      fifth = next(lines, "id: ").substring(4);
      assertThat(next(lines, "data: ")).contains("\"at\":5,");
    }
    try (BufferedReader lines = lines(open(fifth, "/v1/events?tail=1"))) {
      assertThat(next(lines, "data: ")).contains("\"missed\":3");
      assertThat(next(lines, "data: ")).contains("\"at\":9,");
    }
    assertThat(api.get("/v1/events?tail=-1").statusCode()).isEqualTo(400);
  }

  @Test
  void shouldStartShortlyBeforeAMoment() throws Exception {
    for (int i = 1; i <= 9; i++) {
      api.append(EventJournalTest.event(i));
    }
    long at = EventJournalTest.event(6).atEpochMillis();
    try (BufferedReader lines = lines(open("", "/v1/events?tail=2&since=" + at))) {
      assertThat(next(lines, "data: ")).contains("\"at\":4,");
    }
  }

  @Test
  void shouldStreamVerdictsAndKeepAlive() throws Exception {
    api.append(EventJournalTest.event(1));
    HttpResponse<InputStream> response = open("");
    assertThat(response.headers().firstValue("content-type")).hasValue("text/event-stream");
    try (BufferedReader lines = lines(response)) {
      assertThat(lines.readLine()).isEqualTo("retry: 2000");
      next(lines, ": keep-alive");
      api.append(EventJournalTest.event(2));

      assertThat(next(lines, "event: ")).isEqualTo("event: verdict");
      assertThat(lines.readLine()).matches("id: 0-[0-9a-z]+-[0-9a-z]+");
      assertThat(lines.readLine())
          .isEqualTo("data: " + EventJson.encode(EventJournalTest.event(2)));
      assertThat(lines.readLine()).isEmpty();
    }
  }

  @Test
  void shouldResumeAfterTheLastEventSeen() throws Exception {
    String lastId;
    try (BufferedReader lines = lines(open(""))) {
      api.append(EventJournalTest.event(1));
      next(lines, "event: verdict");
      lastId = next(lines, "id: ").substring(4);
    }
    api.append(EventJournalTest.event(2));
    try (BufferedReader lines = lines(open(lastId))) {
      assertThat(next(lines, "data: "))
          .isEqualTo("data: " + EventJson.encode(EventJournalTest.event(2)));
    }
  }

  /** A browser never retries a rejected request. */
  @Test
  void shouldHoldStreamsOpenUntilTheHistoryIsRead() throws Exception {
    try (ApiFixture starting = new ApiFixture(ApiFixture.SETTINGS, false)) {
      HttpResponse<InputStream> resumed = open(starting, "0", "/v1/events");
      HttpResponse<InputStream> fresh = open(starting, "", "/v1/events");
      assertThat(resumed.statusCode()).isEqualTo(200);
      try (BufferedReader resumedLines = lines(resumed);
          BufferedReader freshLines = lines(fresh)) {
        assertThat(resumedLines.readLine()).isEqualTo(": the history is still being read");
        assertThat(freshLines.readLine()).isEqualTo(": the history is still being read");
        starting.journal.load(
            List.of(
                new Stamped(EventJournalTest.event(1), -2),
                new Stamped(EventJournalTest.event(2), -1)),
            0);
        next(freshLines, "retry: ");
        starting.append(EventJournalTest.event(3));
        assertThat(next(resumedLines, "data: ")).contains("\"at\":1,");
        assertThat(next(resumedLines, "data: ")).contains("\"at\":2,");
        assertThat(next(freshLines, "data: ")).as("nothing old").contains("\"at\":3,");
      }
    }
  }

  @Test
  void shouldTellAReaderWithAStrangeIdThatNobodyKnowsWhatItMissed() throws Exception {
    api.append(EventJournalTest.event(1));
    for (String strange : new String[] {"x", "x-1", "1-00000000", "99-12345678", "-"}) {
      try (BufferedReader lines = lines(open(strange))) {
        assertThat(next(lines, "event: ")).isEqualTo("event: missed");
        assertThat(lines.readLine()).isEqualTo("data: {\"missed\":null}");
        assertThat(next(lines, "data: ")).contains("\"at\":1,");
      }
    }
  }

  @Test
  void shouldResumeByParameterAndPreferTheHeader() throws Exception {
    for (int i = 1; i <= 3; i++) {
      api.append(EventJournalTest.event(i));
    }
    try (BufferedReader lines = lines(open("", "/v1/events?after=0"))) {
      assertThat(next(lines, "data: ")).contains("\"at\":1,");
    }
    String second = api.journal.read(0, 3).items().get(1).id();
    try (BufferedReader lines = lines(open("", "/v1/events?after=" + second))) {
      assertThat(next(lines, "data: ")).contains("\"at\":3,");
    }
    try (BufferedReader lines = lines(open("0", "/v1/events?after=" + second))) {
      assertThat(next(lines, "data: ")).contains("\"at\":1,");
    }
    assertThat(api.get("/v1/events?after=x").statusCode()).isEqualTo(400);
  }

  @Test
  void shouldTellAReturningReaderWhatItMissed() throws Exception {
    String lastId;
    try (BufferedReader lines = lines(open(""))) {
      api.append(EventJournalTest.event(1));
      next(lines, "event: verdict");
      lastId = next(lines, "id: ").substring(4);
    }
    until(() -> api.gauge("phial.http.event.readers") == 0);
    int capacity = ApiFixture.EVENTS;
    for (int i = 0; i < capacity + 5; i++) {
      api.append(EventJournalTest.event(100 + i));
    }
    try (BufferedReader lines = lines(open(lastId))) {
      assertThat(next(lines, "event: ")).isEqualTo("event: missed");
      assertThat(lines.readLine()).isEqualTo("data: {\"missed\":5}");
      assertThat(next(lines, "data: ")).contains("\"at\":105,");
    }
    assertThat(api.counter("phial.http.events.missed")).isEqualTo(5);
  }

  @Test
  void shouldNotBufferForASlowReaderNorSlowOthers() throws Exception {
    try (Socket slow = new Socket()) {
      slow.setReceiveBufferSize(4096);
      slow.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), api.port));
      slow.getOutputStream()
          .write(
              "GET /v1/events HTTP/1.1\r\nhost: localhost\r\n\r\n"
                  .getBytes(StandardCharsets.US_ASCII));
      until(() -> api.gauge("phial.http.event.readers") == 1);
      try (BufferedReader quick = lines(open(""))) {
        next(quick, "retry");
        // Overflow the sockets, write queue and ring, in steps that the fast reader can keep up
        // with.
        for (int i = 0; i < 200_000; i++) {
          api.append(EventJournalTest.event(i));
          if (i % 100 == 99) {
            String last = "\"at\":" + i + ",";
            while (!next(quick, "data: ").contains(last)) {
              // Keep reading.
            }
          }
        }
      }
      BufferedReader lines =
          new BufferedReader(new InputStreamReader(slow.getInputStream(), StandardCharsets.UTF_8));
      next(lines, "event: missed");
      assertThat(next(lines, "data: ")).matches("data: \\{\"missed\":[1-9][0-9]*}");
      // The newest events follow the gap, in order.
      while (!next(lines, "data: ").contains("\"at\":199999,")) {
        // Keep reading.
      }
    }
    until(() -> api.gauge("phial.http.event.readers") == 0);
  }

  @Test
  void shouldRefuseOneReaderTooManyAndForgetClosedOnes() throws Exception {
    HttpResponse<InputStream> first = open("");
    HttpResponse<InputStream> second = open("");
    HttpResponse<String> third = api.get("/v1/events");

    assertThat(third.statusCode()).isEqualTo(200);
    assertThat(third.headers().firstValue("content-type")).contains("text/event-stream");
    assertThat(third.body())
        .isEqualTo(": refused: too many event readers (limit 2)\nretry: 5000\n\n");
    first.body().close();
    second.body().close();
    until(() -> api.gauge("phial.http.event.readers") == 0);
    try (InputStream again = open("").body()) {
      assertThat(again.read()).isPositive();
    }
  }

  @Test
  void shouldEndStreamsWhenTheNodeStops() throws Exception {
    try (BufferedReader lines = lines(open(""))) {
      api.append(EventJournalTest.event(1));
      next(lines, "data: ");
      api.stop();
      String line;
      do {
        line = lines.readLine();
      } while (line != null);
    } catch (IOException e) {
      // A reset also counts as closed.
    }
    assertThat(api.gauge("phial.http.event.readers")).isZero();
  }

  @Test
  void shouldCloseTheIdleConnectionForOneMore() throws Exception {
    NodeConfig.Http few =
        new NodeConfig.Http(
            0,
            -1,
            1,
            Duration.ofSeconds(30),
            Duration.ofSeconds(1),
            2,
            Duration.ofSeconds(5),
            List.of());
    try (ApiFixture small = new ApiFixture(few)) {
      try (Socket idle = new Socket(InetAddress.getLoopbackAddress(), small.port)) {
        until(() -> small.gauge("phial.http.connections") == 1);
        idle.setSoTimeout(20_000);
        assertThat(small.get("/livez").statusCode()).isEqualTo(200);
        assertThat(idle.getInputStream().read()).isEqualTo(-1);
        assertThat(small.counter("phial.http.connections.refused")).isEqualTo(1);
      }
    }
  }

  @Test
  void shouldRefuseParametersOfEvents() throws Exception {
    assertThat(api.get("/v1/events?local=true").statusCode()).isEqualTo(400);
    assertThat(api.get("/v1/events?local=true").body()).contains("local");
  }

  @Test
  void shouldLetAReaderResumeBeforeItsFirstEvent() throws Exception {
    api.append(EventJournalTest.event(1));
    String lastId;
    try (BufferedReader lines = lines(open(""))) {
      assertThat(next(lines, ": now")).matches(": now [0-9]+");
      lastId = next(lines, "id: ").substring(4);
    }
    api.append(EventJournalTest.event(2));
    try (BufferedReader lines = lines(open(lastId))) {
      assertThat(next(lines, "data: ")).contains("\"at\":2,");
    }
  }

  @Test
  void shouldRenewTheIdOnceTheNodeHasAllEvents() throws Exception {
    api.append(EventJournalTest.event(1));
    try (BufferedReader lines = lines(open("", "/v1/events?tail=1"))) {
      assertThat(next(lines, "id: ")).startsWith("id: 0-");
      api.journal.onComplete(1);
      assertThat(next(lines, "id: ")).startsWith("id: 1-");
    }
  }

  private void append(long at, VerdictEvent.Kind kind, String id) {
    api.append(
        new VerdictEvent(at, kind, id, "ALIVE", "DEAD", "because", 1, 0)
            .withOrigin(new EventOrigin("n1", 1, at + 1, 1, false)));
  }

  @Test
  void shouldSendOnlyNodesAndTheSelectedClients() throws Exception {
    List<String> ids = List.of("shop/web/0", "shop/web/1", "shop/webhooks", "a,b/1", "bank/1");
    for (int i = 0; i < ids.size(); i++) {
      append(i, VerdictEvent.Kind.CLIENT, ids.get(i));
    }
    try (var lines = lines(open("", "/v1/events?prefix=shop/web&prefix=a,b&tail=2"))) {
      assertThat(next(lines, "data: ")).contains("shop/web/1");
      assertThat(next(lines, "data: ")).contains("a,b/1");
      append(8, VerdictEvent.Kind.CLIENT, "bank/2");
      append(9, VerdictEvent.Kind.NODE, "n3");
      assertThat(next(lines, "data: ")).contains("n3");
    }
    assertThat(api.get("/v1/events?prefix=a&prefix=b%0Ac").body()).contains("prefix must be 1 to");
    assertThat(api.get("/v1/events?tail=1" + "&prefix=a".repeat(17)).body()).contains("16 times");
    assertThat(api.get("/v1/events?tail=1&tail=2").body()).contains("given once");
  }

  @Test
  void shouldResumeWithoutAGapAfterAFloodOfOtherClients() throws Exception {
    api.close();
    Duration never = Duration.ofMinutes(5);
    api = new ApiFixture(new NodeConfig.Http(0, -1, 64, never, never, 2, never, List.of()));
    String lastId;
    long at = 0;
    try (BufferedReader lines = lines(open("", "/v1/events?prefix=shop/"))) {
      lastId = next(lines, "id: ").substring(4);
      while (at < 2L * api.journal.capacity()) {
        for (int i = 0; i <= api.journal.capacity() / 4; i++) {
          append(at++, VerdictEvent.Kind.CLIENT, "bank/1");
        }
        lastId = next(lines, "id: ").substring(4);
      }
    }
    append(at, VerdictEvent.Kind.CLIENT, "shop/1");
    try (BufferedReader lines = lines(open(lastId, "/v1/events?prefix=shop/"))) {
      assertThat(next(lines, "data: ")).contains("shop/1");
    }
  }
}
