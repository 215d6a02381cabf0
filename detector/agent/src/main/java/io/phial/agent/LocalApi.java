package io.phial.agent;

import com.sun.net.httpserver.HttpExchange;
import io.phial.client.ConnectionStatus;
import io.phial.client.watch.ForbiddenException;
import io.phial.client.watch.GroupState;
import io.phial.client.watch.PhialWatcher;
import io.phial.client.watch.WatchedClient;
import io.phial.protocol.BeatLine;
import io.phial.protocol.ClientIds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The program's API, on loopback only: GET {@code /v1/self}, {@code /v1/peers}, {@code /v1/pick}
 * and {@code /v1/watch}, PUT {@code /v1/beat}, {@code /v1/leave} and {@code /v1/ending}.
 */
final class LocalApi {
  private static final int BODY_BYTES_MAX = 1 << 16;

  /** Each stream occupies a thread of the server. Half of them stay free for other requests. */
  private static final int STREAMS_MAX = 8;

  private final AgentConfig config;
  private final LivenessReporter reporter;
  private final PhialWatcher watcher;
  private final OwnVerdictCache own;
  private final Semaphore streams = new Semaphore(STREAMS_MAX);

  /** An HTTP response. */
  private record Answer(int status, String json) {}

  LocalApi(
      AgentConfig config, LivenessReporter reporter, PhialWatcher watcher, OwnVerdictCache own) {
    this.config = config;
    this.reporter = reporter;
    this.watcher = watcher;
    this.own = own;
  }

  /** Binds the port on the loopback. The caller starts and closes the server. */
  EmbeddedHttpServer bind() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    var server =
        new EmbeddedHttpServer(
            "phial-agent-api", loopback, config.port(), EmbeddedHttpServer.WAITING_MAX);
    server.route("/", this::handle);
    return server;
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.getResponseHeaders().set("cache-control", "no-store");
      Answer answer;
      try {
        answer = answer(exchange);
      } catch (IllegalArgumentException e) {
        answer = error(400, String.valueOf(e.getMessage()));
      } catch (IllegalStateException e) {
        answer = error(409, String.valueOf(e.getMessage()));
      } catch (CompletionException e) {
        Throwable cause = Objects.requireNonNull(e.getCause());
        int status = cause instanceof ForbiddenException ? 403 : 503;
        answer = error(status, String.valueOf(cause.getMessage()));
      }
      if (answer != null) {
        String type = answer.status < 400 ? "application/json" : "application/problem+json";
        exchange.getResponseHeaders().set("content-type", type);
        EmbeddedHttpServer.respond(exchange, answer.status, answer.json);
      }
    }
  }

  /** Returns null if the response was a stream, which has ended. */
  private @Nullable Answer answer(HttpExchange exchange) throws IOException {
    String foreign = LocalApiGuard.problem(exchange.getRequestHeaders());
    if (foreign == null) {
      foreign = config.users().problem(exchange.getRemoteAddress(), exchange.getLocalAddress());
    }
    if (foreign != null) {
      return error(403, foreign);
    }
    String path = exchange.getRequestURI().getPath();
    String wanted =
        switch (path) {
          case "/v1/self", "/v1/peers", "/v1/pick", "/v1/watch" -> "GET";
          case "/v1/beat", "/v1/leave", "/v1/ending" -> "PUT";
          default -> "";
        };
    if (wanted.isEmpty()) {
      return error(404, "no such path");
    }
    if (!exchange.getRequestMethod().equals(wanted)) {
      return error(405, "method must be " + wanted);
    }
    return switch (path) {
      case "/v1/self" -> {
        own.refreshSelf();
        yield self();
      }
      case "/v1/peers" -> peers(group(parameters(exchange, "group")));
      case "/v1/pick" -> pick(parameters(exchange, "group", "count"));
      case "/v1/watch" -> watch(exchange, group(parameters(exchange, "group")));
      case "/v1/beat" -> beat(body(exchange));
      case "/v1/leave" -> leave();
      default -> ending();
    };
  }

  private static String body(HttpExchange exchange) throws IOException {
    byte[] bytes = exchange.getRequestBody().readNBytes(BODY_BYTES_MAX);
    return new String(bytes, StandardCharsets.UTF_8).strip();
  }

  private Answer beat(String body) {
    reporter.push(BeatLine.toPayload(body));
    return self();
  }

  private Answer leave() {
    reporter.leave();
    return self();
  }

  private Answer ending() {
    reporter.ending();
    return self();
  }

  private static Map<String, String> parameters(HttpExchange exchange, String... names) {
    Map<String, String> found = new HashMap<>();
    String query = exchange.getRequestURI().getRawQuery();
    if (query == null || query.isEmpty()) {
      return found;
    }
    for (String parameter : query.split("&", -1)) {
      String[] pair = parameter.split("=", 2);
      if (pair.length < 2 || !List.of(names).contains(pair[0]) || found.containsKey(pair[0])) {
        throw new IllegalArgumentException(
            "parameter must be " + String.join(" or ", names) + ", given once, was " + parameter);
      }
      found.put(pair[0], URLDecoder.decode(pair[1], StandardCharsets.UTF_8));
    }
    return found;
  }

  private String group(Map<String, String> parameters) {
    String group = parameters.getOrDefault("group", config.group());
    if (!group.isEmpty() && !ClientIds.isValid(group)) {
      throw new IllegalArgumentException("group " + ClientIds.problem(group));
    }
    return group;
  }

  private Answer self() {
    GroupState known = own.lastOfSelf();
    LivenessReporter.Status now = reporter.now();
    HeartbeatSender sender = now.sender();
    ConnectionStatus status = sender == null ? null : sender.status();
    WatchedClient verdict = known == null ? null : known.find(config.id()).orElse(null);
    return object(
        200,
        json -> {
          json.writeStringField("id", config.id());
          json.writeStringField("group", config.group());
          json.writeStringField("phase", now.phase().name());
          json.writeStringField("detail", now.detail());
          json.writeBooleanField("leaving", now.leaving());
          json.writeNumberField("lives", now.incarnations());
          json.writeBooleanField("registered", status != null && status.registered());
          json.writeNumberField("beats", status == null ? 0 : status.beats());
          json.writeNumberField("acknowledged", status == null ? 0 : status.acknowledged());
          json.writeStringField("problem", status == null ? "" : status.problem());
          json.writeStringField("verdict", verdict == null ? "UNKNOWN" : verdict.verdict().name());
          json.writeNumberField("phi", verdict == null ? 0 : verdict.phi());
          json.writeBooleanField("stale", known == null || known.stale());
        });
  }

  private Answer peers(String group) {
    GroupState state = own.group(group);
    return object(200, LocalJson.peers(group, state, state.clients()));
  }

  private Answer pick(Map<String, String> parameters) {
    String count = parameters.getOrDefault("count", "1");
    if (!count.matches("[1-9][0-9]{0,2}|1000")) {
      throw new IllegalArgumentException("count must be 1 to 1000, was " + count);
    }
    String group = group(parameters);
    GroupState state = own.group(group);
    return object(200, LocalJson.peers(group, state, state.pick(Integer.parseInt(count))));
  }

  private @Nullable Answer watch(HttpExchange exchange, String group) throws IOException {
    own.requireRight(group);
    if (!streams.tryAcquire()) {
      return error(503, "too many open streams (limit " + STREAMS_MAX + ")");
    }
    try {
      new PeerEventStream(watcher, group).serve(exchange);
      return null;
    } finally {
      streams.release();
    }
  }

  /** Creates a problem document (RFC 9457), as nodes do. */
  private static Answer error(int status, String message) {
    String title =
        switch (status) {
          case 400 -> "Bad Request";
          case 403 -> "Forbidden";
          case 404 -> "Not Found";
          case 405 -> "Method Not Allowed";
          case 409 -> "Conflict";
          default -> "Service Unavailable";
        };
    return object(
        status,
        json -> {
          json.writeStringField("type", "about:blank");
          json.writeStringField("title", title);
          json.writeNumberField("status", status);
          json.writeStringField("detail", message);
        });
  }

  private static Answer object(int status, LocalJson.Fields fields) {
    return new Answer(status, LocalJson.object(fields));
  }
}
