package io.phial.chaos.checker.real;

import com.fasterxml.jackson.databind.JsonNode;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.OperatorApi;
import io.phial.core.replication.ReplicationLane;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.harness.Member;
import io.phial.node.config.Durations;
import io.phial.node.config.Expectation;
import io.phial.node.database.Database;
import io.phial.node.database.SqliteDisk;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Sends the operator's calls to real nodes, and reads their durable state. */
record HttpOperatorApi(NodeProcesses nodes, Backend backend) implements OperatorApi {
  @Override
  public void call(int node, Call call, Consumer<Answer> onAnswer) {
    String id = URLEncoder.encode(call.id(), StandardCharsets.UTF_8);
    String job = "/v1/expectations/" + id;
    String path =
        switch (call.verb()) {
          case DECLARE -> job + "?interval=" + call.value() + "d";
          case NEW_URL -> job + "?new-url=true&interval=" + call.value() + "d";
          case FORGET -> job;
          case PING -> Expectation.PING_PATH + call.secret() + "/" + call.value();
          case MUTE -> "/v1/mutes/" + id + "?for=" + MUTE_DAYS + "d&reason=" + call.value();
          case UNMUTE -> "/v1/mutes/" + id;
        };
    String method =
        switch (call.verb()) {
          case FORGET, UNMUTE -> "DELETE";
          case PING -> "POST";
          default -> "PUT";
        };
    var _ =
        nodes
            .send(nodes.all().get(node), method, path)
            .handle((response, failure) -> failure == null ? read(call, response) : of(failure))
            .thenAccept(answer -> backend.later(0, () -> onAnswer.accept(answer)));
  }

  private static Answer of(Throwable failure) {
    boolean isRefused = failure.getCause() instanceof ConnectException;
    return new Answer(isRefused ? Status.NOT_SENT : Status.UNANSWERED);
  }

  private static Answer read(Call call, HttpResponse<String> response) {
    if (response.statusCode() / 100 != 2) {
      return new Answer(response.statusCode() == 404 ? Status.NOT_FOUND : Status.FAILED);
    }
    JsonObject body = call.verb() == Verb.PING ? JsonObject.of() : new JsonObject(response.body());
    return new Answer(
        body.getBoolean("ended", true) ? Status.DONE : Status.NOT_FOUND,
        body.getString("pingPath", "").replace(Expectation.PING_PATH, ""));
  }

  /** Returns what a node has now. Blocks. */
  DurableState kept(int node, Set<String> secrets, Vertx vertx)
      throws IOException, InterruptedException {
    Member member = nodes.all().get(node);
    Map<String, Integer> jobs = new HashMap<>();
    for (JsonNode row : nodes.ask(member, "/v1/expectations").path("expectations")) {
      if (row.hasNonNull("schedule")) {
        String interval = row.path("schedule").path("interval").asText();
        jobs.put(row.path("id").asText(), (int) Durations.parse(interval).toDays());
      }
    }
    Map<String, Integer> mutes = new HashMap<>();
    for (JsonNode row : nodes.ask(member, "/v1/mutes").path("mutes")) {
      mutes.put(row.path("id").asText(), row.path("reason").asInt());
    }
    Set<String> working = new HashSet<>();
    for (String secret : secrets) {
      // A URL that works refuses this suffix, so the question is no run.
      int status = nodes.status(member, Expectation.PING_PATH + secret + "/probe");
      if (status == 400) {
        working.add(secret);
      } else if (status != 404) {
        throw new IOException("it answered a ping URL with " + status);
      }
    }
    List<Row> history = history(nodes.copyDisk(member), vertx);
    return new DurableState(node, jobs, mutes, working, DurableState.runsOf(history.stream()));
  }

  /** Reads the copy of a data directory as a node does. */
  private static List<Row> history(Path copy, Vertx vertx) {
    Database database = new Database(vertx, copy.toString(), new SimpleMeterRegistry());
    try {
      database.open().await();
      SqliteDisk disk = new SqliteDisk(database, "checker");
      List<Row> rows = new ArrayList<>();
      for (SequenceRange range : disk.load().await().held()) {
        for (long first = range.first();
            first <= range.last() && range.lane() == ReplicationLane.HISTORY;
            first += RowBatch.ROWS_MAX) {
          long last = Math.min(range.last(), first + RowBatch.ROWS_MAX - 1);
          rows.addAll(disk.read(new SequenceRange(range.stream(), first, last)).await());
        }
      }
      return rows;
    } finally {
      database.close().await();
    }
  }
}
