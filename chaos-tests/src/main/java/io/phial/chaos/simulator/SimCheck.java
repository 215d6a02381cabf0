package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.Scheduler.SECOND;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.Checker;
import io.phial.chaos.checker.ClientLink;
import io.phial.chaos.checker.DatagramLink;
import io.phial.chaos.checker.DeclaredTiming;
import io.phial.chaos.checker.FaultInjector;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.NodeFault;
import io.phial.chaos.checker.OperatorApi;
import io.phial.chaos.checker.Protocol;
import io.phial.chaos.checker.Receivers;
import io.phial.chaos.checker.Result;
import io.phial.chaos.checker.Script;
import io.phial.chaos.checker.ScriptRunner;
import io.phial.chaos.checker.Site;
import io.phial.chaos.checker.Story;
import io.phial.chaos.simulator.Network.Rule;
import io.phial.core.placement.Slots;
import io.phial.core.replication.Row;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.membership.gossip.GossipOptions;
import io.phial.node.config.Expectation;
import io.phial.node.database.HistoryReader;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.ObjIntConsumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Plays a run of the {@link Checker} on simulated nodes. The same script gives the same result. */
public final class SimCheck implements Backend, Backend.Sites, FaultInjector {
  private static final long EPOCH_MILLIS_AT_START = 1_700_000_000_000L;
  private static final Pattern EPOCH_MILLIS = Pattern.compile("\\b\\d{13}\\b");
  private static final long RECOVERY_NANOS = 120 * SECOND;
  private static final long POLL_NANOS = 400 * MILLI;
  private static final long CATCH_UP_MILLIS = 15_000;

  /** Each seed has a fast, a busy or a slow view store. */
  private static final List<Long> STORE_LATENCIES = List.of(2 * MILLI, 30 * MILLI, 300 * MILLI);

  final SimCluster cluster;
  final History history;
  final Receivers receivers;
  final SimBroker broker = new SimBroker(this);

  private final SimApi api = new SimApi(this);
  final List<String> groupMembers;
  private final Script script;
  private final double lossShare;
  private final Scheduler time;
  private final Map<String, SimDisk> disks = new HashMap<>();
  private final List<Long> pastStepsMillis = new ArrayList<>(List.of(0L));
  private final long[] clockStepsMillis;
  private final Map<String, SimProcess> processes = new TreeMap<>();
  private final Set<String> clients = new LinkedHashSet<>();
  final long storeLatencyNanos;

  /** How many faults block the port of Hazelcast. */
  int storeBlocks;

  /** How many datagrams a socket holds. */
  int datagramsMax = 4_096;

  /** See {@link SimProcess#slowdown}. It applies to the nodes that start. */
  double slowdown;

  /** For how many real beats a simulated one stands, so that a few clients can fill a node. */
  double weight = 1;

  /** The sockets of the datagram clients, by port. Each takes a datagram and its node. */
  private final List<ObjIntConsumer<byte[]>> sockets = new ArrayList<>();

  private SimDisk oldDisk = new SimDisk();
  private Set<Integer> cutOffNodes = Set.of();
  private @Nullable Consumer<String> out;
  private String tracedId = "";
  private int tracedSlot = -1;
  private long originNanos;
  private boolean isOver;

  /**
   * Creates a run.
   *
   * @param lossShare of the packets between nodes, throughout; 0 to below 1
   */
  public SimCheck(Script script, double lossShare) {
    this.script = script;
    Set<String> ids = new TreeSet<>(script.clientNames());
    groupMembers =
        ids.stream().filter(id -> id.contains("/") && ids.contains(Story.groupOf(id))).toList();
    clockStepsMillis = new long[nodes() + 1];
    this.lossShare = lossShare;
    cluster =
        new SimCluster(~script.plan().seed(), GossipOptions.defaults(), Network.Profile.LAN, 1);
    time = cluster.time;
    history = new History(lossShare > 0, script.plan().closeAfterMillis());
    receivers = new Receivers(history);
    storeLatencyNanos = STORE_LATENCIES.get(cluster.random.nextInt(STORE_LATENCIES.size()));
  }

  /** Prints what the nodes do, and the way of the reports of one client's slot. */
  public void trace(String client, Consumer<String> lines) {
    tracedId = client;
    tracedSlot = Slots.slotOf(client);
    out = lines;
  }

  /** Plays the run and checks it. Call it once. */
  public Result play() {
    boot(this::begin);
    try {
      while (!isOver) {
        cluster.run(1);
      }
    } catch (RuntimeException e) {
      // As a finding, it shrinks like any other, and the remaining seeds are still played.
      String text =
          "at "
              + History.seconds(nowMillis())
              + ": "
              + e
              + " "
              + Stream.of(e.getStackTrace()).limit(5).toList();
      var error = new Result.Finding(Result.Rule.ERRORS, "", text);
      return new Result(history, List.of(error), List.of(), List.of());
    }
    return Checker.check(history, new SimAvailability(this));
  }

  /** Starts the nodes, and runs a task when they have been whole for a while. */
  void boot(Runnable then) {
    cluster.add(nodes() + 1);
    cluster.seeds.clear();
    cluster.nodes.subList(0, nodes()).forEach(node -> cluster.seeds.add(node.info.gossip()));
    cluster.afterInput = node -> processOf(node).afterGossip();
    cluster.listeners.add(verdict -> {
      log(verdict);
      processOf(verdict.observer()).onMemberEvent(verdict.event());
    });
    IntStream.range(0, nodes()).forEach(this::start);
    awaitWhole("the start", () -> time.later(10 * SECOND - time.now() % MILLI, then));
  }

  private void begin() {
    originNanos = time.now();
    if (lossShare > 0) {
      cluster.network.rules.add(Rule.loss(lossShare, (from, to) -> from.index != to.index));
    }
    new ScriptRunner(script, this, history, this::end).start();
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
    if (isTraced()) {
      processes().stream().limit(1).flatMap(it -> it.disk.history()).forEach(this::logRow);
    }
    isOver = true;
  }

  /** Prints a row from which the traced client's availability follows, in the time of the run. */
  private void logRow(Row row) {
    Row.Text text = row.text();
    if (text.subject().equals(tracedId) || text.kind().equals(HistoryReader.UPTIME)) {
      String line =
          String.join(
              " ",
              "row of " + row.atMillis() + ", clock " + row.clock() + ":",
              text.subject(),
              text.state(),
              text.details());
      log(
          EPOCH_MILLIS
              .matcher(line)
              .replaceAll(it -> History.seconds(Long.parseLong(it.group()) - originMillis())));
    }
  }

  private SimProcess processOf(int node) {
    return processOf(cluster.nodes.get(node));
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
          if (isWhole()) {
            then.run();
          } else if (time.now() < endNanos) {
            awaitWhole(after, endNanos, then);
          } else {
            history.clusterFailed("not whole again within 120 s after: " + after);
            then.run();
          }
        });
  }

  private boolean isWhole() {
    List<String> ids = processes().stream().map(process -> process.id).toList();
    return processes().stream().allMatch(process -> process.isWhole(ids));
  }

  @Override
  public void askIfWhole(Consumer<Boolean> onAnswer) {
    later(0, () -> onAnswer.accept(isWhole()));
  }

  @Override
  public int nodes() {
    return script.plan().nodes();
  }

  @Override
  public FaultInjector injector() {
    return this;
  }

  @Override
  public void start(int index) {
    SimNode node = cluster.nodes.get(index);
    log(node + " starts");
    SimDisk disk = disks.computeIfAbsent(node.id, id -> new SimDisk());
    disk.isFull = false;
    processes.put(node.id, new SimProcess(this, node, disk));
  }

  @Override
  public void kill(int node) {
    processOf(node).kill();
  }

  @Override
  public void stop(int node, Runnable onEnded) {
    SimProcess process = processOf(node);
    process.inbox.later(0, () -> process.stop().onSuccess(ended -> onEnded.run()));
  }

  @Override
  public void setFrozen(int node, boolean isFrozen) {
    if (isFrozen) {
      processOf(node).freeze();
    } else {
      processOf(node).thaw();
    }
  }

  @Override
  public void setDiskFull(int node, boolean isFull) {
    processOf(node).disk.isFull = isFull;
  }

  @Override
  public void replaceDisk(int node, boolean withCopy) {
    disks.put(Backend.name(node), withCopy ? oldDisk : new SimDisk());
  }

  @Override
  public void setClock(int node, long aheadMillis) {
    pastStepsMillis.add(aheadMillis);
    clockStepsMillis[node] = aheadMillis;
  }

  @Override
  public Runnable disturbNetwork(NodeFault fault) {
    BiPredicate<Network.Host, Network.Host> crosses =
        (from, to) -> fault.hits(from.index) != fault.hits(to.index);
    return switch (fault.kind()) {
      case CUT ->
          apply(Rule.cut((from, to) -> from.index == fault.node() && to.index == fault.peer()));
      case LOSS -> apply(Rule.loss(NodeFault.LOSS_SHARE, crosses));
      case PARTITION -> {
        Runnable mend = apply(Rule.cut(crosses));
        cutOffNodes = Set.copyOf(List.of(fault.node(), fault.peer()));
        yield () -> {
          mend.run();
          cutOffNodes = Set.of();
        };
      }
      case STORE_AWAY -> {
        storeBlocks++;
        // TCP has backed off, so Hazelcast needs a while to notice.
        yield () -> later(cluster.random.nextLong(3_000), () -> storeBlocks--);
      }
      default -> throw new IllegalArgumentException("fault must be of the network, was " + fault);
    };
  }

  @Override
  public void copyDisk(int node) {
    oldDisk = processOf(node).disk.copy();
  }

  @Override
  public Optional<OperatorApi> api() {
    return Optional.of(api);
  }

  @Override
  public Optional<Sites> sites() {
    return Optional.of(this);
  }

  boolean hasSites() {
    return !script.sites().isEmpty();
  }

  @Override
  public boolean canPlay(Site site) {
    return true;
  }

  @Override
  public void probe(int node, Site site, Consumer<Boolean> onAnswer) {
    var probe = Expectation.of(site.id(), site.options("http://sites"));
    processOf(node)
        .expectations
        .table
        .put(probe, false, SimExpectations.OPERATOR, any -> true)
        .onComplete(done -> later(0, () -> onAnswer.accept(done.succeeded())));
  }

  @Override
  public Set<Integer> cutOffNodes() {
    return cutOffNodes;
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
  public ClientLink link(Protocol protocol, ClientLink.Sender sender, IntConsumer onSentAway) {
    clients.add(sender.id());
    if (protocol == Protocol.BROKER) {
      return broker.link(sender.id());
    } else if (protocol == Protocol.UDP) {
      return datagramLink(sender, onSentAway);
    }
    DeclaredTiming timing = sender.timing();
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
                  timing.isCron() ? DeclaredTiming.CRON : "",
                  "",
                  timing.isCron() ? 0 : spec.intervalNanos(),
                  spec.graceNanos(),
                  timing.runMillisMax() * MILLI));
    }
    return new SimStreamLink(this, protocol, spec, onSentAway);
  }

  private ClientLink datagramLink(ClientLink.Sender sender, IntConsumer onSentAway) {
    var link = new DatagramLink(sender, cluster.random.split(), null, onSentAway);
    link.use(socket(link::onDatagram), () -> {});
    return link;
  }

  /** Opens the socket of a client. Both functions take a datagram and the index of a node. */
  ObjIntConsumer<byte[]> socket(ObjIntConsumer<byte[]> receiver) {
    InetSocketAddress address = SimUdpSocket.address(sockets.size());
    sockets.add(receiver);
    return (data, node) -> {
      SimProcess process = process(Backend.name(node));
      if (process != null && !process.hasClosedPorts) {
        time.later(SimConnection.WAY_NANOS, () -> process.datagrams.onArrival(data, address));
      }
    };
  }

  void toClient(int node, byte[] data, InetSocketAddress to) {
    sockets.get(to.getPort()).accept(data, node);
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

  /** Returns the true time of day at which the run began. */
  long originMillis() {
    return EPOCH_MILLIS_AT_START + originNanos / MILLI;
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

  @Override
  public void log(Object line) {
    if (out != null && originNanos > 0) {
      out.accept(String.format(Locale.ROOT, "%9.3f s  %s", nowMillis() / 1e3, line));
    }
  }

  /** In every other run, a node that is cut off still reaches the receivers, as a real one does. */
  boolean areReceiversOnBothSides() {
    return script.plan().seed() % 2 == 0;
  }
}
