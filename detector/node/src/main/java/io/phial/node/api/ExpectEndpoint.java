package io.phial.node.api;

import io.phial.node.admin.Expectations;
import io.phial.node.api.ExpectationsApi.Outcome;
import io.phial.node.auth.Rights;
import io.phial.node.config.ControllerStatus;
import io.phial.node.config.Expectation;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.ProbeSecrets;
import io.phial.node.config.ProbeTarget;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.HttpProblem;
import io.phial.node.limits.FairQueue;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.node.probe.PinnedAddresses;
import io.phial.node.probe.ProbeExecutor;
import io.phial.node.replication.NotDurableException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Serves the PUT and the PATCH of an expectation on the API's event loop. */
final class ExpectEndpoint {
  private static final String NEW_URL_HINT =
      "; try again, with new-url=true or --new-url if you still need a ping URL";

  /** A little more than the usual timeout of a probe, and less than that of a command. */
  private static final long FIRST_CALL_SECONDS_MAX = ProbeTarget.USUAL.toSeconds() + 1;

  private static final long LOOK_UP_SECONDS_MAX = 2;

  private record Confirmed(Map<String, Object> fields, @Nullable ProbeTarget probe) {}

  private record Call(HttpServerRequest request, Map<String, String> parameters, Rights rights) {
    /** The group {@code shop/web/} is stored as {@code shop/web}, and replaces what has that id. */
    String id() {
      String id = Objects.requireNonNull(parameters.get("id"));
      return parameters.getOrDefault("min", "0").equals("0") ? id : Expectation.groupOf(id);
    }

    boolean isPatch() {
      return request.method().equals(HttpMethod.PATCH);
    }

    boolean has(String flag) {
      return Boolean.parseBoolean(parameters.get(flag));
    }
  }

  /** Carries a problem document out of the replicated store's loop. */
  private static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final transient Outcome outcome;

    Refusal(int status, String detail) {
      this(HttpProblem.of(status, detail));
    }

    Refusal(JsonObject problem) {
      super(null, null, false, false);
      outcome = new Outcome(problem.getInteger("status"), problem);
    }
  }

  private final Expectations table;
  private final PinnedAddresses pins;
  private final NodeQueries queries;
  private final HttpResponses answers;
  private final String publicUrl;
  private final ProbeAllowList networks;
  private final ProbeExecutor calls;
  private final FairQueue firstCalls = new FairQueue("first calls", 32, 0);

  ExpectEndpoint(
      Vertx vertx,
      Expectations table,
      PinnedAddresses pins,
      NodeConfig config,
      NodeQueries queries,
      HttpResponses answers) {
    this.table = table;
    this.pins = pins;
    this.queries = queries;
    this.answers = answers;
    this.publicUrl = config.publicUrl();
    this.networks = ProbeAllowList.of(config);
    this.calls = new ProbeExecutor(vertx, networks);
  }

  void addTo(HttpRoutes routes) {
    routes.add("expect", this::take);
    routes.add("changeExpectation", this::take);
  }

  private void take(HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    Call call = new Call(request, parameters, rights);
    Future<Void> checked =
        readSecrets(call)
            .compose(_ -> call.isPatch() ? Future.succeededFuture() : checkClient(call));
    // The time limit of the answer must not begin before the write; see AdminWriter.
    checked.onComplete(_ -> answer(call, checked.compose(_ -> store(call))));
  }

  /** Adds the secrets to the parameters. They come as the body, because URLs get logged. */
  private static Future<?> readSecrets(Call call) throws InvalidParameterException {
    HttpServerRequest request = call.request;
    String length = request.getHeader("content-length");
    if (!call.has("with-secrets")) {
      RequestGuard.refuseBody(request, "?min=2");
      return Future.succeededFuture();
    } else if (request.headers().contains("transfer-encoding")
        || (length != null && Long.parseLong(length) > ProbeSecrets.BYTES_MAX)) {
      throw new InvalidParameterException(ProbeSecrets.RULE + ", with a Content-Length");
    }
    return request.body().map(body -> call.parameters.put(ProbeSecrets.OPTION, body.toString()));
  }

  /** Fails if a new job or probe would take over a client, and the caller has not allowed that. */
  private Future<Void> checkClient(Call call) {
    Expectation wanted = wanted(call);
    Replacement allowed = Replacement.of(call.parameters);
    if (!allowed.needsClient(table.find(call.id()), wanted)) {
      return Future.succeededFuture();
    }
    var lookUp = queries.client(wanted.id(), false).timeout(LOOK_UP_SECONDS_MAX, TimeUnit.SECONDS);
    return Future.fromCompletionStage(lookUp.toCompletionStage(), Vertx.currentContext())
        .transform(found -> {
          JsonObject problem =
              found.failed()
                  ? allowed.refusalIfUndecided(wanted)
                  : found.result().map(client -> allowed.refusal(client, wanted)).orElse(null);
          return problem == null
              ? Future.succeededFuture()
              : Future.failedFuture(new Refusal(problem));
        });
  }

  /** Returns what a call makes of the present expectation, or throws a {@link Refusal}. */
  private Expectation wanted(Call call) {
    Expectation before = table.find(call.id());
    // An error about the merged options must not describe another tenant's expectation.
    Expectation own = before != null && call.rights.mayExpect(before.scope()) ? before : null;
    if (call.isPatch() && own == null) {
      throw before == null && call.rights.mayExpect(call.id())
          ? new Refusal(404, call.id() + " is not expected")
          : forbidden(call.id());
    }
    Expectation wanted = merged(call, own);
    if (!call.rights.mayExpect(wanted.scope())) {
      throw forbidden(wanted.id());
    } else if (wanted.management() != null
        && !call.parameters.containsKey(ControllerStatus.OPTION)
        && !wanted.equals(before)) {
      String controller = wanted.management().controller();
      throw new Refusal(
          409,
          wanted.id()
              + " is managed by "
              + controller
              + "; change the annotations of its workload");
    } else if (own != null && call.isPatch() && own.kind() != wanted.kind()) {
      throw new Refusal(409, own.id() + " is a " + own.kind().word() + "; forget it first");
    } else if (wanted.probe() != null && !call.rights.probe()) {
      throw new Refusal(
          403, "this request needs the probe right, because it makes a node call an address");
    }
    String refusal =
        wanted.probe() == null ? null : networks.refusal(wanted.probe().url().bareHost());
    if (refusal != null) {
      throw new Refusal(400, refusal);
    }
    JsonObject taken =
        own == null || call.isPatch() ? null : Replacement.of(call.parameters).refusal(own, wanted);
    if (taken != null) {
      throw new Refusal(taken);
    }
    return wanted;
  }

  private static Expectation merged(Call call, @Nullable Expectation before) {
    Map<String, String> change = new HashMap<>(call.parameters);
    try {
      change.computeIfPresent(
          "url", (_, url) -> ProbeTarget.unmasked(url, before == null ? null : before.probe()));
      return Expectation.of(
          call.id(),
          before == null
              ? change
              : call.isPatch() ? before.editedBy(change) : before.keptIn(change));
    } catch (IllegalArgumentException e) {
      throw new Refusal(400, String.valueOf(e.getMessage()));
    }
  }

  private static Refusal forbidden(String id) {
    return new Refusal(403, "this request needs the expect right for " + id);
  }

  private Future<Outcome> store(Call call) {
    // 122 random bits, in the form that some tools insist on.
    String secret = UUID.randomUUID().toString();
    boolean isNewUrl = call.has("new-url");
    boolean mayGetUrl = isNewUrl || (!call.isPatch() && wanted(call).schedule() != null);
    return table
        .put(
            () -> wanted(call).withSecretHash(Expectation.hashOf(secret)),
            isNewUrl,
            AdminApi.author(call.request, call.rights),
            call.rights::mayExpect)
        .map(result -> {
          Expectation stored = result.expectation();
          if (result.isNews() || stored.management() == null) {
            String url = result.hasNewSecret() ? " with a new ping URL" : "";
            AdminApi.audit(call.request, call.rights, "expects " + stored.describe() + url);
          }
          return new Outcome(200, new Confirmed(reply(call, result, secret), stored.probe()));
        })
        .recover(cause ->
            cause instanceof NotDurableException && mayGetUrl
                ? Future.succeededFuture(new Outcome(503, cause.getMessage() + NEW_URL_HINT))
                : Future.failedFuture(cause));
  }

  private Map<String, Object> reply(Call call, Expectations.Stored result, String secret) {
    Expectation stored = result.expectation();
    Map<String, Object> body = new HashMap<>(Map.of("id", stored.id(), "min", stored.min()));
    if (stored.schedule() != null) {
      body.put("schedule", stored.scheduleOptions());
      body.put("defaulted", stored.defaulted());
    } else if (stored.probe() != null) {
      body.put("probe", stored.probeOptions());
    }
    Expectation before = result.before();
    if (before != null && !before.effectiveOptions().equals(stored.effectiveOptions())) {
      if (call.rights.mayRead(before.scope())) {
        body.put("replaced", before.describe());
      }
      if (before.isGroup() && !stored.isGroup()) {
        body.put("replacedMin", before.min());
      }
    }
    if (result.hasNewSecret()) {
      body.put("pingPath", Expectation.PING_PATH + secret);
      if (!publicUrl.isEmpty()) {
        body.put("pingUrl", publicUrl + Expectation.PING_PATH + secret);
      }
    }
    return body;
  }

  private void answer(Call call, Future<Outcome> outcome) {
    HttpServerRequest request = call.request;
    answers.later(
        request,
        outcome.recover(cause ->
            cause instanceof Refusal refusal
                ? Future.succeededFuture(refusal.outcome)
                : ExpectationsApi.explain(cause)),
        done -> {
          if (done.body() instanceof Confirmed(var fields, var probe)) {
            callFirst(call.rights, call.has("first-call") ? probe : null, fields)
                .onComplete(called -> answers.json(request, 200, fields));
          } else {
            ExpectationsApi.send(answers, request, done);
          }
        });
  }

  /** Adds the result of one call, if that comes soon. It counts for no verdict. */
  private Future<?> callFirst(
      Rights rights, @Nullable ProbeTarget probe, Map<String, Object> fields) {
    if (probe == null) {
      return Future.succeededFuture();
    }
    var pin = pins.of(String.valueOf(fields.get("id")), probe);
    return firstCalls
        .run(rights.tenant(), () -> calls.call(rights.tenant(), probe, pin, certificateEnd -> {}))
        .timeout(FIRST_CALL_SECONDS_MAX, TimeUnit.SECONDS)
        .map(result ->
            fields.put(
                "firstResult", Map.of("outcome", result.outcome(), "cause", result.cause())));
  }
}
