package io.phial.node;

import io.phial.core.replication.Row;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.node.admin.CertificateExpiries;
import io.phial.node.admin.Expectations;
import io.phial.node.config.Expectation;
import io.phial.node.config.ProbeTarget;
import io.phial.node.probe.PinnedAddresses;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.routing.ReportSink;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Acts on the expectations whose ids this node owns. It hands their probes to the probe scheduler,
 * and retires what is no longer expected. Runs on the replicated store's loop.
 *
 * <p>A removed probe just falls silent. So the owner writes a fact for each probe when it first
 * sees it, and a fact without its expectation is one to retire. Pruning a set leaves such facts
 * too.
 *
 * <p>A node that was away may probe what the others have already retired, and so register that
 * client again. So each node that has lately probed an id writes the fact anew when the expectation
 * goes. It may crash before that, so it also does when it begins to probe, or is cut off.
 */
final class OwnedExpectations {
  private static final String KIND = Expectations.DECLARED;

  /**
   * How long a node stays responsible for a probe that has moved away. Its facts may be that late.
   */
  private static final long PROBED_NANOS = ReplicatedStore.CATCH_UP_NANOS_MAX;

  private final ReplicatedStore replicatedStore;
  private final Expectations table;
  private final ReportSink reports;
  private final Predicate<String> isJob;
  private final Function<Map<String, ProbeTarget>, Future<?>> probeScheduler;
  private final Function<String, Future<?>> retireAlerts;
  private final Set<String> retiring = new HashSet<>();
  private final Map<String, Long> lastProbedNanos = new HashMap<>();
  private List<Expectation> watched = List.of();
  private Map<String, ProbeTarget> probes = Map.of();
  private Future<?> probesFollow = Future.succeededFuture();
  private long version = -1;
  private boolean hadMajority;

  /**
   * Creates it without acting.
   *
   * @param probeScheduler takes all targets, and completes once it reports on no others
   */
  OwnedExpectations(
      ReplicatedStore replicatedStore,
      Expectations table,
      ReportSink reports,
      Predicate<String> isJob,
      Function<Map<String, ProbeTarget>, Future<?>> probeScheduler,
      Function<String, Future<?>> retireAlerts) {
    this.replicatedStore = replicatedStore;
    this.table = table;
    this.reports = reports;
    this.isJob = isJob;
    this.probeScheduler = probeScheduler;
    this.retireAlerts = retireAlerts;
  }

  /** Call about twice a second. */
  void tick() {
    if (version != table.version()) {
      version = table.version();
      watched = table.all().values().stream().filter(this::needsFact).toList();
    }
    boolean isNewlyCutOff = hadMajority && !replicatedStore.hasMajority();
    hadMajority = replicatedStore.hasMajority();
    Map<String, ProbeTarget> own = new HashMap<>();
    for (Expectation one : watched) {
      if (reports.isOwner(one.id())) {
        Row fact = replicatedStore.present(KIND, one.id());
        boolean isNewHere = one.probe() != null && (isNewlyCutOff || !probes.containsKey(one.id()));
        if (isNewHere || fact == null || !fact.text().state().equals(one.kind().word())) {
          declare(one.id(), one.kind());
        }
        if (one.probe() != null) {
          own.put(one.id(), one.probe());
        }
      }
    }
    if (!own.equals(probes)) {
      probes = own;
      probesFollow = probeScheduler.apply(own);
    }
    long nowNanos = replicatedStore.loop().nowNanos();
    own.keySet().forEach(id -> lastProbedNanos.put(id, nowNanos));
    if (!table.mayBeOutdated()) {
      declareEndedProbes(nowNanos);
      replicatedStore.facts(KIND).stream()
          .filter(fact -> !fact.isRemoval())
          .forEach(this::retireIfOver);
    }
  }

  private void declareEndedProbes(long nowNanos) {
    for (String id : List.copyOf(lastProbedNanos.keySet())) {
      if (!table.all().containsKey(id)) {
        lastProbedNanos.remove(id);
        declare(id, Expectation.Kind.PROBE);
      }
    }
    lastProbedNanos.values().removeIf(nanos -> nowNanos - nanos > PROBED_NANOS);
  }

  private void declare(String id, Expectation.Kind kind) {
    replicatedStore.declare(new Row.Text(KIND, id, kind.word(), "{}"));
  }

  private boolean needsFact(Expectation one) {
    return one.probe() != null;
  }

  private void retireIfOver(Row fact) {
    String id = fact.text().subject();
    Expectation now = table.all().get(id);
    if ((now != null && needsFact(now)) || !reports.isOwner(id) || !retiring.add(id)) {
      return;
    }
    Future<?> retired =
        now != null
            ? Future.succeededFuture()
            : probesFollow.compose(stopped -> retire(id, fact.text().state()));
    retired.onComplete(done ->
        replicatedStore
            .loop()
            .later(
                0,
                () -> {
                  retiring.remove(id);
                  if (done.succeeded() && fact.equals(replicatedStore.fact(KIND, id))) {
                    replicatedStore.remove(KIND, id, "");
                    replicatedStore.remove(CertificateExpiries.KIND, id, "");
                    replicatedStore.remove(PinnedAddresses.KIND, id, "");
                  }
                }));
  }

  /** Fails if it must be repeated. */
  private Future<?> retire(String id, String kind) {
    boolean isProbe = kind.equals(Expectation.Kind.PROBE.word());
    if (isProbe && isJob.test(id)) {
      return Future.succeededFuture();
    } else if (kind.equals(Expectation.Kind.GROUP.word())) {
      return retireAlerts.apply(id);
    }
    Report goodbye =
        isProbe
            ? new Report.Goodbye(new Sender.Named(id), "it is no longer probed")
            : Report.Goodbye.retire(id);
    return reports
        .request(goodbye)
        .expecting(reply ->
            !(reply instanceof Reply.Refused) && !(isProbe && reply == Reply.Status.OUTDATED))
        .compose(reply -> retireAlerts.apply(id));
  }
}
