package io.phial.node.auth;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.config.AuthSettings;
import io.phial.node.sockets.AdmissionBacklog;
import io.phial.node.sockets.ClientCertificateAuthorities;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The authenticator of a node that has signing keys or a client CA. Thread-safe. */
public final class AccessControl implements Authenticator {
  private final Vertx vertx;
  private final ClientCertificateAuthorities authorities;
  private final List<KeySource> sources;
  private final TokenVerifier tokens;
  private final Counter invalid;
  private final Counter deferred;
  private final Set<String> revoked = ConcurrentHashMap.newKeySet();
  private final Predicate<String> isRevoked = revoked::contains;
  private final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();

  /** Reads no keys before {@link #start}. */
  public AccessControl(Vertx vertx, AuthSettings settings, MeterRegistry meters) {
    this.vertx = vertx;
    authorities = ClientCertificateAuthorities.of(vertx);
    sources = KeySource.all(vertx, settings, meters);
    tokens = new TokenVerifier(sources, AdmissionBacklog.of(vertx), isRevoked, meters);
    invalid = meters.counter("phial.auth.failures", "reason", "invalid");
    deferred = meters.counter("phial.auth.failures", "reason", "retry");
    Gauge.builder(
            "phial.auth.keys",
            () -> sources.stream().mapToInt(source -> source.keys().size()).sum())
        .register(meters);
  }

  @Override
  public Future<Void> start() {
    return Future.fromCompletionStage(tokens.start(), vertx.getOrCreateContext())
        .recover(e -> Future.failedFuture(e instanceof CompletionException ? e.getCause() : e));
  }

  @Override
  public List<String> problems() {
    return sources.stream().flatMap(source -> source.problem().stream()).toList();
  }

  @Override
  public void revoke(String id) {
    if (revoked.add(id)) {
      listeners.forEach(listener -> listener.accept(id));
    }
  }

  boolean isRevoked(String id) {
    return revoked.contains(id);
  }

  @Override
  public void onRevoked(Consumer<String> listener) {
    listeners.add(listener);
  }

  @Override
  public void stop() {
    tokens.stop();
  }

  @Override
  public Future<Rights> authenticate(
      @Nullable String token, @Nullable SSLSession tls, String host) {
    return authenticate(token, tls, host, () -> true);
  }

  @Override
  public Future<Rights> authenticate(
      @Nullable String token, @Nullable SSLSession tls, String host, BooleanSupplier isAwaited) {
    if (token == null) {
      Rights rights = tls == null ? Rights.NONE : CertificateRights.of(tls, authorities, isRevoked);
      return ifValid(rights, "the client certificate ");
    }
    if (token.length() > TOKEN_CHARS_MAX) {
      return refuse(
          new AuthenticationException(
              "the token must be at most " + TOKEN_CHARS_MAX + " characters"));
    }
    Rights known = tokens.cached(token);
    return known != null
        ? ifValid(known, "the token ")
        : Future.fromCompletionStage(
                tokens.verify(token, host, isAwaited), vertx.getOrCreateContext())
            .compose(rights -> ifValid(rights, "the token "), this::refuse);
  }

  private Future<Rights> ifValid(Rights rights, String credential) {
    String reason = rights.whyInvalid();
    return reason == null
        ? Future.succeededFuture(rights)
        : refuse(new AuthenticationException(credential + reason));
  }

  private Future<Rights> refuse(Throwable cause) {
    boolean mayRetry = cause instanceof AuthenticationException e && e.retryAfterMillis() > 0;
    (mayRetry ? deferred : invalid).increment();
    return Future.failedFuture(cause);
  }
}
