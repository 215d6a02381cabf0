package io.phial.node.auth;

import io.phial.node.auth.BrowserSessions.Session;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.replication.ReplicatedStore;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.CookieSameSite;
import io.vertx.core.http.HttpServerRequest;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Turns a token into a cookie that scripts cannot read, and that cookie into rights. Confined to
 * the API's event loop.
 *
 * <p>A browser also sends a cookie for other pages of the same site. So it counts only together
 * with {@link #PAGE_HEADER}, which no node allows another origin to send.
 */
public final class SignIn {
  /** The header that the page adds to its requests. */
  public static final String PAGE_HEADER = "x-phial-page";

  private static final long RENEW_BEFORE_MILLIS = 20_000;
  private static final int RETRY_MILLIS = 1_000;

  private final AccessControl access;
  private final BrowserSessions sessions;
  private final String cookieName;
  private final @Nullable OpenIdProvider provider;

  /** The renewals that are under way. A provider may allow each refresh token only once. */
  private final Map<String, Future<Rights>> renewals = new HashMap<>();

  /** Creates it without calling the provider. */
  public SignIn(
      Vertx vertx, NodeConfig config, AccessControl access, ReplicatedStore replicatedStore) {
    this.access = access;
    sessions = new BrowserSessions(replicatedStore);
    cookieName = "phial-" + config.get(Settings.CLUSTER_NAME);
    provider =
        config.get(Settings.AUTH_SIGN_IN_CLIENT).isEmpty()
            ? null
            : new OpenIdProvider(
                vertx,
                config,
                tokens ->
                    usable(tokens, "sign-in").compose(token -> open(token, tokens.refresh())));
  }

  /** Returns where a browser signs in with the provider, or null if there is none. */
  public @Nullable String providerUrl() {
    return provider == null ? null : provider.startUrl();
  }

  /** Answers and returns true if a request is a step of a sign-in with the provider. */
  public boolean take(HttpServerRequest request) {
    return provider != null && provider.take(request);
  }

  /** Returns whether a request relies on the cookie. */
  public boolean isUsedBy(HttpServerRequest request) {
    return request.getHeader(PAGE_HEADER) != null
        && request.getHeader("authorization") == null
        && request.getCookie(cookieName) != null;
  }

  private String cookieOf(HttpServerRequest request) {
    return request.getCookie(cookieName).getValue();
  }

  /** Signs in with the request's token, and sets the cookie. */
  public Future<Void> signIn(HttpServerRequest request) {
    String token = Authenticator.bearer(request.getHeader("authorization"));
    if (token == null) {
      return Future.failedFuture(
          new AuthenticationException("send the token as Authorization: Bearer"));
    }
    // A proxy may have ended TLS.
    boolean isSecure =
        request.isSSL() || String.valueOf(request.getHeader("origin")).startsWith("https:");
    return open(token, "")
        .onSuccess(cookie -> request.response().addCookie(cookie.setSecure(isSecure)))
        .mapEmpty();
  }

  /**
   * Returns the access token if it is valid here, or else the ID token. An access token may be for
   * the provider's own API, as at Microsoft Entra. Both must pass the same checks.
   */
  private Future<String> usable(OpenIdProvider.Tokens tokens, String host) {
    return access
        .authenticate(tokens.access(), null, host)
        .map(tokens.access())
        .recover(first ->
            tokens.id().isEmpty() || !isFinal(first)
                ? Future.failedFuture(first)
                : access
                    .authenticate(tokens.id(), null, host)
                    .map(tokens.id())
                    .recover(second -> Future.failedFuture(ofBoth(first, second))));
  }

  private static Throwable ofBoth(Throwable ofAccess, Throwable ofId) {
    return isFinal(ofId)
        ? new AuthenticationException(
            "access token: " + ofAccess.getMessage() + "; ID token: " + ofId.getMessage())
        : ofId;
  }

  private static boolean isFinal(Throwable cause) {
    return cause instanceof AuthenticationException refusal && refusal.retryAfterMillis() == 0;
  }

  private Future<Cookie> open(String token, String refreshToken) {
    Context own = Vertx.currentContext();
    return access
        .authenticate(token, null, "sign-in")
        .compose(rights -> {
          TokenClaims.require(
              !rights.read().isEmpty(), "the token is valid, but it has no read right");
          long nowMillis = System.currentTimeMillis();
          long endMillis =
              Math.min(
                  nowMillis + BrowserSessions.LIFETIME_MILLIS_MAX,
                  refreshToken.isEmpty() ? rights.expiresAtMillis() : Long.MAX_VALUE);
          Future<String> value =
              sessions.open(
                  rights, new Session(token, refreshToken, rights.credential().id(), endMillis));
          return Future.fromCompletionStage(value.toCompletionStage(), own)
              .map(text -> cookie(text).setMaxAge((endMillis - nowMillis) / 1_000));
        });
  }

  /** It has no path. The browser then takes the page's own, also below the path of a proxy. */
  private Cookie cookie(String value) {
    return Cookie.cookie(cookieName, value).setHttpOnly(true).setSameSite(CookieSameSite.STRICT);
  }

  /** Ends the request's sign-in on all nodes, and removes the cookie. */
  public Future<Void> signOut(HttpServerRequest request) {
    if (!isUsedBy(request)) {
      return Future.succeededFuture();
    }
    String cookie = cookieOf(request);
    request.response().addCookie(cookie("").setMaxAge(0));
    return sessions.close(cookie);
  }

  /** Returns the rights of a request that {@linkplain #isUsedBy relies on the cookie}. */
  public Future<Rights> authenticate(HttpServerRequest request) {
    String cookie = cookieOf(request);
    Session session = sessions.find(cookie);
    if (session == null) {
      return Future.failedFuture(
          sessions.mayBeOutdated()
              ? new AuthenticationException(
                  "this node does not know all sign-ins yet", RETRY_MILLIS)
              : new AuthenticationException("the sign-in has ended"));
    }
    if (access.isRevoked(session.firstId())) {
      return Future.failedFuture(new AuthenticationException("the token was revoked"));
    }
    String host = request.connection().remoteAddress().hostAddress();
    Future<Rights> present = access.authenticate(session.token(), null, host);
    OpenIdProvider issuer = provider;
    if (issuer != null && !session.refreshToken().isEmpty()) {
      present =
          present.transform(checked -> {
            if (checked.failed()) {
              return renew(issuer, cookie, session, host);
            } else if (checked.result().expiresAtMillis() - System.currentTimeMillis()
                < RENEW_BEFORE_MILLIS) {
              renew(issuer, cookie, session, host).otherwiseEmpty();
            }
            return Future.succeededFuture(checked.result());
          });
    }
    // A stream asks again and again, so it too ends with a sign-out.
    return present.map(rights ->
        rights
            .forPage()
            .from(new Rights.Credential(session.firstId(), access::isRevoked))
            .trustedWhile(
                () -> rights.isTrusted().getAsBoolean() && sessions.find(cookie) != null));
  }

  private Future<Rights> renew(OpenIdProvider issuer, String cookie, Session session, String host) {
    Future<Rights> running = renewals.get(cookie);
    if (running != null) {
      return running;
    }
    Future<Rights> renewed =
        issuer
            .refresh(session.refreshToken(), host)
            .compose(tokens ->
                usable(tokens, host)
                    // The old refresh token may be used up, so the new one is kept in any case.
                    .andThen(token ->
                        sessions.renew(
                            cookie,
                            new Session(
                                token.succeeded() ? token.result() : tokens.access(),
                                tokens.refresh().isEmpty()
                                    ? session.refreshToken()
                                    : tokens.refresh(),
                                session.firstId(),
                                session.endMillis()))))
            .compose(token -> access.authenticate(token, null, host));
    renewals.put(cookie, renewed);
    // Keeping the outcome for a moment limits the calls to the provider.
    renewed.onComplete(done ->
        Vertx.currentContext().owner().setTimer(RETRY_MILLIS, timer -> renewals.remove(cookie)));
    return renewed;
  }
}
