package io.phial.agent;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.sun.net.httpserver.HttpExchange;
import io.phial.client.ConnectionStatus;
import io.phial.core.wire.BeatLine;
import io.phial.core.wire.ClientIds;
import java.io.IOException;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The program's API, on loopback only: GET {@code /v1/self} and {@code /v1/peers?group=…}, PUT
 * {@code /v1/beat}, {@code /v1/leave} and {@code /v1/ending}.
 */
final class LocalApi {
  private static final JsonFactory JSON = new JsonFactory();

  private final AgentConfig config;
  private final LivenessReporter reporter;
  private final GroupCache peers;

  /** An HTTP response. */
  private record Answer(int status, String json) {}

  /** Writes an object's fields. */
  @FunctionalInterface
  private interface Body {
    void write(JsonGenerator json) throws IOException;
  }

  LocalApi(AgentConfig config, LivenessReporter reporter, GroupCache peers) {
    this.config = config;
    this.reporter = reporter;
    this.peers = peers;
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
      Answer answer;
      try {
        answer = answer(exchange);
      } catch (IllegalArgumentException e) {
        answer = error(400, String.valueOf(e.getMessage()));
      } catch (IllegalStateException e) {
        answer = error(409, String.valueOf(e.getMessage()));
      }
      exchange.getResponseHeaders().set("content-type", "application/json");
      exchange.getResponseHeaders().set("cache-control", "no-store");
      EmbeddedHttpServer.respond(exchange, answer.status, answer.json);
    }
  }

  private Answer answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    String wanted =
        switch (path) {
          case "/v1/self", "/v1/peers" -> "GET";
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
      case "/v1/self" -> self(askedOfSelf());
      case "/v1/peers" -> peers(group(exchange.getRequestURI().getRawQuery()));
      case "/v1/beat" -> beat(body(exchange));
      case "/v1/leave" -> leave();
      default -> ending();
    };
  }

  private static String body(HttpExchange exchange) throws IOException {
    byte[] bytes = exchange.getRequestBody().readNBytes(BeatLine.PAYLOAD_CHARACTERS_MAX + 3);
    return new String(bytes, StandardCharsets.UTF_8).strip();
  }

  private Answer beat(String payload) {
    if (!BeatLine.isPayload(payload)) {
      throw new IllegalArgumentException(
          "payload must be at most 64 printable characters without spaces");
    }
    reporter.push(payload);
    return self(peers.lastOfSelf());
  }

  private Answer leave() {
    reporter.leave();
    return self(peers.lastOfSelf());
  }

  private Answer ending() {
    reporter.ending();
    return self(peers.lastOfSelf());
  }

  private String group(@Nullable String query) {
    if (query == null || query.isEmpty()) {
      return config.group();
    }
    if (!query.startsWith("group=") || query.indexOf('&') >= 0) {
      throw new IllegalArgumentException("parameter must be group, was " + query);
    }
    String group = URLDecoder.decode(query.substring("group=".length()), StandardCharsets.UTF_8);
    if (!group.isEmpty() && !ClientIds.isValid(group)) {
      throw new IllegalArgumentException("group must be printable without spaces, was " + group);
    }
    return group;
  }

  private GroupCache.@Nullable Known askedOfSelf() {
    try {
      return peers.self();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return peers.lastOfSelf();
    }
  }

  private Answer self(GroupCache.@Nullable Known known) {
    LivenessReporter.Now now = reporter.now();
    HeartbeatSender sender = now.sender();
    ConnectionStatus status = sender == null ? null : sender.status();
    GroupMember verdict = known == null ? null : known.group().of(config.id());
    return object(
        200,
        json -> {
          json.writeStringField("id", config.id());
          json.writeStringField("group", config.group());
          json.writeStringField("phase", now.phase().name());
          json.writeStringField("detail", now.detail());
          json.writeBooleanField("leaving", now.leaving());
          json.writeNumberField("lives", now.lives());
          json.writeBooleanField("registered", status != null && status.registered());
          json.writeNumberField("beats", status == null ? 0 : status.beats());
          json.writeNumberField("acknowledged", status == null ? 0 : status.acknowledged());
          json.writeStringField("problem", status == null ? "" : status.problem());
          json.writeStringField("verdict", verdict == null ? "UNKNOWN" : verdict.verdict());
          json.writeNumberField("phi", verdict == null ? 0 : verdict.phi());
          json.writeBooleanField("stale", known == null || known.stale());
        });
  }

  private Answer peers(String group) {
    GroupCache.Known known;
    try {
      known = peers.of(group);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return error(503, "the agent is stopping");
    }
    if (known == null) {
      return error(503, "no node has answered yet");
    }
    return object(
        200,
        json -> {
          json.writeStringField("group", group);
          json.writeBooleanField("stale", known.stale());
          json.writeNumberField("ageMs", known.ageNanos() / 1_000_000);
          json.writeBooleanField("partial", known.group().partial());
          json.writeNumberField("total", known.group().total());
          json.writeStringField("node", known.group().node());
          json.writeArrayFieldStart("peers");
          for (GroupMember peer : known.group().peers()) {
            json.writeStartObject();
            json.writeStringField("id", peer.id());
            json.writeStringField("verdict", peer.verdict());
            json.writeNumberField("phi", peer.phi());
            json.writeNumberField("silenceMs", peer.silenceMs());
            if (peer.payload() != null) {
              json.writeStringField("payload", peer.payload());
            }
            json.writeEndObject();
          }
          json.writeEndArray();
        });
  }

  private static Answer error(int status, String message) {
    return object(status, json -> json.writeStringField("error", message));
  }

  private static Answer object(int status, Body body) {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(text)) {
      json.writeStartObject();
      body.write(json);
      json.writeEndObject();
    } catch (IOException e) {
      throw new IllegalStateException("cannot write JSON to a string", e);
    }
    return new Answer(status, text.toString());
  }
}
