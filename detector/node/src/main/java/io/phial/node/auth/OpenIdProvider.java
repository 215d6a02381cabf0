package io.phial.node.auth;

import io.phial.common.Secret;
import io.phial.membership.net.SourceAddress;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.config.Url;
import io.phial.node.limits.FairQueue;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.OutboundHttp;
import io.phial.node.replication.NotDurableException;
import io.phial.node.replication.StorageQuota;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.CookieSameSite;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authentication.Credentials;
import io.vertx.ext.auth.oauth2.OAuth2Auth;
import io.vertx.ext.auth.oauth2.OAuth2Options;
import io.vertx.ext.auth.oauth2.impl.OAuth2AuthProviderImpl;
import io.vertx.ext.auth.prng.VertxContextPRNG;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import io.vertx.ext.web.Session;
import io.vertx.ext.web.handler.OAuth2AuthHandler;
import io.vertx.ext.web.impl.RoutingContextInternal;
import io.vertx.ext.web.sstore.impl.SharedDataSessionImpl;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Signs a browser in at an OpenID provider, with the authorization code flow and PKCE (RFC 7636) of
 * vertx-web. The tokens that it gets are checked like any other. Confined to the API's event loop.
 */
final class OpenIdProvider {
  private static final String START = "/sign-in";
  private static final String CALLBACK = "/signed-in";
  private static final String FLOW_COOKIE = "phial-flow";
  private static final long FLOW_SECONDS = 900;
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int RETRY_MILLIS = 2_000;

  /**
   * Dex calls an expired or revoked refresh token an invalid request, and says why. For an error of
   * its own, it gives no description.
   */
  private static final Pattern ENDED = Pattern.compile("invalid_grant|invalid_request: \\S");

  /** An answer of the provider. The ID token and the refresh token may be empty. */
  record Tokens(String access, String id, String refresh) {
    static Tokens of(User user) {
      return new Tokens(
          TokenClaims.text(user.principal(), "access_token"),
          TokenClaims.text(user.principal(), "id_token"),
          TokenClaims.text(user.principal(), "refresh_token"));
    }

    @Override
    public String toString() {
      return Secret.MASK;
    }
  }

  private record Discovered(OAuth2Options options, List<String> scopes) {}

  private record Client(OAuth2Auth oauth, Router router) {}

  private final Vertx vertx;
  private final NodeConfig config;
  private final Function<Tokens, Future<Cookie>> openSession;

  // Anybody can invent a code, so the renewals of signed-in people wait apart.
  private final FairQueue exchanges = new FairQueue("sign-ins", 4, 64);
  private final FairQueue renewals = new FairQueue("renewals", 4, 256);

  /** The request that the router is handling. */
  private @Nullable HttpServerRequest current;

  private @Nullable OutboundHttp http;
  private @Nullable Future<Client> client;

  /** Takes what turns the tokens into the cookie of a session. */
  OpenIdProvider(Vertx vertx, NodeConfig config, Function<Tokens, Future<Cookie>> openSession) {
    this.vertx = vertx;
    this.config = config;
    this.openSession = openSession;
  }

  String startUrl() {
    return config.publicUrl() + START;
  }

  boolean take(HttpServerRequest request) {
    if (!request.method().equals(HttpMethod.GET)
        || !(START.equals(request.path()) || CALLBACK.equals(request.path()))) {
      return false;
    }
    // The handler would take a token in this header for a finished sign-in.
    request.headers().remove("authorization");
    request.pause();
    client()
        .onComplete(found -> {
          if (found.succeeded()) {
            current = request;
            found.result().router.handle(request);
            current = null;
          } else {
            fail(request, 503, found.cause());
          }
          request.resume();
        });
    return true;
  }

  /**
   * Fails with an {@link AuthenticationException}, which allows a retry unless the provider has
   * refused.
   */
  Future<Tokens> refresh(String refreshToken, String host) {
    User user = User.create(JsonObject.of("refresh_token", refreshToken));
    // A renewal that nobody awaits would use up a refresh token that the provider rotates.
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS / 2);
    return client()
        .compose(found ->
            renewals.run(
                SourceAddress.of(host),
                () -> endNanos - System.nanoTime() > 0,
                () -> found.oauth.refresh(user)))
        .timeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .map(Tokens::of)
        .recover(cause ->
            Future.failedFuture(
                ENDED.matcher(String.valueOf(cause.getMessage())).find()
                    ? new AuthenticationException("the provider has ended the sign-in")
                    : new AuthenticationException(
                        "the provider does not renew the sign-in: " + Outbound.describe(cause),
                        RETRY_MILLIS)));
  }

  /** A provider that is down must not keep a node from starting, so the first use finds it. */
  private Future<Client> client() {
    if (client == null || client.failed()) {
      client = vertx.executeBlocking(this::discover, false).map(this::create);
    }
    return client;
  }

  private Discovered discover() throws IOException {
    if (http == null) {
      http = new OutboundHttp(vertx, new HttpClientOptions().setConnectTimeout(TIMEOUT_MILLIS));
    }
    String issuer = config.auth().issuers().get(0).replaceFirst("=.*", "");
    JsonObject document = new KeyLocation(issuer, null).describe(http);
    String tokenUrl = TokenClaims.text(document, "token_endpoint");
    if (!tokenUrl.startsWith("https://") && !issuer.startsWith("http://")) {
      throw new IOException("its token_endpoint must be an https URL");
    }
    Secret secret = config.readSignInSecret();
    var options =
        new OAuth2Options()
            .setClientId(config.get(Settings.AUTH_SIGN_IN_CLIENT))
            .setClientSecret(secret.isEmpty() ? null : secret.text())
            .setAuthorizationPath(TokenClaims.text(document, "authorization_endpoint"))
            .setTokenPath(tokenUrl)
            .setHttpClientOptions(
                Outbound.of(vertx).optionsFor(Url.parse(tokenUrl), TIMEOUT_MILLIS));
    List<String> configured = config.get(Settings.AUTH_SIGN_IN_SCOPES);
    return new Discovered(
        options, SignInScopes.of(configured, config.auth().rightsClaims(), document));
  }

  private Client create(Discovered provider) {
    OAuth2Auth oauth =
        new OAuth2AuthProviderImpl(vertx, provider.options) {
          // The handler redirects as soon as this completes, so the session must exist by then.
          @Override
          public Future<User> authenticate(Credentials code) {
            HttpServerRequest request = Objects.requireNonNull(current);
            return exchanges
                .run(
                    SourceAddress.of(request.remoteAddress().hostAddress()),
                    () -> !request.response().closed(),
                    () -> super.authenticate(code))
                .map(Tokens::of)
                .compose(openSession)
                .map(cookie -> User.create(new JsonObject().put("cookie", cookie)));
          }
        };
    Router router = Router.router(vertx);
    router
        .route()
        .handler(this::resumeFlow)
        .failureHandler(context -> fail(context.request(), 400, context.failure()));
    var callback = router.get(CALLBACK);
    router
        .get(START)
        .handler(
            OAuth2AuthHandler.create(vertx, oauth, config.publicUrl() + CALLBACK)
                .setupCallback(callback)
                .pkceVerifierLength(64)
                .withScopes(provider.scopes));
    return new Client(oauth, router);
  }

  /** Keeps the handler's session in a cookie, because the browser may return to another node. */
  private void resumeFlow(RoutingContext context) {
    Session flow =
        new SharedDataSessionImpl(VertxContextPRNG.current(vertx), FLOW_SECONDS * 1_000, 16);
    Cookie saved = context.request().getCookie(FLOW_COOKIE);
    String[] parts = (saved == null ? "" : saved.getValue()).split("\\.", -1);
    boolean isCallback = CALLBACK.equals(context.request().path());
    if (isCallback && parts.length == 2) {
      flow.put("state", parts[0])
          .put("pkce", parts[1])
          .put("redirect_uri", config.publicUrl() + "/");
    }
    ((RoutingContextInternal) context).setSession(flow);
    boolean isSecure = config.publicUrl().startsWith("https:");
    context.addHeadersEndHandler(head -> {
      String value = isCallback ? "" : flow.<String>get("state") + "." + flow.<String>get("pkce");
      context
          .response()
          .addCookie(
              Cookie.cookie(FLOW_COOKIE, value)
                  .setHttpOnly(true)
                  .setSecure(isSecure)
                  .setSameSite(CookieSameSite.LAX)
                  .setMaxAge(isCallback ? 0 : FLOW_SECONDS));
      if (context.user() != null
          && context.user().principal().getMap().get("cookie") instanceof Cookie session) {
        context.response().addCookie(session.setSecure(isSecure));
      }
    });
    context.next();
  }

  /** Whether the request was not at fault, so that another try may succeed. */
  private static boolean isTemporary(@Nullable Throwable cause) {
    return cause instanceof FairQueue.FullException
        || cause instanceof StorageQuota.FullException
        || cause instanceof NotDurableException
        || (cause instanceof AuthenticationException refusal && refusal.retryAfterMillis() > 0);
  }

  /** A person reads this, so it is text. */
  private void fail(HttpServerRequest request, int status, @Nullable Throwable cause) {
    String why =
        cause == null
            ? "the request is invalid"
            : cause instanceof AuthenticationException
                    || cause instanceof FairQueue.FullException
                    || cause instanceof StorageQuota.FullException
                ? String.valueOf(cause.getMessage())
                : Outbound.describe(cause);
    request
        .response()
        .setStatusCode(isTemporary(cause) ? 503 : status)
        .putHeader("content-type", "text/plain; charset=utf-8")
        .putHeader("x-content-type-options", "nosniff")
        .end(
            "The sign-in with the provider has failed: "
                + why
                + "\n\nTry again, or use a token, at "
                + config.publicUrl()
                + "/\n")
        .otherwiseEmpty();
  }
}
