package io.phial.chaos.check.real;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.phial.chaos.check.History;
import io.phial.chaos.check.Notice;
import io.phial.chaos.check.Notice.News;
import io.phial.chaos.check.Notice.Reader;
import io.phial.chaos.check.Story;
import io.phial.core.alert.Alert.Kind;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An Alertmanager and a chat on the clients' side of the network. They read what nodes send. */
final class Receivers implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final Map<String, Kind> KINDS =
      Map.of(
          "PhialClientDead",
          Kind.CLIENT,
          "PhialGroupBelowMinimum",
          Kind.GROUP,
          "PhialManyClientsDead",
          Kind.MANY,
          "PhialMachineDark",
          Kind.MACHINE,
          "PhialProblem",
          Kind.PHIAL,
          "PhialCannotTell",
          Kind.BLIND);

  private static final Pattern LINE =
      Pattern.compile(
          "(ALERT|WARNING|STILL OPEN|OPENED AND|RESOLVED|CLOSED)[^:]*: (.*?)(?:: (.*))?");

  private static final Pattern FOLD = Pattern.compile("([0-9]+) clients? ha(?:s|ve) failed");

  private final History history;
  private final HttpServer server;
  private volatile LongSupplier clock = () -> 0;

  /** Starts to listen. */
  Receivers(String host, History history) throws IOException {
    this.history = history;
    history.listen(Reader.PAGER, Reader.CHAT);
    server = HttpServer.create(new InetSocketAddress(host, 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  /** Sets the clock of the run. */
  void time(LongSupplier nowMillis) {
    clock = nowMillis;
  }

  /** Returns what the nodes need to send here, and writes the file that it names. */
  List<String> nodeSettings(Path directory) throws IOException {
    InetSocketAddress own = server.getAddress();
    String url = "http://" + own.getHostString() + ":" + own.getPort();
    List<String> lines =
        List.of("pager " + url + "/api/v2/alerts", "chat " + url + "/chat format=text");
    return List.of(
        "alerts.receivers-file=" + Files.write(directory.resolve("receivers.txt"), lines),
        "alerts.close-after=" + Notice.CLOSE_AFTER_MILLIS + "ms");
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      long atMillis = clock.getAsLong();
      if (exchange.getRequestURI().getPath().equals("/chat")) {
        body.lines().forEach(line -> readChat(line, atMillis));
      } else {
        JSON.readTree(body).forEach(alert -> history.add(paged(alert, atMillis)));
      }
      exchange.sendResponseHeaders(200, -1);
    } catch (IOException | RuntimeException e) {
      history.couldNotCheck("a receiver could not read a message: " + e);
    }
  }

  private static Notice paged(JsonNode alert, long atMillis) {
    JsonNode labels = alert.path("labels");
    JsonNode notes = alert.path("annotations");
    boolean fires = Instant.parse(alert.path("endsAt").asText()).isAfter(Instant.now());
    String reason = notes.path("reason").asText();
    return new Notice(
        Reader.PAGER,
        atMillis,
        !notes.has("closed") ? News.OPEN : fires ? News.MISSED : News.RESOLVED,
        labels.path("key").asText(),
        KINDS.get(labels.path("alertname").asText()),
        labels.path("id").asText(),
        count(reason),
        Arrays.stream(notes.path("examples").asText().split(", "))
            .filter(id -> !id.isEmpty())
            .toList(),
        reason);
  }

  /** Reads a line as a person does. All problems of one node have the same title. */
  private void readChat(String line, long atMillis) {
    Matcher parts = LINE.matcher(line);
    if (line.startsWith("… and ")) {
      history.couldNotCheck("the chat's message at " + History.seconds(atMillis) + " was cut");
    }
    if (!parts.matches()) {
      return;
    }
    News news =
        switch (parts.group(1)) {
          case "RESOLVED", "CLOSED" -> News.RESOLVED;
          case "OPENED AND" -> News.MISSED;
          default -> News.OPEN;
        };
    String title = parts.group(2);
    String reason = parts.group(3) == null ? "" : parts.group(3);
    Kind kind = kindOf(title);
    String subject = title.replaceFirst("^(clients$|Phial ?)", "");
    String key = kind == Kind.PHIAL ? "" : title;
    history.add(
        new Notice(
            Reader.CHAT, atMillis, news, key, kind, subject, count(reason), List.of(), reason));
  }

  private Kind kindOf(String title) {
    if (title.startsWith("Phial")) {
      return Kind.PHIAL;
    } else if (title.endsWith("/") && history.groups().contains(Story.groupOf(title))) {
      return Kind.GROUP;
    }
    return title.matches("clients|.*[-/]") ? Kind.MANY : Kind.CLIENT;
  }

  private static int count(String reason) {
    Matcher fold = FOLD.matcher(reason);
    return fold.lookingAt() ? Integer.parseInt(fold.group(1)) : 0;
  }

  /** Reads the answer of {@code /v1/alerts}. */
  static List<Notice> listed(JsonNode answer, long atMillis) {
    return answer
        .path("alerts")
        .valueStream()
        .map(
            alert ->
                new Notice(
                    Reader.LIST,
                    atMillis,
                    News.OPEN,
                    alert.path("key").asText(),
                    Kind.valueOf(alert.path("kind").asText()),
                    alert.path("subject").asText(),
                    alert.path("count").asInt(),
                    alert.path("examples").valueStream().map(JsonNode::asText).toList(),
                    alert.path("reason").asText()))
        .toList();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
