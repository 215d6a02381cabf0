package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.overload.NodeClientLimit;
import io.phial.core.placement.Placement;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.LastVerdict;
import io.phial.core.record.SavedChecks;
import io.phial.core.record.ServiceState;
import io.phial.core.record.ServiceTiming;
import io.phial.core.report.Caller;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.ConnectionListener;
import io.phial.core.routing.RoutedConnection;
import io.phial.core.routing.Router;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.shard.ProfiledOptions;
import io.phial.core.shard.Shard;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Profile;
import io.phial.core.spec.Schedule;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.StreamPacket;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionTickets;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.ObjLongConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Three nodes with links and disks in memory. Time moves only when the test moves it. */
final class ClusterFixture {
  private static final View FIRST_VIEW = Placement.compute(infos("n1", "n2", "n3"), null);

  /** A client that n1 owns at first, and n2 when n1 is gone. */
  static final String ID = id(0);

  static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);

  private static final Profile ADAPTIVE =
      new Profile(
          "adaptive",
          SECOND / 2,
          10 * SECOND,
          6 * SECOND,
          4,
          8,
          4,
          30,
          SECOND,
          0,
          64,
          1,
          List.of(),
          2 * ClientSpec.JOB_NANOS_MAX,
          false,
          false);
  private static final ShardOptions OPTIONS =
      ProfiledOptions.of(ShardOptions.defaults(), List.of(ADAPTIVE));

  /** While the disks are slow or away, writes wait. Reads wait too, or fail if they are away. */
  enum Store {
    UP,
    SLOW,
    AWAY
  }

  /** A published verdict. */
  record Event(String judge, VerdictChange change, boolean isPartial) {}

  /** How wrong the time of day is for the nodes that start from now on. */
  long clockErrorMillis;

  /** How far the time of day has stepped since the records of the jobs were written. */
  long jobsStepMillis;

  final Map<String, ClientRecord> records = new TreeMap<>();

  /** The facts about jobs. All nodes have them at once. */
  final Map<String, ClientRecord> jobs = new TreeMap<>();

  /** The ends of runs, as the history gets them. */
  final List<JobReport> runs = new ArrayList<>();

  private final Map<Long, Long> runEndNanos = new HashMap<>();

  final List<SavedChecks> listedChecks = new ArrayList<>();

  /** While the disks are slow, a job's report waits. It fails if they are away. */
  Store disks = Store.UP;

  final List<Event> events = new ArrayList<>();
  final Map<String, ServiceState> states = new HashMap<>();
  final Map<Integer, byte[]> timings = new HashMap<>();

  /** While false, a running node does not say what its disk has. */
  boolean doAllAnswer = true;

  boolean mayLackStates;

  /** For how long each client was expected before any node heard so. */
  long expectedForNanos;

  long downSinceExpectedNanos;

  /** How far the wall clocks have jumped. */
  long stepMillis;

  Store store = Store.UP;
  View view = FIRST_VIEW;
  long silenceOfDeadNanos;

  /** The clock wraps during most tests. */
  long now = Long.MAX_VALUE - 9 * SECOND;

  private final long startNanos = now;
  private final Map<String, Node> nodes = new TreeMap<>();
  private final Set<String> dead = new HashSet<>();

  /** What gossip says about the nodes that were killed. */
  PeerState stateOfDead = PeerState.DEAD;

  /** The nodes that, as gossip says, keep pausing. */
  final Set<String> pausing = new HashSet<>();

  private final Set<List<String>> cuts = new HashSet<>();

  /** The running nodes whose rows do not reach the others. */
  final List<String> stranded = new ArrayList<>();

  final Node n1 = start("n1");
  final Node n2 = start("n2");
  final Node n3 = start("n3");

  ClusterFixture() {
    gossip();
    adopt(view);
    pass(1_000);
  }

  /** Returns another client that has the owners of {@link #ID}. */
  static String id(int number) {
    View second = Placement.compute(infos("n2", "n3"), FIRST_VIEW);
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "c" + i)
        .filter(id -> FIRST_VIEW.owner(Slots.slotOf(id)).id().equals("n1"))
        .filter(id -> second.owner(Slots.slotOf(id)).id().equals("n2"))
        .skip(number)
        .findFirst()
        .orElseThrow();
  }

  private static List<NodeInfo> infos(String... ids) {
    Endpoint any = new Endpoint("10.0.0.1", 1);
    return Stream.of(ids).map(id -> new NodeInfo(id, "", any, any, any, any, 100)).toList();
  }

  static ClientSpec udp(long incarnation) {
    return udp(ID, incarnation);
  }

  static ClientSpec udp(String id, long incarnation) {
    return new ClientSpec(id, 0, incarnation, Transport.UDP, SECOND, false);
  }

  static ClientSpec tcp(long incarnation) {
    return new ClientSpec(ID, 0, incarnation, Transport.TCP, SECOND, false);
  }

  /** Makes a job that is DEAD 30 s after its last run. */
  static ClientSpec job(ClientSpec spec) {
    return spec.withSchedule(new Schedule("", "", 20 * SECOND, 10 * SECOND, 0));
  }

  /** Returns a successful run of the job {@link #ID}, as {@link #job} makes it. */
  static Report success() {
    return new Report.Run(job(udp(0)), Caller.UNKNOWN, Report.Run.Step.SUCCESS, 0, new byte[0]);
  }

  static Report http(ClientSpec spec) {
    return http(spec, 0);
  }

  static Report http(ClientSpec spec, int quietMillis) {
    return new Report.DeclaredBeat(spec, Caller.UNKNOWN, "http", new byte[0], quietMillis);
  }

  /** Returns the result of a probe, which has passed if the problem is empty. */
  static Report probed(String problem) {
    var outcome = problem.isEmpty() ? ProbeResult.Outcome.PASSED : ProbeResult.Outcome.BAD_ANSWER;
    return new Report.Probed(udp(0), new ProbeResult(outcome, problem), CheckResults.FAILURES, 0);
  }

  static Report goodbye() {
    return new Report.Goodbye(new Sender.Named(ID), "");
  }

  /** Starts a node without a view, in place of any earlier one with this id. */
  Node start(String id) {
    Node node = new Node(id);
    nodes.put(id, node);
    dead.remove(id);
    return node;
  }

  /** Tells all nodes who is DEAD. */
  void gossip() {
    List<PeerStatus> members =
        infos(nodes.keySet().toArray(String[]::new)).stream()
            .map(node ->
                new PeerStatus(
                    node,
                    1,
                    dead.contains(node.id())
                        ? stateOfDead
                        : pausing.contains(node.id()) ? PeerState.UNREACHABLE : PeerState.ALIVE,
                    0,
                    dead.contains(node.id()) ? silenceOfDeadNanos : 0,
                    0,
                    true,
                    !dead.contains(node.id()),
                    pausing.contains(node.id()),
                    false,
                    ""))
            .toList();
    running().forEach(node -> node.router.onMembers(members, now));
  }

  /** Returns the next view with these nodes, which nobody has yet. */
  View next(String... ids) {
    return Placement.compute(infos(ids), view);
  }

  /** Returns the next view, in which n1 gives its slots to n2 and keeps running. */
  View drained() {
    return Placement.giveUp(view, "n1", 0, Set.of("n2"));
  }

  /** Applies a view on all running nodes except the given ones. */
  void adopt(View next, Node... late) {
    view = next;
    running().stream()
        .filter(node -> !List.of(late).contains(node))
        .forEach(node -> node.takeover.onView(next, now));
    pass(10);
  }

  /** Stops a node, declares it DEAD and gives its slots to the others. */
  void kill(Node node) {
    kill(node, new Node[0]);
  }

  /** As above, but some nodes miss the new view. */
  void kill(Node node, Node... late) {
    node.isFrozen = true;
    dead.add(node.id);
    events.removeAll(node.unwrittenEvents);
    gossip();
    adopt(
        next(
            view.nodes().stream()
                .map(NodeInfo::id)
                .filter(id -> !id.equals(node.id))
                .toArray(String[]::new)),
        late);
  }

  /** Drops all packets in one direction. */
  void cut(Node from, Node to) {
    cuts.add(List.of(from.id, to.id));
  }

  void heal() {
    cuts.clear();
  }

  private List<Node> running() {
    return nodes.values().stream().filter(node -> !node.isFrozen).toList();
  }

  void pass(long millis) {
    List<Node> running = running();
    for (long left = millis; left > 0; left -= 10) {
      now += 10 * MILLI;
      running.forEach(Node::tick);
      do {
        running.forEach(Node::turn);
      } while (running.stream().anyMatch(node -> !node.tasks.isEmpty()));
    }
  }

  /** Runs an action once a second. */
  void everySecond(int times, Runnable action) {
    for (int i = 0; i < times; i++) {
      pass(990);
      action.run();
    }
  }

  /** Returns the node that should judge {@link #ID}. */
  Node owner() {
    return nodes.get(view.owner(Slots.slotOf(ID)).id());
  }

  @Nullable Verdict verdict() {
    return owner().verdict(ID);
  }

  List<Verdict> verdicts() {
    return verdicts(ID);
  }

  /** Returns the published verdicts about a client. */
  List<Verdict> verdicts(String id) {
    return events.stream()
        .map(Event::change)
        .filter(change -> change.id().equals(id))
        .map(VerdictChange::to)
        .toList();
  }

  /**
   * Asserts that {@link #ID}, a service, is DEAD when this blind time and then its whole deadline
   * have passed, and not much sooner.
   */
  void assertDeadAfterBlind(long millis) {
    long deadlineMillis = owner().snapshot().deadlineNanos() / MILLI;
    pass(millis + deadlineMillis - 200);
    assertThat(verdict()).isNotEqualTo(Verdict.DEAD);
    pass(300);
    assertThat(verdict()).isEqualTo(Verdict.DEAD);
  }

  /** Brings the fact about a job from a node that was away. */
  void receive(ClientRecord job) {
    jobs.put(job.spec().id(), job);
    running().forEach(node -> node.takeover.onJobsChanged(List.of(job.spec().id())));
    pass(10);
  }

  /** Brings the state of a service from a node that last heard it this long ago. */
  void receive(ClientRecord service, long agoMillis) {
    long version = ServiceState.version(n1.clockAt(now - agoMillis * MILLI), service.verdict());
    merge(new ServiceState(service.spec().id(), service, version, 0), null);
    pass(30);
  }

  private void merge(ServiceState state, @Nullable Node writer) {
    ServiceState held = states.get(state.id());
    if (held == null || state.version() >= held.version()) {
      states.put(state.id(), state);
      records.compute(state.id(), (id, before) -> state.record());
    }
    BitSet slot = new BitSet();
    slot.set(Slots.slotOf(state.id()));
    nodes.values().stream()
        .filter(node -> node != writer)
        .forEach(node -> node.takeover.onServicesChanged(slot));
  }

  private Takeover.Page page(BitSet slots) {
    Map<Long, ServiceTiming> byId = new HashMap<>();
    timings
        .values()
        .forEach(
            bytes -> ServiceTiming.decode(bytes, null).forEach(it -> byId.put(it.idHash(), it)));
    return new Takeover.Page(
        slots, records.keySet().stream().map(states::get).toList(), byId, doAllAnswer);
  }

  private List<String> jobsIn(BitSet slots) {
    return jobs.keySet().stream().filter(id -> slots.get(Slots.slotOf(id))).toList();
  }

  Event lastEvent() {
    return events.get(events.size() - 1);
  }

  /** One node with one shard. */
  final class Node implements Router.Actions, Takeover.Actions, Owner.Actions {
    final String id;
    final Router router;
    final Owner owner;
    final Takeover takeover;
    final List<Router.Outcome> outcomes = new ArrayList<>();

    /** What the owners asked this node to tell its datagram clients. */
    final List<Reply> notices = new ArrayList<>();

    /** A state and its verdict reach the disks together, or not at all. */
    final List<ServiceState> unwritten = new ArrayList<>();

    private final List<Event> unwrittenEvents = new ArrayList<>();
    boolean isFrozen;
    boolean isQueueFull;
    Reply.@Nullable Refused admission;
    String payload = "";
    int saves;

    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final ArrayDeque<Runnable> storeCalls = new ArrayDeque<>();
    private final ArrayDeque<Long> jobDurableReports = new ArrayDeque<>();
    private final Map<String, LastVerdict> lastVerdicts = new HashMap<>();

    private long watermarkNanos = now;

    private Node(String id) {
      this.id = id;
      router =
          new Router(id, (epochMillisAt(now) + clockErrorMillis) * 1_000, 100, 1 << 20, this, now);
      owner = new Owner(id, OPTIONS, NodeClientLimit.OWN, new SplittableRandom(now), this, now);
      takeover = new Takeover(id, 1, 0, router, this);
    }

    private void tick() {
      owner.onTick(now - watermarkNanos, now, () -> true);
      watermarkNanos = now - router.lagNanos(now);
      takeover.onStrandedNodes(stranded, now);
    }

    private void turn() {
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
      if (store == Store.UP) {
        unwritten.forEach(state -> merge(state, this));
        unwritten.clear();
        unwrittenEvents.clear();
        while (!storeCalls.isEmpty()) {
          storeCalls.remove().run();
        }
      }
      while (disks != Store.SLOW && !jobDurableReports.isEmpty()) {
        owner.onSaved(jobDurableReports.remove(), disks == Store.UP);
      }
      router.flush(0, now);
      takeover.onTick(now);
    }

    @Nullable Verdict verdict(String client) {
      int row = owner.shard().rowOf(client);
      return row == Shard.NONE ? null : owner.shard().verdict(row);
    }

    ClientSnapshot snapshot() {
      return owner.shard().snapshot(owner.shard().rowOf(ID), now);
    }

    /** Saves the timing of {@link #ID}, as a node does from time to time. */
    void checkpoint() {
      BitSet slot = new BitSet();
      slot.set(Slots.slotOf(ID));
      owner.saveTimings(slot, now);
      pass(10);
    }

    /** Sends a request. The list gets its reply, now or later. */
    List<Reply> request(Report report) {
      return request(report, 0);
    }

    List<Reply> request(Report report, long waitedNanos) {
      List<Reply> replies = new ArrayList<>();
      router.request(report, waitedNanos, replies::add, now);
      pass(10);
      return replies;
    }

    void send(Report report) {
      router.send(report, 0, now);
      pass(10);
    }

    int register(ClientSpec spec) {
      return ((Reply.Applied) request(new Report.Register(spec, Caller.UNKNOWN)).get(0)).session();
    }

    void beat(int session, int sequence) {
      beat(new Sender.Datagram(session, SessionTickets.NONE, sequence));
    }

    void beat(Sender.Datagram from) {
      if (view.owner(from.slot()).id().equals(id)) {
        owner.onLocalBeats(
            new int[] {from.session()},
            new long[] {from.ticket()},
            new int[] {from.sequence()},
            1,
            now);
        pass(10);
      } else {
        send(new Report.Beat(from, new byte[0]));
      }
    }

    List<Reply> goodbye(int session, int sequence) {
      return request(
          new Report.Goodbye(new Sender.Datagram(session, SessionTickets.NONE, sequence), ""));
    }

    List<Reply> quiet(int session, int sequence, int millis) {
      return request(
          new Report.Quiet(new Sender.Datagram(session, SessionTickets.NONE, sequence), millis));
    }

    Connection connect(ClientSpec spec) {
      return connect(spec, 0);
    }

    Connection connect(ClientSpec spec, long waitedNanos) {
      Connection connection = new Connection(this, spec, now - waitedNanos);
      router.open(connection.routed, spec, waitedNanos, reply -> {}, now);
      pass(10);
      return connection;
    }

    @Override
    public boolean deliver(Delivery delivery) {
      if (delivery.report() instanceof Report.Handover) {
        takeover.onHandoverRequest(delivery);
        return true;
      }
      return !isQueueFull && tasks.add(() -> owner.onDelivery(delivery, now));
    }

    @Override
    public void onAccessNodeLost(String node) {
      tasks.add(() -> owner.onAccessNodeLost(node, now));
    }

    @Override
    public void onNotice(Sender.Datagram to, Reply reply) {
      notices.add(reply);
    }

    @Override
    public void transmit(String node, StreamPacket packet) {
      Node to = nodes.get(node);
      if (!cuts.contains(List.of(id, node))) {
        to.tasks.add(() -> to.router.onPacket(packet, now));
      }
    }

    @Override
    public void reconnect(String node) {}

    @Override
    public void count(Router.Outcome outcome) {
      outcomes.add(outcome);
    }

    @Override
    public void run(int shard, ObjLongConsumer<Owner> task) {
      tasks.add(() -> task.accept(owner, now));
    }

    @Override
    public void read(long load, BitSet slots, boolean isFirst) {
      tasks.add(() -> takeover.onJobs(load, ClusterFixture.this::jobsIn));
      if (store == Store.AWAY) {
        tasks.add(() -> takeover.onReadEnded(load, now));
        return;
      }
      storeCalls.add(() -> takeover.onServices(load, page(slots)));
      storeCalls.add(() -> takeover.onReadEnded(load, now));
    }

    @Override
    public void handOver(Delivery request) {
      tasks.add(() -> storeCalls.add(() -> takeover.onHandedOver(request, now)));
    }

    @Override
    public void send(String node, Message message) {
      tasks.add(() -> router.reply(node, message, now));
    }

    @Override
    public void publish(Owner.Event event, long nowNanos) {
      VerdictChange change = event.change();
      if (!change.isHandover()) {
        var past =
            new LastVerdict(
                epochMillisAt(nowNanos), change.to(), change.evidence(), change.reason());
        events.add(new Event(id, change, event.isPartial()));
        lastVerdicts.put(change.id(), past);
      }
    }

    @Override
    public void save(
        ServiceState state, Owner.@Nullable Event event, long durableReport, long nowNanos) {
      saves++;
      if (event != null) {
        publish(event, nowNanos);
        unwrittenEvents.add(lastEvent());
      }
      unwritten.add(state.withLast(lastVerdicts.get(state.id())));
      if (durableReport != 0) {
        storeCalls.add(() -> owner.onSaved(durableReport, true));
      }
    }

    @Override
    public void saveTimings(Map<Integer, byte[]> bySlot) {
      storeCalls.add(() -> timings.putAll(bySlot));
    }

    @Override
    public long clockAt(long nowNanos) {
      return 1_000_000_000_000L + (nowNanos - startNanos) / 1_000;
    }

    @Override
    public long expectedForNanos(String client) {
      return expectedForNanos;
    }

    @Override
    public long expectedAgoNanos(String client) {
      return expectedForNanos + downSinceExpectedNanos;
    }

    @Override
    public void publishFailedChecks(String client, SavedChecks checks) {
      listedChecks.add(checks);
    }

    @Override
    public boolean mayLackStates() {
      return mayLackStates;
    }

    @Override
    public void onRestored(ClientRecord record) {
      lastVerdicts.put(record.spec().id(), record.last());
    }

    @Override
    public void saveJob(ClientRecord record, List<JobReport> reports, long durableReport) {
      saves++;
      String client = record.spec().id();
      reports.stream().filter(JobReport::isEnd).forEach(runs::add);
      reports.forEach(run -> runEndNanos.put(run.incarnation(), now));
      jobs.put(client, record.withLast(lastVerdicts.get(client)));
      nodes.values().stream()
          .filter(other -> other != this)
          .forEach(other -> other.tasks.add(() -> other.takeover.onJobsChanged(List.of(client))));
      if (durableReport != 0) {
        jobDurableReports.add(durableReport);
      }
    }

    @Override
    public @Nullable ClientRecord takeJob(String client, @Nullable Schedule expected) {
      return jobs.get(client);
    }

    @Override
    public Map<Long, Long> endedRuns(String client) {
      Map<Long, Long> ages = new HashMap<>();
      runEndNanos.forEach((run, atNanos) -> ages.put(run, now - atNanos));
      return ages;
    }

    @Override
    public long clockStepMillis(String client) {
      return jobsStepMillis;
    }

    @Override
    public Reply.@Nullable Refused register(
        ClientSpec spec, Caller caller, boolean mayBeKnown, long nowNanos) {
      owner.shard().register(spec, nowNanos);
      return null;
    }

    @Override
    public Reply.@Nullable Refused admit(String client) {
      return admission;
    }

    @Override
    public void onPayload(String client, String protocol, byte[] bytes, long nowNanos) {
      payload = new String(bytes, StandardCharsets.UTF_8);
    }

    @Override
    public SessionMasterSecret secret() {
      return SECRET;
    }

    @Override
    public long epochMillisAt(long nowNanos) {
      return stepMillis + 1_800_000_000_000L + (nowNanos - startNanos) / MILLI;
    }
  }

  /** A client's connection. */
  final class Connection implements ConnectionListener {
    final RoutedConnection routed;

    /** What the node asked the connection to do. */
    final List<String> calls = new ArrayList<>();

    boolean isKeepAlive;
    private final Node node;

    Connection(Node node, ClientSpec spec, long openedNanos) {
      this.node = node;
      this.routed = new RoutedConnection(spec, this, openedNanos);
    }

    void beat() {
      if (view.owner(routed.sender().slot()).id().equals(node.id)) {
        routed.onBeat(now);
        node.owner.onLocalBeat(routed.spec().id(), routed.number(), now);
        pass(10);
      } else {
        node.send(new Report.Beat(routed.sender(), new byte[0]));
      }
    }

    List<Reply> goodbye() {
      return node.request(new Report.Goodbye(routed.sender(), ""));
    }

    List<Reply> fail() {
      return node.request(new Report.Failure(routed.sender(), ""));
    }

    List<Reply> quiet(int millis) {
      return node.request(new Report.Quiet(routed.sender(), millis));
    }

    void close() {
      close(Report.Closed.Cause.LOST);
    }

    void close(Report.Closed.Cause cause) {
      node.request(new Report.Closed(routed.sender(), cause));
    }

    @Override
    public void refused(Reply.Refused refusal) {
      calls.add(refusal.reason());
    }

    @Override
    public void replaced() {
      calls.add("replaced");
    }

    @Override
    public void recovered() {
      calls.add("recovered");
    }

    @Override
    public void interval(ClientSpec client, int millis) {
      calls.add("interval " + millis);
    }

    @Override
    public Caller caller() {
      return Caller.UNKNOWN;
    }

    @Override
    public String protocol() {
      return "tcp";
    }

    @Override
    public boolean isKeepAlive() {
      return isKeepAlive;
    }
  }
}
