package io.phial.controller;

import static io.phial.client.access.NodeApi.encoded;

import io.phial.client.access.TlsContexts;
import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.common.SavedText;
import io.phial.core.health.Health;
import io.phial.protocol.ClientIds;
import io.phial.protocol.PodIds;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Calls the nodes over HTTP. Thread-safe. */
final class HttpPhialApi implements PhialApi {
  /** The interval that the controller declares for its own beats. */
  static final long INTERVAL_NANOS = 10 * Nanos.SECOND;

  private static final Duration TIMEOUT = Duration.ofSeconds(8);
  private static final int PAGE = 1_000;

  /** A namespace that fills a whole page gets no second one, so it hides no other. */
  private static final int PAGES_MAX = 50;

  private static final Set<String> UNRELIABLE =
      Stream.of(Health.values())
          .filter(health -> health.isFailing() && health.isLive())
          .map(Health::name)
          .collect(Collectors.toUnmodifiableSet());

  private final String url;
  private final String tokenFile;
  private final HttpClient http;

  /** Creates the client. The names of the files may be empty. */
  HttpPhialApi(String url, String tokenFile, String caFile) throws IOException {
    this.url = url;
    this.tokenFile = tokenFile;
    // With HTTP/1.1, a timeout closes the connection, so the next call may reach another node.
    var builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(2));
    if (!caFile.isEmpty()) {
      builder.sslContext(
          TlsContexts.trusting(SavedText.decode(Files.readAllBytes(Path.of(caFile)))));
    }
    this.http = builder.build();
  }

  /**
   * Says that the controller is alive, or why it cannot work. It never says goodbye, and the grace
   * lets another pod take its place.
   */
  void beat(String machine, String failure) throws IOException {
    // If its machine is lost, a successor must be at work in this time to name that as the cause.
    Map<String, String> options =
        new TreeMap<>(
            Map.of(
                "interval",
                DurationText.exact(INTERVAL_NANOS),
                "grace",
                "80s",
                "machine",
                machine,
                "failure",
                failure));
    options.values().removeIf(String::isEmpty);
    send(failure.isEmpty() ? "PUT" : "DELETE", "clients/" + Reconciler.ID + "/beat", options, "");
  }

  @Override
  public Listing expectations() throws IOException {
    JsonView answer = JsonView.parse(send("GET", "expectations", Map.of(), ""));
    Map<String, Map<String, String>> all = new HashMap<>();
    for (JsonView row : answer.list("/expectations")) {
      Map<String, String> options = row.map("/management");
      options.putAll(row.map("/schedule"));
      options.put("min", row.number("/min", 0) == 0 ? "" : row.text("/min"));
      options.put("description", row.text("/description"));
      options.put("runbook", row.text("/runbook"));
      options.put("severity", row.text("/severity"));
      options.values().removeIf(String::isEmpty);
      all.put(row.text("/id"), options);
    }
    return new Listing(all, answer.is("/partial"));
  }

  @Override
  public List<DeadPod> deadPods() throws IOException {
    List<DeadPod> pods = new ArrayList<>();
    Map<String, String> query =
        new TreeMap<>(Map.of("verdict", "DEAD", "limit", Integer.toString(PAGE)));
    for (int page = 0; page < PAGES_MAX; page++) {
      List<JsonView> rows = JsonView.parse(send("GET", "clients", query, "")).list("/clients");
      rows.stream()
          .filter(row -> !row.text("/machine").isEmpty())
          .forEach(row ->
              pods.add(
                  new DeadPod(
                      row.text("/id"),
                      !row.text("/evidence").equals("REPORTED"),
                      row.text("/reason").contains(PodIds.NOT_WATCHED),
                      row.text("/reason"))));
      if (rows.size() < PAGE) {
        break;
      }
      String last = rows.get(PAGE - 1).text("/id");
      String namespace = ClientIds.tenant(last);
      boolean isFlood = rows.get(0).text("/id").startsWith(namespace + "/");
      // That digit follows the slash.
      query.put("after", isFlood ? namespace + "0" : last);
    }
    return pods;
  }

  /** Returns the latest entries of the history about ejections, newest first. */
  List<JsonView> ejections(long fromMillis) throws IOException {
    var query = Map.of("kind", "ejection", "from", "" + fromMillis, "limit", "" + PAGE);
    return JsonView.parse(send("GET", "history", query, "")).list("/entries");
  }

  @Override
  public Set<String> unreliablePods(String group) throws IOException {
    Set<String> ids = new HashSet<>();
    Map<String, String> query =
        new TreeMap<>(Map.of("prefix", group + "/", "limit", Integer.toString(PAGE)));
    for (int page = 0; page < PAGES_MAX; page++) {
      List<JsonView> rows = JsonView.parse(send("GET", "clients", query, "")).list("/clients");
      rows.stream()
          .filter(row -> UNRELIABLE.contains(row.text("/health")))
          .forEach(row -> ids.add(row.text("/id")));
      if (rows.size() < PAGE) {
        break;
      }
      query.put("after", rows.getLast().text("/id"));
    }
    return ids;
  }

  @Override
  public void expect(String id, Map<String, String> options) throws IOException {
    send("PUT", "expectations/" + encoded(id), options, "");
  }

  @Override
  public void forget(String id) throws IOException {
    send("DELETE", "expectations/" + encoded(id), Map.of(), "");
  }

  @Override
  public void report(String id, JobRules.Event event) throws IOException {
    String path = "clients/" + encoded(id) + "/beat";
    if (event.step() == JobRules.Step.START) {
      // Without a body, the log of the run before would stay.
      send("PUT", path, Map.of("run", "start"), "\n");
    } else if (event.failure().isEmpty()) {
      send("PUT", path, Map.of("exit", "0"), "\n");
    } else if (event.exitCode() > 0 && event.exitCode() <= 255) {
      String log = event.log().isBlank() ? event.failure() : event.log();
      send("PUT", path, Map.of("exit", Integer.toString(event.exitCode())), log);
    } else {
      send("DELETE", path, Map.of("failure", Reconciler.line(event.failure())), "");
    }
  }

  private String send(String method, String path, Map<String, String> options, String body)
      throws IOException {
    String query =
        options.entrySet().stream()
            .map(one -> one.getKey() + "=" + encoded(one.getValue()))
            .collect(Collectors.joining("&"));
    var request =
        HttpRequest.newBuilder(
                URI.create(url + "/v1/" + path + (query.isEmpty() ? "" : "?" + query)))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!tokenFile.isEmpty()) {
      request.header(
          "Authorization",
          "Bearer " + SavedText.decode(Files.readAllBytes(Path.of(tokenFile))).strip());
    }
    var pending = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    try {
      HttpResponse<String> answer = pending.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      int status = answer.statusCode();
      if (status == 400 || status == 409) {
        throw new RefusedException(JsonView.parse(answer.body()).text("/detail"));
      } else if (status == 414) {
        throw new RefusedException("its name, description and runbook are too long together");
      } else if (status != 200) {
        throw new IOException(
            method + " " + path + " got status " + status + ": " + Reconciler.line(answer.body()));
      }
      return answer.body();
    } catch (ExecutionException | TimeoutException e) {
      throw new UnreachableException(
          url + " does not answer: " + (e.getCause() == null ? e : e.getCause()), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } finally {
      pending.cancel(true);
    }
  }
}
