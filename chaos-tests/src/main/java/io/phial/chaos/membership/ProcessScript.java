package io.phial.chaos.membership;

import static io.phial.chaos.membership.ProcessClaims.AGAIN_DEAD;
import static io.phial.chaos.membership.ProcessClaims.AGAIN_UNREACHABLE;
import static io.phial.chaos.membership.ProcessClaims.DEAF;
import static io.phial.chaos.membership.ProcessClaims.DEAFENED;
import static io.phial.chaos.membership.ProcessClaims.FRAIL_DECLARES;
import static io.phial.chaos.membership.ProcessClaims.FRAIL_UNSEEN;
import static io.phial.chaos.membership.ProcessClaims.HAZELCAST_KILL;
import static io.phial.chaos.membership.ProcessClaims.HAZELCAST_STOP;
import static io.phial.chaos.membership.ProcessClaims.KILL_DEAD;
import static io.phial.chaos.membership.ProcessClaims.LOSS;
import static io.phial.chaos.membership.ProcessClaims.LOSSY_DEAD;
import static io.phial.chaos.membership.ProcessClaims.ONE_WAY;
import static io.phial.chaos.membership.ProcessClaims.PAUSE_EVICTS;
import static io.phial.chaos.membership.ProcessClaims.PAUSE_INCARNATION;
import static io.phial.chaos.membership.ProcessClaims.RETURN_EVICTS;
import static io.phial.chaos.membership.ProcessClaims.RETURN_INCARNATION;
import static io.phial.chaos.membership.ProcessClaims.SHORT_PAUSE;
import static io.phial.chaos.membership.ProcessClaims.STOP_DEAD;
import static io.phial.chaos.membership.ProcessClaims.STOP_UNREACHABLE;

import io.phial.chaos.claim.AreaRun;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import io.phial.demo.DemoException;
import io.phial.demo.Sighting;
import io.phial.demo.VerdictEvent;
import io.phial.harness.Host;
import io.phial.harness.NetLab;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Injects a series of faults into five nodes in network namespaces. Records each claim once, with
 * its value or the reason it was not measured.
 */
final class ProcessScript {
  private static final int NODES = 5;
  private static final int HAZELCAST_NODES = 3;
  private static final Duration UP_LIMIT = Duration.ofSeconds(90);
  private static final Duration VERDICT_LIMIT = Duration.ofSeconds(20);
  private static final long WARM_UP_MILLIS = 2_000;
  private static final long SETTLE_MILLIS = 3_000;
  private static final long WATCH_QUICK_MILLIS = 6_000;
  private static final long WATCH_MILLIS = 30_000;
  private static final long SHORT_PAUSE_MILLIS = 4_000;
  private static final long PAUSE_MILLIS = 45_000;
  private static final long FRAIL_MILLIS = 60_000;
  private static final int SHOWN_MAX = 5;
  private static final List<Claim> WITH_HAZELCAST = List.of(HAZELCAST_STOP, HAZELCAST_KILL);

  /** A step's work. */
  @FunctionalInterface
  private interface Body {
    void measure() throws Exception;
  }

  private final Ledger ledger;
  private final boolean quick;
  private final Set<Claim> owed;
  private long stepNanos;

  ProcessScript(Ledger ledger, boolean quick) {
    this.ledger = ledger;
    this.quick = quick;
    this.owed = new HashSet<>(ProcessClaims.announced(quick));
  }

  /**
   * Runs the scenario.
   *
   * @throws InterruptedException when the area's time is over
   */
  void play() throws InterruptedException {
    boolean wantsHazelcast = !quick && ledger.wants(WITH_HAZELCAST);
    boolean wantsFive =
        ledger.wants(owed.stream().filter(claim -> !WITH_HAZELCAST.contains(claim)).toList());
    if (!wantsFive && !wantsHazelcast) {
      return;
    }
    Optional<String> obstacle = NetLab.obstacle();
    if (obstacle.isPresent()) {
      giveUp(obstacle.get());
      return;
    }
    try {
      if (wantsFive) {
        five();
      }
      if (wantsHazelcast) {
        withHazelcast();
      }
    } catch (IOException | DemoException e) {
      giveUp(AreaRun.sentence(e));
    }
    giveUp("the scenario produced no measurement");
  }

  private void giveUp(String reason) {
    owed.stream()
        .filter(claim -> ledger.wants(List.of(claim)))
        .forEach(claim -> ledger.unmeasured(claim, reason, Duration.ZERO));
    owed.clear();
  }

  private void five() throws IOException, InterruptedException {
    try (NetCluster cluster = up(NODES, false)) {
      bytes(cluster);
      step(
          List.of(STOP_UNREACHABLE, STOP_DEAD, RETURN_EVICTS, RETURN_INCARNATION),
          () -> {
            long before = cluster.incarnation("n1", "n5");
            stop(cluster, "n5", STOP_UNREACHABLE, STOP_DEAD);
            resume(cluster, "n5", before, RETURN_EVICTS, RETURN_INCARNATION);
          });
      step(List.of(ONE_WAY), () -> oneWay(cluster));
      step(List.of(DEAF), () -> deaf(cluster));
      step(List.of(LOSS), () -> loss(cluster));
      if (!quick) {
        step(List.of(DEAFENED), () -> deafened(cluster));
        step(List.of(FRAIL_UNSEEN, FRAIL_DECLARES), () -> frail(cluster));
        step(List.of(SHORT_PAUSE), () -> shortPause(cluster));
        step(List.of(LOSSY_DEAD), () -> stopAfterLosses(cluster));
      }
      if (!quick) {
        step(
            List.of(PAUSE_EVICTS, PAUSE_INCARNATION, AGAIN_UNREACHABLE, AGAIN_DEAD),
            () -> longPause(cluster));
      }
      step(List.of(KILL_DEAD), () -> kill(cluster, "n4", KILL_DEAD, living(cluster, "n4")));
    }
  }

  private void withHazelcast() throws IOException, InterruptedException {
    try (NetCluster cluster = up(HAZELCAST_NODES, true)) {
      step(
          List.of(HAZELCAST_STOP),
          () -> {
            long at = cluster.process("n3").pause();
            enter(HAZELCAST_STOP, elapsed(cluster, List.of("n1", "n2"), "n3", "DEAD", at));
            cluster.process("n3").resume();
            cluster.awaitAll(cluster.ids(), UP_LIMIT);
          });
      step(List.of(HAZELCAST_KILL), () -> kill(cluster, "n2", HAZELCAST_KILL, List.of("n1", "n3")));
    }
  }

  private NetCluster up(int nodes, boolean hazelcast) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    NetCluster cluster = NetCluster.start(nodes, hazelcast);
    try {
      cluster.awaitAll(cluster.ids(), UP_LIMIT);
      Thread.sleep(WARM_UP_MILLIS);
    } catch (DemoException | InterruptedException e) {
      cluster.close();
      throw e;
    }
    long millis = (System.nanoTime() - startNanos) / 1_000_000;
    ledger.note("  " + nodes + " processes up after " + millis + " ms");
    return cluster;
  }

  /** Prints the gossip traffic for comparison with the simulator. This is not a claim. */
  private void bytes(NetCluster cluster) throws IOException, InterruptedException {
    String metric = "phial_gossip_bytes_out_total{transport=\"udp\"}";
    double before = cluster.metric("n1", metric);
    long startNanos = System.nanoTime();
    Thread.sleep(SETTLE_MILLIS);
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    double rate = (cluster.metric("n1", metric) - before) / seconds;
    ledger.note(
        "  an idle node sends " + Math.round(rate) + " bytes per second, including headers");
  }

  private void step(List<Claim> claims, Body body) throws InterruptedException {
    if (!ledger.wants(claims)) {
      return;
    }
    String reason = "the step produced no measurement";
    stepNanos = System.nanoTime();
    try {
      body.measure();
    } catch (InterruptedException e) {
      throw e;
    } catch (Exception e) {
      reason = AreaRun.sentence(e);
    }
    for (Claim claim : claims) {
      if (owed.remove(claim)) {
        ledger.unmeasured(claim, reason, took());
      }
    }
  }

  private Duration took() {
    return Duration.ofNanos(System.nanoTime() - stepNanos);
  }

  private void enter(Claim claim, long number) {
    ledger.measured(claim, (double) number, took());
    owed.remove(claim);
  }

  private void oneWay(NetCluster cluster) throws IOException, InterruptedException {
    watch(
        cluster,
        () -> cluster.lab().block(cluster.host("n1"), cluster.host("n2")),
        ONE_WAY,
        ProcessScript::isHarsh);
  }

  private void deaf(NetCluster cluster) throws IOException, InterruptedException {
    watch(
        cluster,
        () -> cluster.lab().deafen(cluster.host("n3")),
        DEAF,
        event -> event.to().equals("DEAD"));
  }

  private void loss(NetCluster cluster) throws IOException, InterruptedException {
    watch(
        cluster,
        () -> {
          for (Host host : cluster.lab().hosts()) {
            cluster.lab().loss(host, 0.3);
          }
        },
        LOSS,
        event -> event.to().equals("DEAD"));
  }

  private void deafened(NetCluster cluster) throws IOException, InterruptedException {
    watch(
        cluster,
        () -> cluster.lab().loss(cluster.host("n3"), 0.8),
        DEAFENED,
        event -> event.to().equals("DEAD"));
  }

  private void frail(NetCluster cluster) throws IOException, InterruptedException {
    String id = "n2";
    long position = cluster.verdicts().position();
    long unseen = 0;
    try {
      cluster.lab().loss(cluster.host(id), 0.8);
      for (String other : cluster.others(id)) {
        cluster.lab().loss(cluster.host(id), cluster.host(other), 0.8);
      }
      Thread.sleep(FRAIL_MILLIS);
      for (String other : cluster.others(id)) {
        String state = cluster.state(other, id);
        // DEAD is valid too: the node may have been silent for five seconds.
        unseen += state.equals("UNREACHABLE") || state.equals("DEAD") ? 0 : 1;
      }
    } finally {
      cluster.lab().heal();
    }
    enter(FRAIL_UNSEEN, unseen);
    cluster.awaitAll(cluster.ids(), UP_LIMIT);
    enter(
        FRAIL_DECLARES,
        count(cluster, position, s -> s.observer().equals(id) && s.event().to().equals("DEAD")));
  }

  private void shortPause(NetCluster cluster) throws IOException, InterruptedException {
    long position = cluster.verdicts().position();
    cluster.process("n3").pause();
    Thread.sleep(SHORT_PAUSE_MILLIS);
    cluster.process("n3").resume();
    cluster.awaitAll(cluster.ids(), UP_LIMIT);
    Thread.sleep(SETTLE_MILLIS);
    enter(SHORT_PAUSE, count(cluster, position, s -> s.event().to().equals("DEAD")));
  }

  /** A link's fault that lasts longer than any verdict takes. */
  @FunctionalInterface
  private interface Fault {
    void make() throws IOException, InterruptedException;
  }

  private void watch(NetCluster cluster, Fault fault, Claim claim, Predicate<VerdictEvent> wrong)
      throws IOException, InterruptedException {
    long position = cluster.verdicts().position();
    try {
      fault.make();
      Thread.sleep(quick ? WATCH_QUICK_MILLIS : WATCH_MILLIS);
    } finally {
      cluster.lab().heal();
    }
    cluster.awaitAll(cluster.ids(), UP_LIMIT);
    enter(claim, count(cluster, position, sighting -> wrong.test(sighting.event())));
  }

  private static boolean isHarsh(VerdictEvent event) {
    return event.to().equals("UNREACHABLE") || event.to().equals("DEAD");
  }

  private long count(NetCluster cluster, long position, Predicate<Sighting> wrong) {
    List<Sighting> found = cluster.verdicts().since(position).stream().filter(wrong).toList();
    found.stream().limit(SHOWN_MAX).forEach(sighting -> ledger.note("  wrong: " + sighting));
    return found.size();
  }

  private void stop(NetCluster cluster, String id, Claim unreachable, Claim dead)
      throws InterruptedException {
    List<String> others = living(cluster, id);
    long at = cluster.process(id).pause();
    enter(unreachable, elapsed(cluster, others, id, "UNREACHABLE", at));
    enter(dead, elapsed(cluster, others, id, "DEAD", at));
  }

  /** After heavy loss, observers wait for more beats. Detection is slower but must stay bounded. */
  private void stopAfterLosses(NetCluster cluster) throws IOException, InterruptedException {
    long at = cluster.process("n5").pause();
    long unreachable = elapsed(cluster, living(cluster, "n5"), "n5", "UNREACHABLE", at);
    ledger.note("  after packet loss, the hung node was UNREACHABLE in " + unreachable + " ms");
    enter(LOSSY_DEAD, elapsed(cluster, living(cluster, "n5"), "n5", "DEAD", at));
    cluster.process("n5").resume();
    cluster.awaitAll(cluster.ids(), UP_LIMIT);
  }

  private static List<String> living(NetCluster cluster, String except) {
    return cluster.others(except).stream().filter(id -> cluster.process(id).isRunning()).toList();
  }

  private static long elapsed(
      NetCluster cluster, List<String> observers, String subject, String word, long sinceMillis)
      throws InterruptedException {
    return cluster
            .lastToSay(observers, subject, word, sinceMillis, VERDICT_LIMIT)
            .orElseThrow(
                () -> new DemoException(subject + " was not " + word + " on all nodes within 20 s"))
        - sinceMillis;
  }

  private void resume(NetCluster cluster, String id, long before, Claim evicts, Claim incarnation)
      throws IOException, InterruptedException {
    long position = cluster.verdicts().position();
    cluster.process(id).resume();
    cluster.awaitAll(cluster.ids(), UP_LIMIT);
    Thread.sleep(SETTLE_MILLIS);
    enter(evicts, count(cluster, position, s -> s.observer().equals(id) && isHarsh(s.event())));
    enter(incarnation, cluster.incarnation("n1", id) - before);
  }

  private void longPause(NetCluster cluster) throws IOException, InterruptedException {
    long before = cluster.incarnation("n1", "n5");
    cluster.process("n5").pause();
    Thread.sleep(PAUSE_MILLIS);
    resume(cluster, "n5", before, PAUSE_EVICTS, PAUSE_INCARNATION);
    long again = cluster.incarnation("n1", "n5");
    stop(cluster, "n5", AGAIN_UNREACHABLE, AGAIN_DEAD);
    cluster.process("n5").resume();
    cluster.awaitAll(cluster.ids(), UP_LIMIT);
    ledger.note("  incarnations " + before + ", " + again + ", " + cluster.incarnation("n1", "n5"));
  }

  private void kill(NetCluster cluster, String id, Claim claim, List<String> others)
      throws InterruptedException {
    long at = cluster.process(id).kill();
    enter(claim, elapsed(cluster, others, id, "DEAD", at));
  }
}
