package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.SimConnection.WAY_NANOS;
import static io.phial.chaos.simulator.SimExpectations.OPERATOR;

import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.OperatorApi;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.node.admin.Expectations;
import io.phial.node.admin.Mutes.Mute;
import io.phial.node.config.Expectation;
import io.phial.node.ingress.http.HttpIngress;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Answers the operator, as {@code ExpectationsApi}, {@code MutesApi} and {@code JobPingEndpoint}
 * do.
 */
final class SimApi implements OperatorApi {
  private final SimCheck run;
  private long secrets;

  SimApi(SimCheck run) {
    this.run = run;
  }

  @Override
  public void call(int node, Call call, Consumer<Answer> onAnswer) {
    Consumer<Answer> back =
        answer -> run.cluster.time.later(WAY_NANOS, () -> onAnswer.accept(answer));
    SimProcess process = run.process(Backend.name(node));
    if (process == null) {
      back.accept(new Answer(Status.NOT_SENT));
    } else {
      process.inbox.later(
          WAY_NANOS,
          () -> answer(process, call).otherwise(new Answer(Status.FAILED)).onSuccess(back::accept));
    }
  }

  private Future<Answer> answer(SimProcess process, Call call) {
    Expectations table = process.expectations.table;
    return switch (call.verb()) {
      case DECLARE, NEW_URL -> {
        String secret = "secret-" + ++secrets;
        Expectation job =
            Expectation.of(call.id(), Map.of("interval", call.value() + "d"))
                .withSecretHash(Expectation.hashOf(secret));
        yield table
            .put(job, call.verb() == Verb.NEW_URL, OPERATOR, any -> true)
            .map(stored -> new Answer(Status.DONE, stored.hasNewSecret() ? secret : ""));
      }
      case FORGET ->
          process
              .expectations
              .forget(call.id())
              .map(reply -> doneIf(!(reply instanceof Reply.Refused)));
      case PING ->
          table.jobOf(call.secret()) != null
              ? ping(process, call, true)
              : table.whenSure().transform(sure -> ping(process, call, sure.succeeded()));
      case MUTE -> {
        long untilMillis = process.epochMillis() + TimeUnit.DAYS.toMillis(MUTE_DAYS);
        Mute mute = new Mute(call.id(), untilMillis, "" + call.value(), "");
        yield process.mutes.put(mute, OPERATOR).map(doneIf(true));
      }
      case UNMUTE ->
          process
              .mutes
              .end(call.id(), 0, OPERATOR)
              .map(ended -> new Answer(ended ? Status.DONE : Status.NOT_FOUND));
    };
  }

  private static Future<Answer> ping(SimProcess process, Call call, boolean isSure) {
    ClientSpec job = process.expectations.table.jobOf(call.secret());
    if (job == null) {
      return Future.succeededFuture(new Answer(isSure ? Status.NOT_FOUND : Status.FAILED));
    }
    Report.Run.Step step = call.value() == 0 ? Report.Run.Step.SUCCESS : Report.Run.Step.FAILURE;
    return process
        .routing
        .request(new Report.Run(job, Caller.UNKNOWN, step, call.value(), SimConnection.NO_PAYLOAD))
        .compose(reply ->
            reply == Reply.Status.OUTDATED
                ? process
                    .replicatedStore
                    .loop()
                    .timer(HttpIngress.REPEAT_MILLIS)
                    .compose(waited -> ping(process, call, false))
                : Future.succeededFuture(doneIf(reply instanceof Reply.Applied)));
  }

  private static Answer doneIf(boolean isDone) {
    return new Answer(isDone ? Status.DONE : Status.FAILED);
  }

  /** Returns what a node has now. */
  DurableState kept(SimProcess process) {
    Expectations table = process.expectations.table;
    Map<String, Integer> jobs = new HashMap<>();
    for (Expectation one : table.all().values()) {
      if (one.schedule() != null) {
        jobs.put(one.id(), (int) TimeUnit.NANOSECONDS.toDays(one.schedule().intervalNanos()));
      }
    }
    Map<String, Integer> mutes =
        process.mutes.active().stream()
            .collect(Collectors.toMap(Mute::id, mute -> Integer.valueOf(mute.reason())));
    Set<String> working =
        run.history.secrets().stream()
            .filter(secret -> table.jobOf(secret) != null)
            .collect(Collectors.toSet());
    return new DurableState(
        process.node.index, jobs, mutes, working, DurableState.runsOf(process.disk.history()));
  }
}
