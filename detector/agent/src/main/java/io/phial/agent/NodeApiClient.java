package io.phial.agent;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Queries the nodes' HTTP API. Tries the last working node first, then the other addresses.
 * Blocking and not thread-safe.
 */
class NodeApiClient {
  /** The maximum number of members listed per group. */
  static final int PEERS_MAX = 1000;

  private static final int CONNECT_MILLIS = 500;
  private static final int READ_MILLIS = 1500;
  private static final int ANSWER_BYTES_MAX = 2_000_000;
  private static final int TRIES_MAX = 8;
  private static final JsonFactory JSON = new JsonFactory();

  private final List<NodeAddress> nodes;
  private @Nullable String preferred;

  /** Asks one node. */
  @FunctionalInterface
  private interface Question {
    GroupSnapshot ask(String authority) throws IOException;
  }

  NodeApiClient(List<NodeAddress> nodes) {
    this.nodes = nodes;
  }

  /**
   * Fetches a group's members. If there are more than {@value #PEERS_MAX}, a second query fetches
   * the ALIVE ones so they can be listed first.
   *
   * @throws IOException when no node answered
   */
  GroupSnapshot ask(String group) throws IOException {
    String query =
        "/v1/clients?limit=" + PEERS_MAX + "&prefix=" + encoded(group.isEmpty() ? "" : group + "/");
    return first(
        authority -> {
          GroupSnapshot some = parse(read(authority, query), authority);
          return some.total() <= some.peers().size()
              ? some
              : some.led(parse(read(authority, query + "&verdict=ALIVE"), authority), PEERS_MAX);
        });
  }

  /**
   * Fetches one client. The snapshot is empty if the client is unknown.
   *
   * @throws IOException when no node answered
   */
  GroupSnapshot askFor(String id) throws IOException {
    return first(authority -> parseOne(read(authority, "/v1/clients/" + encoded(id)), authority));
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private GroupSnapshot first(Question question) throws IOException {
    IOException last = new IOException("cannot resolve any node address");
    int tries = 0;
    for (String authority : authorities()) {
      if (tries++ == TRIES_MAX) {
        break;
      }
      try {
        GroupSnapshot answer = question.ask(authority);
        preferred = authority;
        return answer;
      } catch (IOException e) {
        last = e;
      }
    }
    preferred = null;
    throw last;
  }

  private List<String> authorities() {
    List<String> found = new ArrayList<>();
    if (preferred != null) {
      found.add(preferred);
    }
    for (NodeAddress node : nodes) {
      try {
        for (InetAddress address : InetAddress.getAllByName(node.host())) {
          String host = address.getHostAddress();
          String authority =
              (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + node.httpPort();
          if (!found.contains(authority)) {
            found.add(authority);
          }
        }
      } catch (UnknownHostException e) {
        // Skip this name; the others may resolve.
      }
    }
    return found;
  }

  /** The body of an answer; empty when there is no such client. */
  private static byte[] read(String authority, String query) throws IOException {
    HttpURLConnection connection =
        (HttpURLConnection) URI.create("http://" + authority + query).toURL().openConnection();
    connection.setConnectTimeout(CONNECT_MILLIS);
    connection.setReadTimeout(READ_MILLIS);
    connection.setInstanceFollowRedirects(false);
    try {
      int status = connection.getResponseCode();
      if (status == 404) {
        return new byte[0];
      }
      if (status != 200) {
        throw new IOException(authority + " answered " + status);
      }
      try (InputStream body = connection.getInputStream()) {
        byte[] bytes = body.readNBytes(ANSWER_BYTES_MAX + 1);
        if (bytes.length > ANSWER_BYTES_MAX) {
          throw new IOException(authority + " answered more than " + ANSWER_BYTES_MAX + " bytes");
        }
        return bytes;
      }
    } finally {
      connection.disconnect();
    }
  }

  /** Parses a response, skipping unknown fields. */
  static GroupSnapshot parse(byte[] json, String node) throws IOException {
    List<GroupMember> peers = new ArrayList<>();
    long total = 0;
    boolean partial = false;
    try (JsonParser parser = JSON.createParser(json)) {
      expect(parser.nextToken(), JsonToken.START_OBJECT);
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String field = parser.currentName();
        JsonToken value = parser.nextToken();
        if (field.equals("total")) {
          total = parser.getLongValue();
        } else if (field.equals("partial")) {
          partial = parser.getBooleanValue();
        } else if (field.equals("clients") && value == JsonToken.START_ARRAY) {
          while (parser.nextToken() == JsonToken.START_OBJECT) {
            peers.add(peer(parser));
          }
        } else {
          parser.skipChildren();
        }
      }
    }
    peers.sort(GroupMember.ALIVE_FIRST);
    return new GroupSnapshot(List.copyOf(peers), total, partial, System.nanoTime(), node);
  }

  /** Reads an answer about one client. */
  static GroupSnapshot parseOne(byte[] json, String node) throws IOException {
    List<GroupMember> peers = new ArrayList<>();
    if (json.length > 0) {
      try (JsonParser parser = JSON.createParser(json)) {
        expect(parser.nextToken(), JsonToken.START_OBJECT);
        peers.add(peer(parser));
      }
    }
    return new GroupSnapshot(List.copyOf(peers), peers.size(), false, System.nanoTime(), node);
  }

  private static GroupMember peer(JsonParser parser) throws IOException {
    String id = "";
    String verdict = "UNKNOWN";
    double phi = 0;
    long silence = -1;
    String payload = null;
    while (parser.nextToken() == JsonToken.FIELD_NAME) {
      String field = parser.currentName();
      parser.nextToken();
      switch (field) {
        case "id" -> id = parser.getText();
        case "verdict" -> verdict = parser.getText();
        case "phi" -> phi = parser.getDoubleValue();
        case "silenceMs" -> silence = parser.getLongValue();
        case "payload" -> payload = parser.getText();
        default -> parser.skipChildren();
      }
    }
    return new GroupMember(id, verdict, phi, silence, payload);
  }

  private static void expect(@Nullable JsonToken found, JsonToken wanted) throws IOException {
    if (found != wanted) {
      throw new IOException("answer must begin with " + wanted + ", was " + found);
    }
  }
}
