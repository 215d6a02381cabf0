package io.phial.node.api;

import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.node.admin.AdminWriter;
import io.phial.node.admin.Expectations;
import io.phial.node.admin.NodeRemoval;
import io.phial.node.auth.Rights;
import io.phial.node.config.ControllerStatus;
import io.phial.node.config.Expectation;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.ProbeSecrets;
import io.phial.node.config.ProbeTarget;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.http.HttpIngress;
import io.phial.node.limits.FairQueue;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.node.probe.ProbeExecutor;
import io.phial.node.replication.NotDurableException;
import io.phial.node.replication.StorageQuota;
import io.phial.node.routing.ReportSink;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Serves {@code /v1/expectations} on the API's event loop, and logs who changed what. */
public final class ExpectationsApi {

  private static final String NEW_URL_HINT =
      "; try again, with new-url=true or --new-url if you still need a ping URL";

  /** A little more than the usual timeout of a probe, and less than that of a command. */
  private static final long FIRST_CALL_SECONDS_MAX = ProbeTarget.USUAL.toSeconds() + 1;

  /** A response that is not ready when the request's handler returns. */
  record Outcome(int status, Object body) {}

  private record Confirmed(Map<String, Object> fields, @Nullable ProbeTarget probe) {}

  private final Expectations table;
  private final NodeRemoval nodeRemoval;
  private final Supplier<Future<ExpectationsResponse>> counts;
  private final ReportSink reports;
  private final String publicUrl;
  private final ProbeAllowList networks;
  private final BiFunction<String, Rights, Future<Boolean>> retireAlerts;
  private final ProbeExecutor calls;
  private final FairQueue firstCalls = new FairQueue("first calls", 32, 0);

  /** Creates the endpoints. The counts must not fail. */
  public ExpectationsApi(
      Vertx vertx,
      Expectations table,
      NodeRemoval nodeRemoval,
      Supplier<Future<ExpectationsResponse>> counts,
      ReportSink reports,
      NodeConfig config,
      BiFunction<String, Rights, Future<Boolean>> retireAlerts) {
    this.retireAlerts = retireAlerts;
    this.table = table;
    this.nodeRemoval = nodeRemoval;
    this.counts = counts;
    this.reports = reports;
    this.publicUrl = config.publicUrl();
    this.networks = ProbeAllowList.of(config);
    this.calls = new ProbeExecutor(vertx, networks);
  }

  void addTo(HttpRoutes routes, HttpResponses answers, HttpIngress pings, FairQueue lists, NodeQueries queries) {
    var unknownPings = new FairQueue("unknown ping URLs", 32, 256);
    routes.others(new JobPingEndpoint(table, pings, routes, unknownPings)::take);
    routes.add(
        "listExpectations",
        (request, parameters, rights) ->
            answers.later(
                request,
                answers.inTurn(lists, request, rights.tenant(), () -> readableBy(rights)),
                found ->
                    answers.json(
                        request,
                        200,
                        found.select(
                            parameters.getOrDefault("prefix", ""),
                            parameters.get("kind"),
                            Integer.parseInt(parameters.get("limit"))))));
    routes.add(
        "expect",
        (request, parameters, rights) ->
            withSecrets(request, parameters)
                .onSuccess(all -> expect(answers, request, all, rights))
                .onFailure(cause -> answers.failed(request, cause)));
    routes.add(
        "forget",
        (request, parameters, rights) -> {
          String id = BeatUrlParameters.id(Objects.requireNonNull(parameters.get("id")));
          boolean isNode = rights.admin() && nodeRemoval.canDeclare(id);
          answer(
              answers,
              request,
              isNode ? declareGone(request, id, rights) : forget(request, id, rights));
        });
  }

  Future<ExpectationsResponse> readableBy(Rights rights) {
    return counts.get().map(all -> all.within(rights));
  }

  /** Adds the secrets to the parameters. They come as the body, because URLs get logged. */
  private static Future<Map<String, String>> withSecrets(
      HttpServerRequest request, Map<String, String> parameters) throws InvalidParameterException {
    String length = request.getHeader("content-length");
    if (!Boolean.parseBoolean(parameters.get("with-secrets"))) {
      RequestGuard.refuseBody(request, "?min=2");
      return Future.succeededFuture(parameters);
    } else if (request.headers().contains("transfer-encoding")
        || (length != null && Long.parseLong(length) > ProbeSecrets.BYTES_MAX)) {
      throw new InvalidParameterException(ProbeSecrets.RULE + ", with a Content-Length");
    }
    return request
        .body()
        .map(body -> {
          parameters.put(ProbeSecrets.OPTION, body.toString());
          return parameters;
        });
  }

  private void expect(
      HttpResponses answers,
      HttpServerRequest request,
      Map<String, String> parameters,
      Rights rights) {
    try {
      answers.later(
          request,
          store(request, parameters, rights).recover(ExpectationsApi::explain),
          done -> {
            if (!(done.body() instanceof Confirmed confirmed)) {
              answers.error(request, done.status(), done.body().toString());
              return;
            }
            boolean isAsked = Boolean.parseBoolean(parameters.get("first-call"));
            callFirst(rights, isAsked ? confirmed.probe() : null, confirmed.fields())
                .onComplete(called -> answers.json(request, 200, confirmed.fields()));
          });
    } catch (InvalidParameterException e) {
      answers.error(request, 400, String.valueOf(e.getMessage()));
    }
  }

  /** Adds the result of one call, if that comes soon. It counts for no verdict. */
  private Future<?> callFirst(
      Rights rights, @Nullable ProbeTarget probe, Map<String, Object> fields) {
    if (probe == null) {
      return Future.succeededFuture();
    }
    return firstCalls
        .run(rights.tenant(), () -> calls.call(rights.tenant(), probe, certificateEnd -> {}))
        .timeout(FIRST_CALL_SECONDS_MAX, TimeUnit.SECONDS)
        .map(result ->
            fields.put(
                "firstResult", Map.of("outcome", result.outcome(), "cause", result.cause())));
  }

  private Future<Outcome> store(
      HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    // 122 random bits, in the form that some tools insist on.
    String secret = UUID.randomUUID().toString();
    String id = Objects.requireNonNull(parameters.get("id"));
    Expectation before = table.all().getOrDefault(id, table.groups().get(Expectation.groupOf(id)));
    // An error about the merged options must not describe another tenant's expectation.
    Map<String, String> options =
        before == null || !rights.mayExpect(before.scope())
            ? parameters
            : before.keptIn(parameters);
    Expectation wanted;
    try {
      wanted = Expectation.of(id, options).withSecretHash(Expectation.hashOf(secret));
    } catch (IllegalArgumentException e) {
      throw new InvalidParameterException(String.valueOf(e.getMessage()));
    }
    if (!rights.mayExpect(wanted.scope())) {
      return forbidden(wanted.id());
    } else if (wanted.management() != null
        && !parameters.containsKey(ControllerStatus.OPTION)
        && !wanted.withSecretHash("").equals(before)) {
      String controller = wanted.management().controller();
      return Future.succeededFuture(
          new Outcome(
              409,
              wanted.id()
                  + " is managed by "
                  + controller
                  + "; change the annotations of its workload"));
    } else if (wanted.probe() != null && !rights.probe()) {
      return Future.succeededFuture(
          new Outcome(
              403, "this request needs the probe right, because it makes a node call an address"));
    }
    String refusal =
        wanted.probe() == null ? null : networks.refusal(wanted.probe().url().bareHost());
    if (refusal != null) {
      throw new InvalidParameterException(refusal);
    }
    return table
        .put(
            wanted,
            Boolean.parseBoolean(parameters.get("new-url")),
            AdminApi.author(request, rights),
            rights::mayExpect)
        .map(result -> {
          Expectation stored = result.expectation();
          Map<String, Object> body = new HashMap<>(Map.of("id", stored.id(), "min", stored.min()));
          String change = "expects " + stored.describe();
          if (stored.schedule() != null) {
            body.put("schedule", stored.scheduleOptions());
          } else if (stored.probe() != null) {
            body.put("probe", stored.probe().shownOptions());
          }
          if (before != null
              && before.isGroup()
              && !stored.isGroup()
              && before.id().equals(stored.id())) {
            body.put("replacedMin", before.min());
          }
          if (result.hasNewSecret()) {
            body.put("pingPath", Expectation.PING_PATH + secret);
            if (!publicUrl.isEmpty()) {
              body.put("pingUrl", publicUrl + Expectation.PING_PATH + secret);
            }
            change += " with a new ping URL";
          }
          if (result.isNews() || stored.management() == null) {
            AdminApi.audit(request, rights, change);
          }
          return new Outcome(200, new Confirmed(body, stored.probe()));
        })
        .recover(cause ->
            cause instanceof NotDurableException && wanted.schedule() != null
                ? Future.succeededFuture(new Outcome(503, cause.getMessage() + NEW_URL_HINT))
                : Future.failedFuture(cause));
  }

  private Future<Outcome> forget(HttpServerRequest request, String id, Rights rights) {
    if (rights.expect().isEmpty()) {
      return forbidden(id);
    }
    return table
        .forget(id, AdminApi.author(request, rights), rights::mayExpect)
        .compose(removed ->
            (rights.mayExpect(id) ? retire(id) : Future.succeededFuture(false))
                .onSuccess(done -> AdminApi.audit(request, rights, "forgets " + id))
                .compose(retired ->
                    endAlerts(id, rights, AdminApi.author(request, rights), removed, retired)));
  }

  private Future<Outcome> endAlerts(
      String id, Rights rights, AdminWriter.Author author, boolean removed, boolean retired) {
    if (!removed && !retired && rights.admin() && nodeRemoval.isLive(id)) {
      return Future.succeededFuture(
          new Outcome(409, "node " + id + " is ALIVE; only a silent node can be declared gone"));
    }
    return retireAlerts
        .apply(id, rights)
        .map(alerted -> {
          if (!removed && (retired || alerted)) {
            table.record(id, "forgets " + id, author);
          }
          return forgotten(removed, retired, alerted, false);
        });
  }

  /** A client with the same id takes a second call. */
  private Future<Outcome> declareGone(HttpServerRequest request, String id, Rights rights) {
    return nodeRemoval
        .declare(id, AdminApi.author(request, rights).name())
        .onSuccess(alerted -> AdminApi.audit(request, rights, "declares node " + id + " gone"))
        .map(alerted -> forgotten(false, false, alerted, true));
  }

  private static Outcome forgotten(
      boolean removed, boolean retired, boolean alerted, boolean gone) {
    return new Outcome(
        200, Map.of("removed", removed, "retired", retired, "alerted", alerted, "gone", gone));
  }

  /** Retires a job or a DEAD service. That ends its alarms and gives it the usual retention. */
  private Future<Boolean> retire(String id) {
    return reports
        .request(Report.Goodbye.retire(id))
        .compose(reply ->
            reply instanceof Reply.Refused
                ? Future.failedFuture("the owner did not confirm: " + reply)
                : Future.succeededFuture(reply instanceof Reply.Applied));
  }

  static Future<Outcome> forbidden(String id) {
    return Future.succeededFuture(
        new Outcome(403, "this request needs the expect right for " + id));
  }

  private static Future<Outcome> explain(Throwable cause) {
    String message = String.valueOf(cause.getMessage());
    return switch (cause) {
      case AdminWriter.RefusedException _, StorageQuota.FullException _ ->
          Future.succeededFuture(new Outcome(409, message));
      case Expectations.ForbiddenException _ -> forbidden(message);
      case NotDurableException _ -> Future.succeededFuture(new Outcome(503, message));
      default -> Future.failedFuture(cause);
    };
  }

  static void answer(HttpResponses answers, HttpServerRequest request, Future<Outcome> outcome) {
    answers.later(
        request,
        outcome.recover(ExpectationsApi::explain),
        done -> {
          if (done.status() == 200) {
            answers.json(request, 200, done.body());
          } else {
            answers.error(request, done.status(), done.body().toString());
          }
        });
  }
}
