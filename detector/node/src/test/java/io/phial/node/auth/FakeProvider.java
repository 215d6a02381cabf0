package io.phial.node.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** An OpenID provider on loopback. A test may change its documents and its key. */
public final class FakeProvider implements AutoCloseable {
  public static final String DISCOVERY = "/realm/.well-known/openid-configuration";
  public static final String KEYS = "/keys";

  public final Map<String, String> documents = new ConcurrentHashMap<>();
  private final HttpServer server;
  private TokenIssuer key;

  public FakeProvider(TokenIssuer key) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String text = documents.get(exchange.getRequestURI().getPath());
          exchange.sendResponseHeaders(text == null ? 404 : 200, 0);
          exchange.getResponseBody().write(String.valueOf(text).getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    describe(issuer(), url(KEYS));
    rotateTo(key);
  }

  public String url(String path) {
    return "http://localhost:" + server.getAddress().getPort() + path;
  }

  public String issuer() {
    return url("/realm");
  }

  public void describe(String issuer, String keys) {
    documents.put(DISCOVERY, JsonObject.of("issuer", issuer, "jwks_uri", keys).encode());
  }

  public void rotateTo(TokenIssuer next) {
    key = next;
    documents.put(KEYS, next.jwks());
  }

  /** Returns a valid token, with these claims added or replaced. */
  public String token(JsonObject more) {
    return key.sign(
        JsonObject.of("iss", issuer(), "aud", "phial", "exp", 4_000_000_000L, "scope", "expect:a")
            .mergeIn(more));
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
