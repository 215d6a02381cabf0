package io.phial.node.auth;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.config.AuthSettings;
import io.phial.node.sockets.AdmissionBacklog;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The authenticator of a node that has signing keys or a client CA. Thread-safe. */
public final class AccessControl implements Authenticator {
  private static final String TOKEN_EXPIRED = "the token has expired";

  private final Vertx vertx;
  private final boolean acceptsCertificates;
  private final TokenVerifier tokens;
  private final Counter invalid;
  private final Counter deferred;

  /** Reads no keys before {@link #start}. */
  public AccessControl(Vertx vertx, AuthSettings settings, MeterRegistry meters) {
    this.vertx = vertx;
    acceptsCertificates = settings.acceptsCertificates();
    List<KeySource> sources = new ArrayList<>();
    if (!settings.kubernetesJwks().isEmpty()) {
      KeyLocation location = KeyLocation.inKubernetes(settings.kubernetesJwks());
      sources.add(
          new KeySource("auth.kubernetes-jwks", location, TokenClaims::ofServiceAccount, meters));
    }
    for (String name : settings.jwks()) {
      sources.add(
          new KeySource(
              "auth.jwks",
              new KeyLocation(name, null),
              claims -> TokenClaims.declared(claims, settings.issuers()),
              meters));
    }
    tokens = new TokenVerifier(sources, AdmissionBacklog.of(vertx), meters);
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
      Rights rights = tls != null && acceptsCertificates ? CertificateRights.of(tls) : Rights.NONE;
      return unlessExpired(rights, "the client certificate has expired");
    }
    if (token.length() > TOKEN_CHARS_MAX) {
      return refuse(
          new AuthenticationException(
              "the token must be at most " + TOKEN_CHARS_MAX + " characters"));
    }
    Rights known = tokens.cached(token);
    return known != null
        ? unlessExpired(known, TOKEN_EXPIRED)
        : Future.fromCompletionStage(
                tokens.verify(token, host, isAwaited), vertx.getOrCreateContext())
            .compose(rights -> unlessExpired(rights, TOKEN_EXPIRED), this::refuse);
  }

  private Future<Rights> unlessExpired(Rights rights, String reason) {
    return System.currentTimeMillis() < rights.expiresAtMillis()
        ? Future.succeededFuture(rights)
        : refuse(new AuthenticationException(reason));
  }

  private Future<Rights> refuse(Throwable cause) {
    boolean mayRetry = cause instanceof AuthenticationException e && e.retryAfterMillis() > 0;
    (mayRetry ? deferred : invalid).increment();
    return Future.failedFuture(cause);
  }
}
