package io.phial.demo;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A client for one node's HTTP API. Results are empty on timeout. Thread-safe. */
public final class NodeApi {
  private static final int CONNECT_MILLIS = 2_000;
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);
  private static final int PAGE = 500;
  private static final int PAGES_MAX = 1_000;

  private final String base;
  private final String token;

  NodeApi(String base, String token) {
    this.token = token;
    this.base = base;
  }

  /** True if {@code /readyz} returns 200. */
  public boolean isReady() throws InterruptedException {
    return get("/readyz").isPresent();
  }

  /** The nodes as this one sees them. */
  public Optional<NodesView> nodes() throws InterruptedException {
    return json("/v1/nodes").map(NodeApi::readNodes);
  }

  /** All clients by id; empty when there is no answer or only a partial one. */
  public Optional<Map<String, ClientJson>> clients() throws InterruptedException {
    Map<String, ClientJson> all = new LinkedHashMap<>();
    String after = "";
    for (int page = 0; page < PAGES_MAX; page++) {
      Optional<JsonNode> answer = list("limit=" + PAGE + "&after=" + after);
      if (answer.isEmpty()) {
        return Optional.empty();
      }
      JsonNode rows = answer.get().path("clients");
      rows.forEach(row -> all.put(row.path("id").asText(), readClient(row)));
      if (rows.size() < PAGE) {
        return Optional.of(all);
      }
      String last = rows.get(rows.size() - 1).path("id").asText();
      after = URLEncoder.encode(last, StandardCharsets.UTF_8);
    }
    return Optional.empty();
  }

  /**
   * How many clients the whole cluster holds with this verdict; empty when the answer is partial.
   */
  public OptionalLong count(String verdict) throws InterruptedException {
    return list("limit=0&verdict=" + verdict).stream()
        .mapToLong(answer -> answer.path("total").asLong())
        .findAny();
  }

  /** Queries the list of clients. Empty when there is no answer or only a partial one. */
  private Optional<JsonNode> list(String query) throws InterruptedException {
    return json("/v1/clients?" + query).filter(answer -> !answer.path("partial").asBoolean(true));
  }

  /** The owner of each slot; empty when there is no view or no answer. */
  public List<String> owners() throws InterruptedException {
    JsonNode view = json("/v1/view").orElseGet(Json.MAPPER::missingNode);
    return view.path("owners")
        .valueStream()
        .map(owner -> view.path("nodes").path(owner.asInt()).asText())
        .toList();
  }

  /** One client; empty when unknown here. */
  public Optional<ClientJson> client(String id) throws InterruptedException {
    String path = URLEncoder.encode(id, StandardCharsets.UTF_8);
    return json("/v1/clients/" + path).map(NodeApi::readClient);
  }

  /** Returns the metrics in Prometheus's text format. */
  public String metrics() throws IOException, InterruptedException {
    byte[] text = get("/metrics").orElseThrow(() -> new IOException(base + "/metrics failed"));
    return new String(text, StandardCharsets.UTF_8);
  }

  /** The reasons of the open alerts, by subject. */
  Map<String, String> alerts() throws InterruptedException {
    Map<String, String> reasons = new LinkedHashMap<>();
    for (JsonNode alert : json("/v1/alerts").orElseGet(Json.MAPPER::missingNode).path("alerts")) {
      reasons.put(alert.path("subject").asText(), alert.path("reason").asText());
    }
    return reasons;
  }

  /** Gives a group a minimum. True if the node accepted it. */
  boolean expect(String group, int min) throws InterruptedException {
    return send("/v1/expectations/" + group + "?min=" + min, "").isPresent();
  }

  /** Reports the end of a backup's run, as a script would. True if the node accepted it. */
  boolean reportRun(String job, Duration every, boolean failed) throws InterruptedException {
    String query = "?interval=" + every.toSeconds() + "s&exit=" + (failed ? 1 : 0);
    String log = failed ? "No space left on device" : "saved 42 GB";
    return send("/v1/clients/" + job + "/beat" + query, log).isPresent();
  }

  private static NodesView readNodes(JsonNode json) {
    List<NodesView.Node> rows = json.path("nodes").valueStream().map(NodeApi::readNode).toList();
    return new NodesView(json.path("usable").asBoolean(), rows);
  }

  private static NodesView.Node readNode(JsonNode row) {
    long incarnation = row.path("incarnation").asLong();
    return new NodesView.Node(row.path("id").asText(), row.path("state").asText(), incarnation);
  }

  private static ClientJson readClient(JsonNode row) {
    return new ClientJson(
        row.path("id").asText(),
        row.path("verdict").asText(),
        row.path("home").asText(""),
        row.path("beats").asLong());
  }

  private Optional<JsonNode> json(String path) throws InterruptedException {
    Optional<byte[]> answer = get(path);
    try {
      return answer.isEmpty() ? Optional.empty() : Optional.of(Json.MAPPER.readTree(answer.get()));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private Optional<byte[]> get(String path) throws InterruptedException {
    return send(path, null);
  }

  /**
   * A PUT of the content, or else a GET. The newer HttpClient would set up TLS while nodes start.
   */
  private Optional<byte[]> send(String path, @Nullable String content) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    try {
      var request = (HttpURLConnection) URI.create(base + path).toURL().openConnection();
      request.setConnectTimeout(CONNECT_MILLIS);
      request.setReadTimeout((int) ANSWER_LIMIT.toMillis());
      request.setRequestProperty("accept", "application/json, text/plain");
      if (!token.isEmpty()) {
        request.setRequestProperty("authorization", "Bearer " + token);
      }
      if (content != null) {
        request.setRequestMethod("PUT");
        request.setDoOutput(true);
        request.getOutputStream().write(content.getBytes(StandardCharsets.UTF_8));
      }
      boolean isOk = request.getResponseCode() / 100 == 2;
      try (InputStream body = isOk ? request.getInputStream() : request.getErrorStream()) {
        return isOk ? Optional.of(body.readAllBytes()) : Optional.empty();
      }
    } catch (IOException e) {
      // Refused, reset or timed out. The caller decides whether to retry.
      return Optional.empty();
    }
  }
}
