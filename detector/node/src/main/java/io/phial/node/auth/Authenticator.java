package io.phial.node.auth;

import io.vertx.core.Future;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Finds the rights of a caller. Thread-safe and non-blocking. */
@FunctionalInterface
public interface Authenticator {
  /** The longest token, in characters: {@value}. */
  int TOKEN_CHARS_MAX = 16_384;

  /** The most bytes of HTTP headers or of an MQTT CONNECT, which must have room for a token. */
  int HEADER_BYTES_MAX = TOKEN_CHARS_MAX + 4_096;

  /** Gives every caller the rights for all ids, and ignores tokens. */
  Authenticator OPEN = (token, tls, host) -> Future.succeededFuture(Rights.ALL);

  /**
   * Returns the rights of the token, or else of the client certificate, or else {@link
   * Rights#NONE}. The future is already complete unless a signature must be checked. It then
   * completes on the caller's context.
   *
   * @param token null if the caller sent none
   * @param tls the connection's session; null without TLS
   * @param host the caller's numeric address, without a port
   * @return fails with {@link AuthenticationException}
   */
  Future<Rights> authenticate(@Nullable String token, @Nullable SSLSession tls, String host);

  /**
   * Like {@link #authenticate(String, SSLSession, String)}, but may fail without checking a token
   * that nobody waits for.
   *
   * @param isAwaited false once the caller has gone; called on any thread
   */
  default Future<Rights> authenticate(
      @Nullable String token, @Nullable SSLSession tls, String host, BooleanSupplier isAwaited) {
    return authenticate(token, tls, host);
  }

  /** Returns the rights of an HTTP request's bearer token or client certificate. */
  default Future<Rights> authenticate(HttpServerRequest request) {
    return authenticate(
        bearer(request.getHeader("authorization")),
        request.sslSession(),
        request.connection().remoteAddress().hostAddress());
  }

  /** Returns the token of an Authorization header, or null if it holds none. */
  static @Nullable String bearer(@Nullable String header) {
    String scheme = "Bearer ";
    return header != null && header.regionMatches(true, 0, scheme, 0, scheme.length())
        ? header.substring(scheme.length()).strip()
        : null;
  }

  /** Loads the keys. Fails if a key file is unusable. */
  default Future<Void> start() {
    return Future.succeededFuture();
  }

  /** Returns one sentence for each file or provider whose keys cannot be loaded. */
  default List<String> problems() {
    return List.of();
  }

  /** Refuses the token or certificate with this {@linkplain Rights.Credential id} from now on. */
  default void revoke(String id) {}

  /** Adds a listener that gets each newly revoked id, on any thread. */
  default void onRevoked(Consumer<String> listener) {}

  /** Ends its threads. */
  default void stop() {}

  /** True if this node checks nothing. */
  default boolean isOpen() {
    return equals(OPEN);
  }
}
