package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.chaos.checker.Site;
import io.phial.core.placement.Slots;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.node.config.Expectation;
import io.phial.node.config.ProbeTarget;
import io.phial.node.probe.ProbeScheduler;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;

/**
 * Runs the real {@link ProbeScheduler} of one node, as {@code ProbeWiring} and {@code
 * OwnedExpectations} do.
 */
final class SimProbes implements ProbeScheduler.Port {
  private static final int CONCURRENCY_MAX = 64;
  private static final long ANSWER_MILLIS = 5;

  final ProbeScheduler prober;
  private final SimProcess process;
  private Map<String, ProbeTarget> followed = Map.of();

  SimProbes(SimProcess process) {
    this.process = process;
    prober =
        new ProbeScheduler(
            process.id,
            process.replicatedStore.loop(),
            this,
            CONCURRENCY_MAX,
            new SimpleMeterRegistry());
  }

  void start() {
    if (process.run.hasSites()) {
      process.inbox.every(500 * MILLI, this::follow);
    }
  }

  private void follow() {
    Map<String, ProbeTarget> own = new HashMap<>();
    for (Expectation one : process.expectations.table.all().values()) {
      if (one.probe() != null && isOwner(one.id())) {
        own.put(one.id(), one.probe());
      }
    }
    if (!own.equals(followed)) {
      followed = own;
      prober.follow(own);
    }
  }

  @Override
  public Future<ProbeResult> call(String id, ProbeTarget target, LongConsumer onCertificate) {
    SimCheck run = process.run;
    Site site = Objects.requireNonNull(run.history.site(target.url().uri().getPath().substring(1)));
    Outcome outcome = site.call(process.node.index, run.nowMillis(), run.history);
    if (run.isTraced(Slots.slotOf(site.id()))) {
      process.log("calls " + site.id() + ": " + outcome);
    }
    var result =
        outcome == Outcome.PASSED ? ProbeResult.PASSED : new ProbeResult(outcome, "trouble");
    Promise<ProbeResult> done = Promise.promise();
    long millis = outcome == Outcome.NO_ANSWER ? site.timeoutMillis() : ANSWER_MILLIS;
    process.inbox.later(millis * MILLI, () -> done.complete(result));
    return done.future();
  }

  @Override
  public List<String> peers() {
    return process.alerts.peers();
  }

  @Override
  public boolean hasMajority() {
    return process.replicatedStore.hasMajority();
  }

  @Override
  public Future<ProbeResult> ask(String node, String id, ProbeTarget target, long timeoutMillis) {
    return process.bus.request(
        node, other -> other.probes.prober.witness(id, target), timeoutMillis);
  }

  @Override
  public boolean isOwner(String id) {
    return process.routing.isOwner(id);
  }

  @Override
  public Future<Reply> report(Report.Probed result) {
    return process.routing.request(result);
  }

  @Override
  public void onCertificate(String id, ProbeTarget target, long endMillis) {}
}
