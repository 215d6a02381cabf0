package io.phial.chaos.sim;

import static io.phial.chaos.sim.Scheduler.MILLI;
import static io.phial.chaos.sim.Scheduler.SECOND;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.chaos.check.Api;
import io.phial.chaos.check.Backend;
import io.phial.chaos.check.Checker;
import io.phial.chaos.check.History;
import io.phial.chaos.check.Link;
import io.phial.chaos.check.NodeFault;
import io.phial.chaos.check.Protocol;
import io.phial.chaos.check.Receivers;
import io.phial.chaos.check.Result;
import io.phial.chaos.check.Run;
import io.phial.chaos.check.Timing;
import io.phial.chaos.sim.Network.Rule;
import io.phial.core.placement.Slots;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.membership.gossip.GossipOptions;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Plays a run of the {@link Checker} on simulated nodes. The same plan gives the same result. */
public final class SimCheck implements Backend {
  private static final long EPOCH_MILLIS_AT_START = 1_700_000_000_000L;
  private static final long RECOVERY_NANOS = 120 * SECOND;
  private static final long POLL_NANOS = 400 * MILLI;
  private static final long CATCH_UP_MILLIS = 15_000;

  /** Each seed has a fast, a busy or a slow store. */
  private static final List<Long> STORE_LATENCIES = List.of(2 * MILLI, 30 * MILLI, 300 * MILLI);

  final SimCluster cluster;
  final History history;
  final Receivers receivers;
  final SimBroker broker = new SimBroker(this);

  private final SimApi api = new SimApi(this);
  private final Run.Plan plan;
  private final double lossShare;
  private final Scheduler time;
  private final Map<String, SimDisk> disks = new HashMap<>();
  private final List<Long> pastStepsMillis = new ArrayList<>(List.of(0L));
  private final long[] clockStepsMillis = new long[NODES];
  private final Map<String, SimProcess> processes = new TreeMap<>();
  private final Set<String> clients = new LinkedHashSet<>();
  private SimStore.Shared store;
  private SimDisk oldDisk = new SimDisk();
  private OptionalInt cutOffNode = OptionalInt.empty();
  private @Nullable Consumer<String> out;
  private int tracedSlot = -1;
  private long originNanos;
  private boolean isOver;

  /**
   * Creates a run.
   *
   * @param lossShare of the packets between nodes, throughout; 0 to below 1
   */
  public SimCheck(Run.Plan plan, double lossShare) {
    this.plan = plan;
    this.lossShare = lossShare;
    cluster = new SimCluster(~plan.seed(), GossipOptions.defaults(), Network.Profile.LAN, 1);
    time = cluster.time;
    history = new History(lossShare > 0);
    receivers = new Receivers(history);
    store =
        new SimStore.Shared(STORE_LATENCIES.get(cluster.random.nextInt(STORE_LATENCIES.size())));
  }

  /** Prints what the nodes do, and the way of the reports of one client's slot. */
  public void trace(String client, Consumer<String> lines) {
    tracedSlot = Slots.slotOf(client);
    out = lines;
  }

  /** Plays the run and checks it. Call it once. */
  public Result play() {
    cluster.add(NODES);
    cluster.afterInput = node -> processOf(node).afterGossip();
    cluster.listeners.add(
        verdict -> {
          log(verdict);
          processOf(verdict.observer()).onMemberEvent(verdict.event());
        });
    cluster.nodes.subList(0, SPARE).forEach(this::start);
    awaitWhole("the start", () -> time.later(10 * SECOND - time.now() % MILLI, this::begin));
    while (!isOver) {
      cluster.run(1);
    }
    return Checker.check(history);
  }

  private void begin() {
    originNanos = time.now();
    if (lossShare > 0) {
      cluster.network.rules.add(Rule.loss(lossShare, (from, to) -> from.index != to.index));
    }
    new Run(plan, this, history, this::end).start();
  }

  private void end() {
    if (lossShare > 0) {
      cluster.network.rules.clear();
      awaitWhole("the packet loss", () -> later(CATCH_UP_MILLIS, this::takeSnapshots));
    } else {
      takeSnapshots();
    }
  }

  private void takeSnapshots() {
    for (SimProcess process : processes()) {
      Map<String, String> verdicts = new HashMap<>();
      for (String client :
          Stream.concat(clients.stream(), history.operatedIds().stream()).toList()) {
        Verdict verdict = process.lookUp(client);
        if (verdict != null) {
          verdicts.put(client, verdict.name());
        }
      }
      history.add(api.kept(process));
      history.addAlertList(process.alerts.list());
      history.add(
          new History.Snapshot(
              process.node.index, nowMillis(), verdicts, process.events.journal()));
    }
    isOver = true;
  }

  private void start(SimNode node) {
    log(node + " starts");
    processes.put(
        node.id,
        new SimProcess(this, node, store, disks.computeIfAbsent(node.id, id -> new SimDisk())));
  }

  private SimProcess processOf(SimNode node) {
    return Objects.requireNonNull(processes.get(node.id));
  }

  /** Returns a node's process, which may be frozen, or null if it has none. */
  @Nullable SimProcess process(String node) {
    SimProcess process = processes.get(node);
    return process == null || process.inbox.hasEnded() ? null : process;
  }

  List<SimProcess> processes() {
    return processes.values().stream().filter(process -> !process.inbox.hasEnded()).toList();
  }

  private void awaitWhole(Object after, Runnable then) {
    awaitWhole(after, time.now() + RECOVERY_NANOS, then);
  }

  private void awaitWhole(Object after, long endNanos, Runnable then) {
    time.later(
        POLL_NANOS,
        () -> {
          List<String> ids = processes().stream().map(process -> process.id).toList();
          if (processes().stream().allMatch(process -> process.isWhole(ids))) {
            then.run();
          } else if (time.now() < endNanos) {
            awaitWhole(after, endNanos, then);
          } else {
            history.clusterFailed("not whole again within 120 s after: " + after);
            then.run();
          }
        });
  }

  @Override
  public void inject(NodeFault fault, Runnable onRecovered) {
    log("fault: " + fault);
    SimNode node = cluster.nodes.get(fault.node());
    SimNode peer = cluster.nodes.get(fault.peer());
    Runnable recover = () -> awaitWhole(fault, onRecovered);
    Consumer<Runnable> healLater =
        heal ->
            later(
                fault.lastsMillis(),
                () -> {
                  log("healed: " + fault);
                  heal.run();
                  recover.run();
                });
    switch (fault.kind()) {
      case KILL -> {
        processOf(node).kill();
        healLater.accept(() -> start(node));
      }
      case EMPTY_DISK, OLD_DISK -> {
        processOf(node).kill();
        disks.put(node.id, fault.kind() == NodeFault.Kind.OLD_DISK ? oldDisk : new SimDisk());
        healLater.accept(() -> start(node));
      }
      case FULL_DISK -> {
        processes().forEach(process -> process.disk.isFull = fault.hits(process.node.index));
        healLater.accept(() -> processes().forEach(process -> process.disk.isFull = false));
      }
      case ONE_BY_ONE -> {
        processes().forEach(SimProcess::kill);
        store = store.afterRestart();
        long atMillis = 0;
        for (int next : fault.order()) {
          atMillis += fault.lastsMillis();
          later(atMillis, () -> start(cluster.nodes.get(next)));
        }
        later(atMillis, recover);
      }
      case SHRINK -> {
        SimNode third = cluster.nodes.get(fault.order().get(2));
        processOf(peer)
            .stop()
            .compose(ended -> processOf(third).stop())
            .onSuccess(ended -> healLater.accept(() -> List.of(peer, third).forEach(this::start)));
      }
      case WRONG_CLOCK ->
          processOf(node)
              .stop()
              .onSuccess(
                  ended -> {
                    healLater.accept(stepClocks(fault));
                    start(node);
                  });
      case FREEZE -> {
        processOf(node).freeze();
        healLater.accept(processOf(node)::thaw);
      }
      case PAUSES -> {
        long atMillis = 0;
        List<Long> turns = fault.pausesMillis();
        for (int i = 0; i < turns.size(); i += 2) {
          later(atMillis, processOf(node)::freeze);
          later(atMillis + turns.get(i), processOf(node)::thaw);
          atMillis += turns.get(i) + (i + 1 < turns.size() ? turns.get(i + 1) : 0);
        }
        later(atMillis, recover);
      }
      case STOP -> processOf(node).stop().onSuccess(ended -> healLater.accept(() -> start(node)));
      case JOIN -> {
        start(node);
        Runnable leave = () -> processOf(node).stop().onSuccess(ended -> recover.run());
        awaitWhole(fault, () -> later(fault.lastsMillis(), leave));
      }
      case CUT ->
          healLater.accept(apply(Rule.cut((from, to) -> from.equals(node) && to.equals(peer))));
      case LOSS ->
          healLater.accept(
              apply(
                  Rule.loss(
                      NodeFault.LOSS_SHARE, (from, to) -> from.equals(node) != to.equals(node))));
      case PARTITION -> {
        Runnable mend = apply(Rule.cut((from, to) -> from.equals(node) != to.equals(node)));
        cutOffNode = OptionalInt.of(node.index);
        healLater.accept(
            () -> {
              mend.run();
              cutOffNode = OptionalInt.empty();
            });
      }
      case KILL_ALL -> {
        processes().forEach(SimProcess::kill);
        healLater.accept(this::startAllAgain);
      }
      case STOP_ALL ->
          Future.all(processes().stream().map(SimProcess::stop).toList())
              .onSuccess(ended -> healLater.accept(this::startAllAgain));
      case CLOCK -> healLater.accept(stepClocks(fault));
      case STORE_AWAY -> {
        store.isAway = true;
        // TCP has backed off, so the store needs a while to notice.
        healLater.accept(() -> later(cluster.random.nextLong(3_000), () -> store.isAway = false));
      }
    }
  }

  /** Makes wall clocks wrong, and returns how to correct them. */
  private Runnable stepClocks(NodeFault fault) {
    pastStepsMillis.add(fault.stepMillis());
    Arrays.setAll(clockStepsMillis, each -> fault.hits(each) ? fault.stepMillis() : 0);
    return () -> Arrays.fill(clockStepsMillis, 0);
  }

  @Override
  public void copyDisk(int node) {
    oldDisk = processOf(cluster.nodes.get(node)).disk.copy();
  }

  @Override
  public Optional<Api> api() {
    return Optional.of(api);
  }

  private void startAllAgain() {
    store = store.afterRestart();
    cluster.nodes.subList(0, SPARE).forEach(this::start);
  }

  @Override
  public OptionalInt cutOffNode() {
    return cutOffNode;
  }

  @Override
  public void count(int node) {
    SimProcess process = process(Backend.name(node));
    if (process != null && process.inbox.isRunning()) {
      history.add(process.expectations.count());
    }
  }

  /** Applies a rule, and returns how to end it. */
  private Runnable apply(Rule rule) {
    cluster.network.rules.add(rule);
    return () -> cluster.network.rules.remove(rule);
  }

  @Override
  public Link link(Protocol protocol, Link.Sender sender, IntConsumer onSentAway) {
    clients.add(sender.id());
    if (protocol == Protocol.BROKER) {
      return broker.link(sender.id());
    }
    Timing timing = sender.timing();
    ClientSpec spec =
        new ClientSpec(
                sender.id(),
                0,
                protocol == Protocol.MQTT ? 0 : sender.incarnation(),
                protocol.isConnected() ? Transport.TCP : Transport.UDP,
                timing.intervalMillis() * MILLI,
                false)
            .withGrace(timing.graceMillis() * MILLI);
    if (timing.isJob()) {
      spec =
          spec.withSchedule(
              new Schedule(
                  timing.isCron() ? Timing.CRON : "",
                  "",
                  timing.isCron() ? 0 : spec.intervalNanos(),
                  spec.graceNanos(),
                  timing.runMillisMax() * MILLI));
    }
    return protocol == Protocol.UDP
        ? new SimDatagramLink(this, spec, onSentAway)
        : new SimStreamLink(this, protocol, spec, onSentAway);
  }

  @Override
  public Optional<Broker> broker() {
    return Optional.of(broker);
  }

  @Override
  public long nowMillis() {
    return (time.now() - originNanos) / MILLI;
  }

  @Override
  public void later(long millis, Runnable task) {
    time.later(millis * MILLI, task);
  }

  /** Returns by how much a node's wall clock is ahead of the true time of day. */
  long clockStepMillis(SimNode node) {
    return clockStepsMillis[node.index];
  }

  /** Returns when, in the time of the run, a clock that may have stepped showed a time of day. */
  long trueMillis(long shownMillis) {
    long agoMillis = epochMillis() - shownMillis;
    return pastStepsMillis.stream()
        .map(stepMillis -> agoMillis + stepMillis)
        .min(Comparator.comparingLong(Math::abs))
        .map(trueAgoMillis -> nowMillis() - trueAgoMillis)
        .orElseThrow();
  }

  /** Returns the true time of day. */
  long epochMillis() {
    return EPOCH_MILLIS_AT_START + time.now() / MILLI;
  }

  boolean isTraced() {
    return out != null;
  }

  boolean isTraced(int slot) {
    return slot == tracedSlot;
  }

  void log(Object line) {
    if (out != null && originNanos > 0) {
      out.accept(String.format(Locale.ROOT, "%9.3f s  %s", nowMillis() / 1e3, line));
    }
  }

  /** In every other run, a node that is cut off still reaches the receivers, as a real one does. */
  boolean areReceiversOnBothSides() {
    return plan.seed() % 2 == 0;
  }
}
