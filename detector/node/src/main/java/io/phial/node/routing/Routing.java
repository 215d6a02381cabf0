package io.phial.node.routing;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.MINUTE;
import static io.phial.common.Nanos.SECOND;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.concurrent.EventExecutor;
import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.core.alert.NodeProblem;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.owner.Owner;
import io.phial.core.owner.Takeover;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.ConnectionListener;
import io.phial.core.routing.RoutedConnection;
import io.phial.core.routing.Router;
import io.phial.core.routing.StallDetector;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.StreamPacket;
import io.phial.node.eventloop.Loop;
import io.phial.node.owner.ClientStore;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.phial.node.sockets.AdmissionBacklog;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs this node's {@link Router} and {@link Takeover}. Any thread may call them under one lock,
 * which covers no I/O. Their timers and sockets have an event loop of their own. A plain beat for a
 * shard of this node takes no lock. Thread-safe.
 */
public final class Routing implements ReportSink {
  static final byte[] NO_PAYLOAD = {};

  /** The least time between two flushes, because a packet costs far more than a report. */
  private static final long FLUSH_GAP_NANOS = 10 * MILLI;

  /** Somebody waits for a request. It waits this long for each other one in recent packets. */
  private static final long GAP_NANOS_PER_REQUEST = MILLI / 2;

  /** Deadlines of clients that were taken over are spread over this time. */
  private static final long TAKEOVER_SPREAD_NANOS = SECOND;

  private static final long SWEEP_MILLIS = 5_000;
  private static final long WAIT_NANOS_MAX = 2 * SECOND;
  private static final long PROBLEM_NANOS = 600 * SECOND;

  /** A client may give up after waiting this long to be admitted. */
  private static final long TIMEOUT_NANOS = 2 * SECOND;

  private static final int REQUESTS_MAX = 1 << 16;
  private static final ClientSpec UNDECLARED = new ClientSpec("", 0, 0, Transport.TCP, 0, true);

  final PendingReregistrations reregistrations = new PendingReregistrations();
  final PendingIntervalChanges intervals = new PendingIntervalChanges();

  private final String selfId;
  private final Shards shards;
  private final ClientStore store;
  private final Loop loop;
  private final Network connections;
  private final InputAge inputAge;
  private final NodeLoad load;
  private final Map<Router.Outcome, Counter> outcomes = new EnumMap<>(Router.Outcome.class);
  private final AdmissionBacklog admissions;
  private volatile long watermarkNanos;
  private volatile long slowAdmissionNanos;

  // Copies for callers without the lock.
  private volatile @Nullable View view;
  private volatile boolean isRefusing = true;

  private final Object lock = new Object();
  private final Router router;
  private final Takeover takeover;

  /** What the holder of the lock does once it has released it. */
  private List<Runnable> afterwards = new ArrayList<>();

  private boolean isFlushWanted;
  private int requestsQueued;
  private int requestsPerFlush;
  private int requestsRead;
  private int requestsPerPacket;
  private long flushedNanos;
  private long wakeNanos;
  private long abandonedNanos;

  /** The connections to the other nodes. They are used on the routing's loop. */
  public interface Network {
    /** Follows the addresses of the other nodes. */
    default void onPeers(Map<String, Endpoint> addresses) {}

    /** See {@link Router.Actions#transmit}. */
    void transmit(String node, StreamPacket packet);

    /** See {@link Router.Actions#reconnect}. */
    void reconnect(String node);
  }

  /** Creates the routing without a view. Pass what the network receives to {@link #onPacket}. */
  public Routing(
      String selfId,
      Loop loop,
      Network connections,
      AdmissionBacklog admissions,
      Shards shards,
      ClientStore store,
      MeterRegistry meters) {
    this.selfId = selfId;
    this.loop = loop;
    this.connections = connections;
    this.admissions = admissions;
    this.shards = shards;
    this.store = store;
    flushedNanos = loop.nowNanos();
    wakeNanos = flushedNanos + SECOND;
    watermarkNanos = flushedNanos;
    slowAdmissionNanos = flushedNanos - 2 * TIMEOUT_NANOS;
    abandonedNanos = flushedNanos - PROBLEM_NANOS;
    inputAge = new InputAge(flushedNanos);
    load = new NodeLoad(shards, store.replicatedStore(), inputAge, admissions, flushedNanos);
    int queueBytesMax = (int) Math.min(16 << 20, Math.max(4 << 20, shards.heapBytes() / 64));
    router =
        new Router(
            selfId,
            loop.epochMillis() * 1_000,
            REQUESTS_MAX,
            queueBytesMax,
            new RouterActions(),
            loop.nowNanos());
    takeover =
        new Takeover(
            selfId, shards.all().size(), TAKEOVER_SPREAD_NANOS, router, new TakeoverActions());
    for (Router.Outcome outcome : Router.Outcome.values()) {
      outcomes.put(
          outcome,
          meters.counter("phial.routing", "outcome", outcome.name().toLowerCase(Locale.ROOT)));
    }
    Gauge.builder("phial.routing.requests.waiting", this::requestsWaiting).register(meters);
    Gauge.builder("phial.verdicts.held", () -> (double) heldNanos() / SECOND)
        .baseUnit("seconds")
        .register(meters);
    reregistrations.meter(meters);
    intervals.meter(meters);
  }

  /** Counts the stalls of the loop that accepts connections towards the age of all input. */
  public void watchAcceptor(EventExecutor acceptor) {
    inputAge.watchAcceptor(acceptor);
  }

  /** Starts the timers. */
  public void start() {
    locked(nowNanos -> wakeAt(flushedNanos));
    loop.every(
        SWEEP_MILLIS,
        () -> {
          reregistrations.sweep(loop.nowNanos());
          intervals.sweep(loop.nowNanos());
        });
  }

  /** Completes when all requests are answered, or after {@link #WAIT_NANOS_MAX}. */
  public Future<Void> stop() {
    return when(() -> requestsWaiting() == 0, loop.nowNanos() + WAIT_NANOS_MAX);
  }

  /**
   * Completes when the shards have the clients of the present view, or after {@link
   * #WAIT_NANOS_MAX}.
   */
  public Future<Void> whenLoaded() {
    return when(this::isLoaded, loop.nowNanos() + WAIT_NANOS_MAX);
  }

  /** Returns whether no slot waits for its records. */
  public boolean isLoaded() {
    synchronized (lock) {
      return takeover.isIdle();
    }
  }

  /** Returns whether the clients of any slot are sent to other nodes. */
  public boolean isRefusing() {
    return isRefusing;
  }

  private Future<Void> when(BooleanSupplier isDone, long endNanos) {
    return isDone.getAsBoolean() || loop.nowNanos() - endNanos >= 0
        ? Future.succeededFuture()
        : loop.timer(20).compose(waited -> when(isDone, endNanos));
  }

  /** See {@link Router#isViewOutdated}. */
  public boolean isViewOutdated() {
    synchronized (lock) {
      return router.isViewOutdated(loop.nowNanos());
    }
  }

  /** See {@link Router#peerEpochs}. */
  public Map<String, Long> peerEpochs() {
    synchronized (lock) {
      return router.peerEpochs();
    }
  }

  private int requestsWaiting() {
    synchronized (lock) {
      return router.requestsWaiting();
    }
  }

  /** Runs a task with the time, and plans a flush of what it queued. */
  private void locked(LongConsumer task) {
    List<Runnable> steps = List.of();
    synchronized (lock) {
      task.accept(loop.nowNanos());
      if (isFlushWanted) {
        isFlushWanted = false;
        wakeAt(flushedNanos + FLUSH_GAP_NANOS);
      }
      if (!afterwards.isEmpty()) {
        steps = afterwards;
        afterwards = new ArrayList<>();
      }
    }
    steps.forEach(Runnable::run);
  }

  private void wakeAt(long atNanos) {
    if (atNanos - wakeNanos < 0) {
      wakeNanos = atNanos;
      loop.afterPoll(
          atNanos - loop.nowNanos(), () -> locked(nowNanos -> onWake(atNanos, nowNanos)));
    }
  }

  private void onWake(long atNanos, long nowNanos) {
    if (atNanos != wakeNanos) {
      return;
    }
    flushedNanos = nowNanos;
    if (requestsQueued > 0) {
      requestsPerFlush = Math.max(requestsQueued, requestsPerFlush * 3 / 4);
      requestsQueued = 0;
    }
    wakeNanos = nowNanos + SECOND;
    wakeAt(
        nowNanos
            + (router.isIdle() && takeover.isIdle()
                ? StallDetector.TICK_NANOS
                : Router.TICK_NANOS));
    inputAge.onTick(nowNanos);
    long admissionNanos = admissions.connectionsWaitingNanos(nowNanos);
    if (admissionNanos > TIMEOUT_NANOS) {
      slowAdmissionNanos = nowNanos;
    }
    if (admissionNanos > BlindPeriods.LATE_NANOS) {
      shards.command((own, now) -> own.shard().blind().onAdmissionBehind(admissionNanos, now));
    }
    load.onTick(nowNanos - atNanos, router, nowNanos);
    long backlogNanos = backlogNanos(nowNanos);
    router.flush(backlogNanos, nowNanos);
    takeover.onTick(nowNanos);
    watermarkNanos = nowNanos - Math.max(backlogNanos, router.lagNanos(nowNanos));
    isRefusing = router.isRefusing(nowNanos);
  }

  /** Returns for how long clients may have waited for this node to read or admit them. */
  private long backlogNanos(long nowNanos) {
    // A flood can keep the queues from ever being empty, but no client waits in them for long.
    long admissionNanos = Math.min(admissions.waitingNanos(nowNanos), BlindPeriods.WAIT_NANOS_MAX);
    return Math.max(inputAge.longestNanos(nowNanos), admissionNanos);
  }

  /** Returns the time up to which all reports for this node have been queued at its shards. */
  public long watermarkNanos() {
    return watermarkNanos;
  }

  private long heldNanos() {
    long nanos = loop.nowNanos() - watermarkNanos;
    return nanos > BlindPeriods.LATE_NANOS ? nanos : 0;
  }

  /** Returns what an operator should know about the routing of reports, one sentence each. */
  public List<NodeProblem> problems() {
    List<NodeProblem> problems = new ArrayList<>();
    locked(nowNanos -> {
      for (Router.StreamState stream : router.streams(nowNanos)) {
        if (stream.relay() != null) {
          problems.add(
              new NodeProblem(
                  NodeProblem.Cause.DETOUR,
                  "reports to node " + stream.peer() + " are relayed through " + stream.relay()));
        } else if (stream.isLate()) {
          problems.add(
              new NodeProblem(
                  NodeProblem.Cause.DETOUR,
                  "reports to node " + stream.peer() + " are over a second late"));
        }
      }
      problems.addAll(load.problems());
      if (nowNanos - abandonedNanos < PROBLEM_NANOS) {
        problems.add(
            new NodeProblem(
                NodeProblem.Cause.STATEMENT_LOST,
                "in the last "
                    + PROBLEM_NANOS / MINUTE
                    + " minutes, this node could not pass on a graceful shutdown or another report that must be saved"));
      }
    });
    return problems;
  }

  /** Loads the clients of gained slots, drops those of lost ones, and routes by this view. */
  public void onView(View next) {
    locked(nowNanos -> {
      takeover.onView(next, nowNanos);
      view = next;
      isRefusing = router.isRefusing(nowNanos);
      isFlushWanted = true;
    });
  }

  /** Implements {@link ClientStore.TakeoverAccess}. */
  public void withTakeover(ObjLongConsumer<Takeover> task) {
    locked(nowNanos -> {
      task.accept(takeover, nowNanos);
      isFlushWanted |= !takeover.isIdle();
    });
  }

  /** Drops all clients without events, because other nodes judge them now. */
  public void releaseAll() {
    locked(nowNanos -> takeover.releaseAll());
  }

  /** As {@link #releaseAll}, and sends clients to other nodes until there is a new view. */
  public void onOwnDeath() {
    locked(nowNanos -> {
      view = null;
      isRefusing = true;
      takeover.releaseAll();
      router.onOwnDeath(nowNanos);
    });
  }

  /** Updates the nodes that share clients with this one. */
  public void onMembers(List<PeerStatus> members) {
    Map<String, Endpoint> addresses = new HashMap<>();
    members.forEach(member -> addresses.put(member.node().id(), member.node().gossip()));
    loop.later(0, () -> connections.onPeers(addresses));
    locked(nowNanos -> router.onMembers(members, nowNanos));
  }

  /** Handles a packet of another node. Call it on the routing's loop. */
  public void onPacket(StreamPacket packet) {
    locked(nowNanos -> {
      requestsRead = 0;
      router.onPacket(packet, nowNanos);
      requestsPerPacket = requestsRead > 0 ? requestsRead : requestsPerPacket;
      wakeAt(flushedNanos + Router.TICK_NANOS);
    });
  }

  /** Sends an owner's answer or notice to an access node, which may be this one. */
  public void reply(String node, Message message) {
    locked(nowNanos -> {
      router.reply(node, message, nowNanos);
      if (!node.equals(selfId)) {
        // The replies to one batch come from several shards, and should share a packet.
        wakeAt(nowNanos + (requestsPerPacket > 1 ? MILLI : 0));
      }
    });
  }

  /** Tells the owners that this node has dropped some of an input since an instant. */
  void onDropped(Report.Input input, long sinceNanos) {
    locked(nowNanos -> {
      router.onShed(input, sinceNanos, nowNanos);
      load.onDropped();
      isFlushWanted = true;
    });
  }

  String selfId() {
    return selfId;
  }

  long waitedNanos(long nowNanos) {
    return inputAge.waitedNanos(nowNanos);
  }

  @Override
  public long inputSinceNanos() {
    long nowNanos = loop.nowNanos();
    return nowNanos - waitedNanos(nowNanos);
  }

  boolean isOwn(int slot) {
    View current = view;
    return current != null && current.owner(slot).id().equals(selfId);
  }

  boolean canRoute(int slot) {
    if (!isRefusing) {
      return true;
    }
    synchronized (lock) {
      return router.refusal(slot, loop.nowNanos()) == null;
    }
  }

  @Override
  public boolean isOwner(String id) {
    return isOwn(Slots.slotOf(id));
  }

  @Override
  public @Nullable NodeInfo otherOwner(String id) {
    View current = view;
    NodeInfo owner = current == null ? null : current.owner(Slots.slotOf(id));
    return owner == null || owner.id().equals(selfId) ? null : owner;
  }

  @Override
  public void send(Report report) {
    send(List.of(report), waitedNanos(loop.nowNanos()));
  }

  void send(List<Report> reports, long waitedNanos) {
    locked(nowNanos -> reports.forEach(report -> router.send(report, waitedNanos, nowNanos)));
  }

  @Override
  public void broadcast(Report.ForNode report) {
    locked(nowNanos -> router.broadcast(report, nowNanos));
  }

  @Override
  public Future<Reply> request(Report report, long sinceNanos) {
    if (!(report instanceof Report.Register register)) {
      return route(report, sinceNanos);
    }
    String id = register.spec().id();
    Reply.Refused later = refusal(id, shards.admission().admit(id, true, loop.nowNanos()));
    return later != null
        ? Future.succeededFuture(later)
        : route(report, sinceNanos).map(reply -> paced(id, reply));
  }

  @Override
  public Reply.@Nullable Refused screen(String id) {
    return refusal(id, shards.admission().screen(id, loop.nowNanos()));
  }

  private Reply.@Nullable Refused refusal(String id, int delayMillis) {
    return shards.refusal(delayMillis == 0 ? 0 : tellOwner(id, delayMillis));
  }

  /**
   * Only the owner knows whether this client is registered, and has a deadline. Returns the delay.
   */
  private int tellOwner(String id, int delayMillis) {
    synchronized (lock) {
      long nowNanos = loop.nowNanos();
      router.onRefused(id, nowNanos + delayMillis * MILLI, nowNanos);
    }
    return delayMillis;
  }

  /** A refused fleet must not return at once. But a client that may be registered has no time. */
  private Reply paced(String id, Reply reply) {
    Reply plain = reply == Reply.Status.OUTDATED ? Router.BUSY : reply;
    if (!(plain instanceof Reply.Refused refused)
        || refused.cause() != Reply.Refused.Cause.UNDELIVERED
        || refused.equals(Router.NOT_REACHED)) {
      return reply;
    }
    load.onOwnerBehind();
    return new Reply.Refused(
        refused.cause(),
        refused.reason(),
        tellOwner(id, shards.admission().defer(loop.nowNanos())));
  }

  private Future<Reply> route(Report report, long sinceNanos) {
    Promise<Reply> reply = Promise.promise();
    locked(nowNanos -> {
      router.request(report, Math.max(0, nowNanos - sinceNanos), answer(reply), nowNanos);
      if (isFlushWanted) {
        requestsQueued++;
        wakeAt(flushedNanos + Math.max(0, requestsPerFlush - 1) * GAP_NANOS_PER_REQUEST);
      }
    });
    return reply.future();
  }

  private Consumer<Reply> answer(Promise<Reply> promise) {
    return reply -> {
      if (reply instanceof Reply.Applied applied && applied.session() != 0) {
        // The client has just registered, so earlier instructions no longer apply.
        reregistrations.remove(applied.session());
        intervals.remove(applied.session());
      }
      afterwards.add(() -> promise.complete(reply));
    };
  }

  @Override
  public Connection connection(ConnectionListener listener) {
    return new Handle(listener, inputSinceNanos());
  }

  @Override
  public Datagrams datagrams(Loop reader) {
    return new DatagramBatch(this, shards, reader);
  }

  /** Doubles as the task of its own beats, so that a beat for this node allocates nothing. */
  private final class Handle extends RoutedConnection implements Connection, ShardLoop.Task {
    /** Outlasts the connection, because a beat still counts if the close is queued behind it. */
    private volatile int numberOfBeats;

    Handle(ConnectionListener listener, long openedNanos) {
      super(UNDECLARED, listener, openedNanos);
    }

    @Override
    public Future<Reply> declare(ClientSpec spec) {
      boolean isNew = spec().equals(UNDECLARED);
      Promise<Reply> reply = Promise.promise();
      locked(nowNanos -> {
        if (isNew || number() != 0) {
          router.open(this, spec, waitedNanos(nowNanos), answer(reply), nowNanos);
        } else {
          answer(reply).accept(Router.NOT_REACHED);
        }
      });
      return reply.future();
    }

    @Override
    public String id() {
      return spec().id();
    }

    @Override
    public void beat() {
      long nowNanos = loop.nowNanos();
      int slot = Slots.slotOf(spec().id());
      int number = number();
      if (number == 0) {
        return;
      }
      if (!isRefusing && (isOwn(slot) || spec().anonymous()) && waitedNanos(nowNanos) == 0) {
        numberOfBeats = number;
        onBeat(nowNanos);
        if (!shards.ofSlot(slot).offer(this)) {
          onDropped(Report.Input.CONNECTIONS, nowNanos);
        }
      } else {
        send(from -> new Report.Beat(from, NO_PAYLOAD));
      }
    }

    @Override
    public void run(ShardLoop shard, long nowNanos) {
      shard.owner().onLocalBeat(spec().id(), numberOfBeats, nowNanos);
    }

    @Override
    public void send(Function<Sender, Report> report) {
      Sender.Connected from = sender();
      if (from.number() != 0) {
        Routing.this.send(report.apply(from));
      }
    }

    @Override
    public Future<Reply> request(Function<Sender, Report> report) {
      Sender.Connected from = sender();
      return from.number() == 0
          ? Future.succeededFuture(Router.NOT_REACHED)
          : Routing.this.request(unlessAbandoned(report.apply(from)));
    }

    /**
     * A connection that closes right after a slow admission is an attempt that its client gave up.
     */
    private Report unlessAbandoned(Report report) {
      long nowNanos = loop.nowNanos();
      boolean isAbandoned =
          report instanceof Report.Closed end
              && end.cause() == Report.Closed.Cause.LOST
              && !spec().anonymous()
              && ageNanos(nowNanos) < TIMEOUT_NANOS
              && nowNanos - slowAdmissionNanos < 2 * TIMEOUT_NANOS;
      return isAbandoned
          ? new Report.Closed(report.from(), Report.Closed.Cause.REDIRECTED)
          : report;
    }
  }

  private final class RouterActions implements Router.Actions {
    @Override
    public boolean deliver(Delivery delivery) {
      requestsRead += delivery.request() == 0 ? 0 : 1;
      ShardLoop.Task task = (shard, nowNanos) -> shard.owner().onDelivery(delivery, nowNanos);
      switch (delivery.report()) {
        case Report.Handover _ -> takeover.onHandoverRequest(delivery);
        case Report.Shed _ -> shards.command(task);
        case Report.ForNode _ -> shards.all().forEach(shard -> shard.offer(task));
        case Report.Register _ -> {
          return shards.ofSlot(delivery.report().slot()).offerRegistration(task);
        }
        default -> {
          return shards.ofSlot(delivery.report().slot()).offerInBatch(task);
        }
      }
      return true;
    }

    @Override
    public void onAccessNodeLost(String node) {
      shards.command((shard, nowNanos) -> shard.owner().onAccessNodeLost(node, nowNanos));
    }

    @Override
    public void onNotice(Sender.Datagram to, Reply reply) {
      if (reply instanceof Reply.Applied applied) {
        intervals.put(to.session(), to.sequence(), applied.intervalMillis(), loop.nowNanos());
      } else if (reply == Reply.Status.UNKNOWN) {
        reregistrations.add(to.session(), loop.nowNanos());
      }
    }

    @Override
    public void transmit(String node, StreamPacket packet) {
      afterwards.add(() -> connections.transmit(node, packet));
    }

    @Override
    public void reconnect(String node) {
      afterwards.add(() -> connections.reconnect(node));
    }

    @Override
    public void count(Router.Outcome outcome) {
      Objects.requireNonNull(outcomes.get(outcome)).increment();
      isFlushWanted |= outcome == Router.Outcome.FORWARDED;
      if (outcome == Router.Outcome.ABANDONED) {
        abandonedNanos = loop.nowNanos();
      } else if (outcome == Router.Outcome.SHED) {
        load.onDropped();
      }
    }
  }

  private final class TakeoverActions implements Takeover.Actions {

    @Override
    public void run(int shard, ObjLongConsumer<Owner> task) {
      shards.all().get(shard).command((on, nowNanos) -> task.accept(on.owner(), nowNanos));
    }

    @Override
    public void read(long load, BitSet slots, boolean isFirst) {
      store.read(load, slots, isFirst);
    }

    @Override
    public void handOver(Delivery request) {
      afterwards.add(() ->
          shards
              .whenCommandsHaveRun()
              .compose(all -> store.whenTimingsShared())
              .onSuccess(written ->
                  locked(nowNanos -> {
                    takeover.onHandedOver(request, nowNanos);
                    isFlushWanted = true;
                  })));
    }
  }
}
