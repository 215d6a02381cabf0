package io.phial.node.api;

import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.node.admin.AdminWriter;
import io.phial.node.admin.Expectations;
import io.phial.node.admin.NodeRemoval;
import io.phial.node.auth.Rights;
import io.phial.node.config.NodeConfig;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.HttpProblem;
import io.phial.node.ingress.http.HttpIngress;
import io.phial.node.limits.FairQueue;
import io.phial.node.probe.PinnedAddresses;
import io.phial.node.replication.NotDurableException;
import io.phial.node.replication.StorageQuota;
import io.phial.node.routing.ReportSink;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Serves {@code /v1/expectations} on the API's event loop, and logs who changed what. */
public final class ExpectationsApi {

  /** A response that is not ready when the request's handler returns. */
  record Outcome(int status, Object body) {}

  private final Expectations table;
  private final NodeRemoval nodeRemoval;
  private final Supplier<Future<ExpectationsResponse>> counts;
  private final ReportSink reports;
  private final Vertx vertx;
  private final PinnedAddresses pins;
  private final NodeConfig config;
  private final BiFunction<String, Rights, Future<Boolean>> retireAlerts;

  /** Creates the endpoints. The counts must not fail. */
  public ExpectationsApi(
      Vertx vertx,
      Expectations table,
      NodeRemoval nodeRemoval,
      Supplier<Future<ExpectationsResponse>> counts,
      ReportSink reports,
      PinnedAddresses pins,
      NodeConfig config,
      BiFunction<String, Rights, Future<Boolean>> retireAlerts) {
    this.retireAlerts = retireAlerts;
    this.table = table;
    this.nodeRemoval = nodeRemoval;
    this.counts = counts;
    this.reports = reports;
    this.vertx = vertx;
    this.pins = pins;
    this.config = config;
  }

  void addTo(
      HttpRoutes routes,
      HttpResponses answers,
      HttpIngress pings,
      FairQueue lists,
      NodeQueries queries) {
    var unknownPings = new FairQueue("unknown ping URLs", 32, 256);
    routes.others(new JobPingEndpoint(table, pings, routes, unknownPings)::take);
    routes.add(
        "listExpectations",
        (request, parameters, rights) ->
            answers.later(
                request,
                answers.inTurn(lists, request, rights.tenant(), () -> readableBy(rights)),
                found -> answers.json(request, 200, found.select(parameters))));
    new ExpectEndpoint(vertx, table, pins, config, queries, answers).addTo(routes);
    routes.add(
        "forget",
        (request, parameters, rights) -> {
          String id = BeatUrlParameters.id(Objects.requireNonNull(parameters.get("id")));
          boolean isNode = nodeRemoval.canDeclare(id);
          if (isNode && rights.admin()) {
            answer(answers, request, declareGone(request, id, rights));
          } else if (isNode && rights.equals(Rights.ALL)) {
            routes.demandAdminToken(request);
          } else {
            answer(answers, request, forget(request, id, rights));
          }
        });
  }

  Future<ExpectationsResponse> readableBy(Rights rights) {
    return counts.get().map(all -> all.within(rights));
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
    boolean mayMeanNode = rights.admin() || rights.equals(Rights.ALL);
    if (!removed && !retired && mayMeanNode && nodeRemoval.isLive(id)) {
      return Future.succeededFuture(
          new Outcome(409, "node " + id + " is ALIVE; only a silent node can be forgotten"));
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
        .onSuccess(alerted -> AdminApi.audit(request, rights, "forgets node " + id))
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

  static Future<Outcome> explain(Throwable cause) {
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
        request, outcome.recover(ExpectationsApi::explain), done -> send(answers, request, done));
  }

  /** The body of a refusal is a problem document, or its detail. */
  static void send(HttpResponses answers, HttpServerRequest request, Outcome outcome) {
    if (outcome.status() == 200) {
      answers.json(request, 200, outcome.body());
    } else if (outcome.body() instanceof JsonObject problem) {
      answers.send(request, outcome.status(), HttpProblem.CONTENT_TYPE, problem.toBuffer());
    } else {
      answers.error(request, outcome.status(), outcome.body().toString());
    }
  }
}
