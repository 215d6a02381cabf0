package io.phial.client.watch;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.phial.Endpoint;
import io.phial.Verdict;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses the nodes' answers. Skips unknown fields; malformed input is an {@link IOException}. */
final class ResponseParser {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxStringLength(100_000)
                  .maxDocumentLength(64_000_000)
                  .build())
          .build();
  private static final int FIELDS_MAX = 256;

  /** A list of clients as one node returned it. */
  record Listing(List<WatchedClient> clients, long total, boolean partial, String node) {
    boolean isTruncated() {
      return total > clients.size();
    }
  }

  /** An event. {@code run} names one incarnation of the deciding node, which numbers its events. */
  record Event(
      String run,
      long number,
      long atMillis,
      boolean isClient,
      Verdict from,
      WatchedClient subject,
      long incarnation,
      boolean partial) {}

  private ResponseParser() {}

  static Listing listing(InputStream body, int clientsMax, String node) throws IOException {
    List<WatchedClient> clients = new ArrayList<>();
    long total = -1;
    boolean partial = false;
    try (JsonParser parser = JSON.createParser(body)) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String field = parser.currentName();
        parser.nextToken();
        switch (field) {
          case "total" -> total = parser.getLongValue();
          case "partial" -> partial = parser.getBooleanValue();
          case "clients" -> {
            while (parser.nextToken() == JsonToken.START_OBJECT) {
              if (clients.size() == clientsMax) {
                throw new IOException("listed more than " + clientsMax + " clients");
              }
              clients.add(subject(fields(parser), "verdict"));
            }
          }
          default -> parser.skipChildren();
        }
      }
    }
    if (total < 0) {
      throw new IOException("the answer is not a list of clients");
    }
    // The node counts and lists at different moments. A page with room left holds everything.
    return new Listing(
        clients, clients.size() < clientsMax ? clients.size() : total, partial, node);
  }

  static WatchedClient client(InputStream body) throws IOException {
    return subject(object(JSON.createParser(body)), "verdict");
  }

  static Event event(String data) throws IOException {
    Map<String, String> fields = object(JSON.createParser(data));
    return new Event(
        fields.get("judge") + "/" + fields.get("life"),
        number(fields, "number", Long::valueOf, 0L),
        number(fields, "at", Long::valueOf, 0L),
        "client".equals(fields.get("kind")),
        verdict(fields.get("from")),
        subject(fields, "to"),
        number(fields, "incarnation", Long::valueOf, 0L),
        Boolean.parseBoolean(fields.get("partial")));
  }

  static OptionalLong missed(String data) throws IOException {
    long count = number(object(JSON.createParser(data)), "missed", Long::valueOf, -1L);
    return count < 0 ? OptionalLong.empty() : OptionalLong.of(count);
  }

  private static WatchedClient subject(Map<String, String> fields, String verdictField)
      throws IOException {
    String id = fields.get("id");
    if (id == null) {
      throw new IOException("the answer has no id");
    }
    return new WatchedClient(
        id,
        verdict(fields.get(verdictField)),
        number(fields, "phi", Double::valueOf, 0.0),
        fields.getOrDefault("reason", ""),
        number(fields, "silenceMs", Long::valueOf, -1L),
        fields.get("payload"),
        fields.getOrDefault("health", ""),
        address(fields));
  }

  private static @Nullable Endpoint address(Map<String, String> fields) throws IOException {
    String host = fields.getOrDefault("address", "");
    int port = number(fields, "port", Integer::valueOf, 0);
    return (host.isEmpty() || port < 1 || port > 65_535) ? null : new Endpoint(host, port);
  }

  private static Verdict verdict(@Nullable String name) {
    return Arrays.stream(Verdict.values())
        .filter(verdict -> verdict.name().equals(name))
        .findFirst()
        .orElse(Verdict.UNKNOWN);
  }

  private static <T> T number(
      Map<String, String> fields, String name, Function<String, T> parser, T absent)
      throws IOException {
    String text = fields.get(name);
    try {
      return text == null ? absent : parser.apply(text);
    } catch (NumberFormatException e) {
      throw new IOException(name + " must be a number, was " + text, e);
    }
  }

  private static Map<String, String> object(JsonParser parser) throws IOException {
    try (parser) {
      parser.nextToken();
      return fields(parser);
    }
  }

  /** Reads the strings, numbers and booleans of the object that has just begun. */
  private static Map<String, String> fields(JsonParser parser) throws IOException {
    Map<String, String> fields = new HashMap<>();
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      String text = parser.getValueAsString();
      if (text != null && fields.size() < FIELDS_MAX) {
        fields.put(name, text);
      }
      parser.skipChildren();
    }
    return fields;
  }
}
