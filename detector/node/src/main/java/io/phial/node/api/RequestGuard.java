package io.phial.node.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.node.auth.AdminToken;
import io.phial.node.auth.AuthenticationException;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.OriginPolicy;
import io.phial.node.auth.Rights;
import io.phial.node.auth.SignIn;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.logging.RateLimitedLog;
import io.phial.node.sockets.ConnectionCloser;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.net.SocketAddress;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the rights of each request and refuses those that lack one (RFC 6750). One event loop. */
final class RequestGuard {
  private static final Logger LOG = LoggerFactory.getLogger(RequestGuard.class);
  private static final String CHALLENGE = "Bearer realm=\"phial\"";
  private static final long RECHECK_MILLIS = 1_000;

  private final Vertx vertx;
  private final Authenticator authenticator;
  private final HttpResponses answers;
  private final RateLimitedLog log = new RateLimitedLog(LOG);
  private @Nullable SignIn signIn;
  private @Nullable AdminToken adminToken;

  RequestGuard(Vertx vertx, Authenticator authenticator, HttpResponses answers) {
    this.vertx = vertx;
    this.authenticator = authenticator;
    this.answers = answers;
  }

  /** Accepts the cookies of the page too. */
  void accept(SignIn cookies) {
    signIn = cookies;
  }

  /** Accepts the token of the node's own user too. */
  void accept(AdminToken token) {
    adminToken = token;
  }

  /** Passes the caller's rights on if they include the required one, and otherwise answers. */
  void admit(HttpServerRequest request, RequiredRight required, Consumer<Rights> admitted) {
    if (required == RequiredRight.PUBLIC) {
      admitted.accept(Rights.NONE);
      return;
    }
    Future<Rights> found = authenticate(request);
    if (found.isComplete()) {
      decide(request, required, found, admitted);
      return;
    }
    // The body must wait until its handler is set.
    request.pause();
    found.onComplete(done -> {
      try {
        // A job may send its beat and close without waiting for the response.
        if (required == RequiredRight.BEAT || !request.response().closed()) {
          decide(request, required, found, admitted);
        }
      } catch (RuntimeException e) {
        answers.failed(request, e);
      }
      request.resume();
    });
  }

  private Future<Rights> authenticate(HttpServerRequest request) {
    String bearer = Authenticator.bearer(request.getHeader("authorization"));
    if (bearer != null && adminToken != null) {
      SocketAddress own = request.connection().localAddress();
      if (adminToken.accepts(bearer, own.hostAddress(), own.port())) {
        return Future.succeededFuture(Rights.OWN_USER);
      }
    }
    return signIn != null && signIn.isUsedBy(request)
        ? signIn.authenticate(request)
        : authenticator.authenticate(request);
  }

  private void decide(
      HttpServerRequest request,
      RequiredRight required,
      Future<Rights> found,
      Consumer<Rights> admitted) {
    if (found.failed()) {
      unverified(request, found.cause());
      return;
    }
    Rights rights = found.result();
    String missing = required.missingFrom(rights);
    if (missing != null && rights.equals(Rights.NONE)) {
      challenge(request, "send a token with " + missing + " as Authorization: Bearer");
    } else if (missing != null && authenticator.isOpen()) {
      demandAdminToken(request);
    } else if (missing != null) {
      refuse(request, rights, 403, "this request needs " + missing);
    } else if (required == RequiredRight.ADMIN && request.getHeader("origin") != null) {
      refuse(request, 403, "web pages cannot administer a node");
    } else {
      admitted.accept(rights);
      // A beat speaks only for the id that it already has.
      if (required != RequiredRight.BEAT && !authenticator.isOpen()) {
        endWithRights(request, rights);
      }
    }
  }

  /** Refuses a caller of an open node that wants to administer it. */
  void demandAdminToken(HttpServerRequest request) {
    challenge(
        request,
        "only the node's own user may do this; run 'phial' as that user on the node's machine,"
            + " or send the token in the file admin-token of node.data-dir");
  }

  /** Answers 401. If the command line on this machine asks, it learns where the admin token is. */
  private void challenge(HttpServerRequest request, String reason) {
    request.response().putHeader("www-authenticate", CHALLENGE);
    Path file = adminToken == null ? null : adminToken.file();
    String own = request.connection().localAddress().hostAddress();
    if (file != null
        && request.headers().contains(AdminToken.FILE_HEADER)
        && OriginPolicy.isLocal(host(request), own, request::getHeader)) {
      request
          .response()
          .putHeader(AdminToken.FILE_HEADER, URLEncoder.encode(file.toString(), UTF_8));
      // This is the first half of a usual command, so it is not worth a warning.
      send(request, 401, reason);
    } else {
      refuse(request, 401, reason);
    }
  }

  /** Ends a stream, or refuses a request that still waits, once its rights have ended. */
  private void endWithRights(HttpServerRequest request, Rights rights) {
    HttpServerResponse response = request.response();
    if (response.ended() || response.closed()) {
      return;
    }
    String reason = rights.whyInvalid();
    if (reason == null) {
      long leftMillis = Math.max(1, rights.expiresAtMillis() - System.currentTimeMillis());
      vertx.setTimer(Math.min(RECHECK_MILLIS, leftMillis), id -> endWithRights(request, rights));
    } else if (response.headWritten()) {
      response.end().onFailure(cause -> response.reset());
    } else {
      unverified(request, new AuthenticationException("the token or certificate " + reason));
    }
  }

  /** Answers a request whose credentials were refused, or could not be checked. */
  void unverified(HttpServerRequest request, Throwable cause) {
    if (!(cause instanceof AuthenticationException refused)) {
      answers.failed(request, cause);
    } else if (refused.retryAfterMillis() > 0) {
      int seconds = (refused.retryAfterMillis() + 999) / 1000;
      request.response().putHeader("retry-after", Integer.toString(seconds));
      refuse(request, 503, String.valueOf(refused.getMessage()));
    } else {
      if (Authenticator.bearer(request.getHeader("authorization")) == null) {
        // The client can show another certificate only on a new connection.
        ConnectionCloser.afterAnswer(request);
      }
      request.response().putHeader("www-authenticate", CHALLENGE + ", error=\"invalid_token\"");
      refuse(request, 401, String.valueOf(refused.getMessage()));
    }
  }

  /** Sends a problem document and logs it at a limited rate. */
  void refuse(HttpServerRequest request, int status, String reason) {
    refuse(request, Rights.NONE, status, reason);
  }

  /** Logs a refusal at a limited rate, with the caller's name if it has one. */
  void logRefusal(HttpServerRequest request, Rights rights, String reason) {
    String caller = (rights.subject().isEmpty() ? "" : rights.caller() + " at ") + host(request);
    log.warn(caller, "refused an HTTP request from " + caller + ": " + reason, System.nanoTime());
  }

  /** Refuses a caller whose credentials are valid. */
  void refuse(HttpServerRequest request, Rights rights, int status, String reason) {
    logRefusal(request, rights, reason);
    send(request, status, reason);
  }

  private void send(HttpServerRequest request, int status, String reason) {
    if (!isRead(request)) {
      // Skip the body.
      ConnectionCloser.afterAnswer(request);
    }
    answers.error(request, status, reason);
  }

  /** Throws if the request has a body, whose parameters would otherwise be ignored. */
  static void refuseBody(HttpServerRequest request, String example)
      throws InvalidParameterException {
    String length = request.getHeader("content-length");
    if (length != null && !length.equals("0")) {
      throw new InvalidParameterException(
          "give the parameters in the URL, as " + example + ", and send no body");
    }
  }

  static boolean isRead(HttpServerRequest request) {
    return request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
  }

  private static String host(HttpServerRequest request) {
    return request.connection().remoteAddress().hostAddress();
  }

  /** True for a read that does not rely on a client certificate, which browsers add unasked. */
  static boolean isHarmless(HttpServerRequest request) {
    return isRead(request)
        && (Authenticator.bearer(request.getHeader("authorization")) != null
            || !OriginPolicy.hasCertificate(request.sslSession()));
  }
}
