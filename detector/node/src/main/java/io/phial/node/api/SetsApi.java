package io.phial.node.api;

import io.phial.node.admin.Expectations;
import io.phial.node.admin.SetApplier;
import io.phial.node.admin.SetPlan;
import io.phial.node.admin.SetPlan.Extent;
import io.phial.node.admin.SetPlan.Problem;
import io.phial.node.api.ExpectationsApi.Outcome;
import io.phial.node.auth.Rights;
import io.phial.node.config.DeclarationReader;
import io.phial.node.config.DeclarationWriter;
import io.phial.node.config.DeclaredExpectation;
import io.phial.node.config.DeclaredSet;
import io.phial.node.config.Expectation;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.ingress.HttpProblem;
import io.phial.node.limits.FairQueue;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.node.sockets.ConnectionCloser;
import io.phial.protocol.ClientIds;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Applies, compares and exports sets of entries, on the API's event loop. */
public final class SetsApi {
  private static final String YAML = "application/yaml";
  private static final long BODY_SECONDS_MAX = 30;
  private static final long LOOK_UP_SECONDS_MAX = 2;
  private static final int LOOK_UPS_AT_ONCE = 64;
  private static final int ERRORS_SHOWN_MAX = 1_000;

  private final Vertx vertx;
  private final SetApplier applier;
  private final Expectations table;
  private final NodeQueries queries;
  private final ProbeAllowList networks;

  /** Each holds a whole file in memory, parsed. */
  private final FairQueue files = new FairQueue("files", 1, 32);

  private record Call(
      HttpServerRequest request, Map<String, String> parameters, Rights rights, boolean isDryRun) {
    boolean has(String flag) {
      return Boolean.parseBoolean(parameters.get(flag));
    }
  }

  /** Creates the endpoints. */
  public SetsApi(
      Vertx vertx,
      SetApplier applier,
      Expectations table,
      NodeQueries queries,
      ProbeAllowList networks) {
    this.vertx = vertx;
    this.applier = applier;
    this.table = table;
    this.queries = queries;
    this.networks = networks;
  }

  void addTo(HttpRoutes routes, HttpResponses answers) {
    routes.add(
        "apply",
        (request, parameters, rights) ->
            take(new Call(request, parameters, rights, false), answers));
    routes.add(
        "diff",
        (request, parameters, rights) ->
            take(new Call(request, parameters, rights, true), answers));
    routes.add(
        "export",
        (request, parameters, rights) ->
            answers
                .inTurn(
                    files,
                    request,
                    rights.tenant(),
                    () ->
                        table
                            .whenSure()
                            .compose(_ ->
                                vertx.executeBlocking(() -> export(parameters, rights), false)))
                .onSuccess(file -> answers.send(request, 200, YAML, file))
                .onFailure(cause -> answers.failed(request, cause)));
  }

  private Buffer export(Map<String, String> parameters, Rights rights) {
    String prefix = parameters.getOrDefault("prefix", "");
    String name = parameters.get("set");
    List<DeclaredSet> sets =
        applier
            .export(scope -> ClientIds.hasPrefix(scope, prefix) && rights.mayRead(scope))
            .stream()
            .filter(set -> name == null || set.name().equals(name))
            .toList();
    var none = new DeclaredSet(name == null ? "" : name, List.of(), List.of());
    return Buffer.buffer(DeclarationWriter.write(sets.isEmpty() ? List.of(none) : sets));
  }

  private void take(Call call, HttpResponses answers) throws InvalidParameterException {
    HttpServerRequest request = call.request;
    String length = request.getHeader("content-length");
    if (length == null
        || request.headers().contains("transfer-encoding")
        || Long.parseLong(length) > DeclarationReader.BYTES_MAX) {
      ConnectionCloser.afterAnswer(request);
      throw new InvalidParameterException(
          "send a file of at most "
              + (DeclarationReader.BYTES_MAX >> 20)
              + " MiB, with a Content-Length");
    }
    Context own = vertx.getOrCreateContext();
    request.pause();
    answers
        .inTurn(
            files,
            request,
            call.rights.tenant(),
            () -> read(call).compose(reader -> apply(call, reader)))
        .recover(ExpectationsApi::explain)
        .onComplete(done ->
            own.runOnContext(_ -> {
              request.resume();
              if (done.failed()) {
                answers.failed(request, done.cause());
              } else if (done.result().body() instanceof Buffer changes) {
                answers.send(request, 200, "application/json", changes);
              } else {
                ExpectationsApi.send(answers, request, done.result());
              }
            }));
  }

  private Future<DeclarationReader> read(Call call) {
    Future<Buffer> body = call.request.body();
    if ("100-continue".equalsIgnoreCase(call.request.getHeader("expect"))) {
      // curl asks before it sends a large file.
      call.request.response().writeContinue();
    }
    call.request.resume();
    return body.timeout(BODY_SECONDS_MAX, TimeUnit.SECONDS)
        .onFailure(_ -> call.request.connection().close())
        .compose(file ->
            vertx.executeBlocking(
                () -> {
                  var reader = new DeclarationReader(call.parameters.getOrDefault("set", ""));
                  reader.read("body", file.getBytes());
                  return reader;
                },
                false));
  }

  private Future<Outcome> apply(Call call, DeclarationReader reader) {
    List<DeclaredSet> sets = reader.sets();
    if (!reader.problems().isEmpty()) {
      return Future.succeededFuture(
          refusal(400, reader.problems().stream().map(it -> JsonObject.of("detail", it)).toList()));
    } else if (call.has("prune") && sets.stream().anyMatch(set -> set.name().isEmpty())) {
      return Future.succeededFuture(
          new Outcome(400, "prune needs the name of a set for every file"));
    }
    List<DeclaredExpectation> all =
        sets.stream().flatMap(set -> set.expectations().stream()).toList();
    List<Problem> problems = new ArrayList<>();
    all.forEach(one -> check(one, call, problems));
    return checkClients(all, 0, call, problems)
        .compose(_ -> {
          Extent extent = call.has("prune") ? Extent.PRUNE : Extent.CHANGE;
          var author = AdminApi.author(call.request, call.rights);
          var request =
              new SetPlan.Request(
                  sets, extent, call.has("replace"), call.isDryRun, call.rights, author);
          return problems.isEmpty() ? applier.apply(request) : applier.compare(request);
        })
        .compose(plan -> vertx.executeBlocking(() -> outcome(call, plan, problems), false));
  }

  private void check(DeclaredExpectation one, Call call, List<Problem> problems) {
    var probe = one.expectation().probe();
    String refusal = probe == null ? null : networks.refusal(probe.url().bareHost());
    if (!one.secretFile().isEmpty() && !call.isDryRun) {
      refusal = "a node reads no secret-file for a caller; send its content as secret";
    }
    if (refusal != null) {
      problems.add(new Problem(one.place(), one.id(), refusal));
    }
  }

  /** Finds the new jobs and probes that would take over a client. */
  private Future<?> checkClients(
      List<DeclaredExpectation> all, int from, Call call, List<Problem> problems) {
    Replacement allowed = call.has("replace") ? Replacement.ANYTHING : Replacement.SAME_THING;
    List<Future<?>> lookUps = new ArrayList<>();
    int next = from;
    for (; next < all.size() && lookUps.size() < LOOK_UPS_AT_ONCE; next++) {
      DeclaredExpectation one = all.get(next);
      Expectation wanted = one.expectation();
      boolean mayKnow =
          call.isDryRun ? call.rights.mayRead(one.id()) : call.rights.mayExpect(one.id());
      if (mayKnow && allowed.needsClient(table.find(one.id()), wanted)) {
        var found = queries.client(one.id(), false).timeout(LOOK_UP_SECONDS_MAX, TimeUnit.SECONDS);
        lookUps.add(
            Future.fromCompletionStage(found.toCompletionStage(), vertx.getOrCreateContext())
                .onSuccess(client ->
                    client
                        .map(it -> allowed.refusal(it, wanted))
                        .ifPresent(it ->
                            problems.add(
                                new Problem(one.place(), one.id(), it.getString("detail"))))));
      }
    }
    int rest = next;
    // As for a single declaration, a node that is away must not hold up the others.
    return lookUps.isEmpty()
        ? Future.succeededFuture()
        : Future.join(lookUps)
            .compose(_ -> checkClients(all, rest, call, problems), _ -> Future.succeededFuture());
  }

  private static Outcome outcome(Call call, SetPlan plan, List<Problem> problems) {
    problems.addAll(plan.problems());
    if (!problems.isEmpty()) {
      return refusal(
          409,
          problems.stream()
              .sorted(Comparator.comparingInt(it -> it.place().line()))
              .map(it ->
                  JsonObject.of(
                      "line",
                      it.place().line(),
                      "id",
                      it.id(),
                      "detail",
                      it.id() + ": " + it.detail()))
              .toList());
    } else if (!call.isDryRun && !plan.changes().isEmpty()) {
      AdminApi.audit(
          call.request, call.rights, "applies a file, with changes: " + plan.changes().size());
    }
    return new Outcome(
        200, Json.encodeToBuffer(Map.of("changes", plan.changes(), "unchanged", plan.unchanged())));
  }

  private static Outcome refusal(int status, List<JsonObject> errors) {
    String more = errors.size() == 1 ? "" : " (errors in all: " + errors.size() + ")";
    String detail = "nothing was changed: " + errors.getFirst().getString("detail") + more;
    return new Outcome(
        status,
        HttpProblem.of(status, detail)
            .put("errors", errors.stream().limit(ERRORS_SHOWN_MAX).toList()));
  }
}
