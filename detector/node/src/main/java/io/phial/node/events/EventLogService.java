package io.phial.node.events;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Verdict;
import io.phial.core.owner.Takeover;
import io.phial.core.registry.Evidence;
import io.phial.core.registry.PastVerdict;
import io.phial.node.config.DerivedLimits;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.config.Url;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.store.ClusterBackend;
import io.phial.node.store.ClusterStore;
import io.phial.node.view.SlotOwners;
import io.phial.node.view.ViewCoordinator;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/**
 * Runs the event log on this node. Local verdicts go to the journal, the other nodes and the shared
 * log. Remote verdicts go to the journal. The coordinator also delivers webhooks. All of this runs
 * on a dedicated event loop, so a slow log or receiver delays nothing else.
 *
 * <p>The first event after a quiet period is sent immediately, and those within the next {@value
 * #GATHER_MILLIS} ms are batched. The log is read shortly after new events, and periodically in
 * case a message was lost.
 */
public final class EventLogService {
  private static final long GATHER_MILLIS = 20;
  private static final long TICK_MILLIS = 1_000;
  private static final long READ_SOON_MILLIS = 300;
  private static final long READ_MILLIS = 10_000;
  private static final long WEBHOOKS_MILLIS = 50;

  private final NodeConfig config;
  private final ClusterStore store;
  private final MembershipSource gossip;
  private final SlotOwners slotOwners;
  private final MeterRegistry meters;
  private final AtomicBoolean wasDeclaredDead = new AtomicBoolean();
  private final EventJournal journal;
  private final Vertx vertx;
  private final Context loop;
  private final EventBroadcast broadcast;
  private final EventOutbox outbox;
  private final FloodLimit floods;
  private final LogFollower follower;
  private final NodeVerdictReconciler nodes;
  private final AtomicLong sights = new AtomicLong();
  private final AtomicBoolean isFlushDue = new AtomicBoolean();
  private long flushedNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(GATHER_MILLIS);
  private boolean isReadDue;
  private boolean hasJoined;

  /** This node has just stalled, so what it knows of the cluster and its clients may be old. */
  private boolean isStalled;

  private int storeMembers;

  /** Creates the service without starting it. */
  public EventLogService(
      Vertx vertx,
      NodeConfig config,
      ClusterBackend cluster,
      MembershipSource gossip,
      SlotOwners slotOwners,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.config = config;
    this.gossip = gossip;
    this.slotOwners = slotOwners;
    this.meters = meters;
    this.loop = vertx.getOrCreateContext();
    this.store = cluster.store();
    String id = slotOwners.selfId();
    long life = System.currentTimeMillis();
    int capacity = config.get(Settings.EVENTS_CAPACITY);
    int queueMax = Math.max(DerivedLimits.tableSize(65_536), capacity);
    journal = new EventJournal(capacity);
    broadcast = new EventBroadcast(id, cluster.bus(), meters);
    outbox = new EventOutbox(id, life, queueMax, store, new OutboxHost(), meters);
    floods = new FloodLimit(capacity, queueMax, this::publish, meters);
    follower = new LogFollower(store, store::isUsable, journal, outbox, meters);
    nodes = new NodeVerdictReconciler(id, follower::nodeVerdict, e -> publish(e, isPartial(false)));
  }

  /** Returns the last event of each client in this node's copy of the log. Reads all of it. */
  public Map<String, Takeover.LastEvent> lastEvents() {
    Map<String, Takeover.LastEvent> last = new HashMap<>();
    for (EventJournal.Item item : journal.read(0, config.get(Settings.EVENTS_CAPACITY)).items()) {
      VerdictEvent event = item.event();
      if (event != null && event.origin() != null && event.kind() == VerdictEvent.Kind.CLIENT) {
        Verdict to = Verdict.valueOf(event.to());
        Evidence evidence =
            to == Verdict.LEFT
                ? Evidence.GOODBYE
                : to == Verdict.ALIVE ? Evidence.BEAT : Evidence.SILENCE;
        PastVerdict verdict = new PastVerdict(event.atEpochMillis(), to, evidence, event.reason());
        last.merge(
            event.id(),
            new Takeover.LastEvent(event.origin().judge(), verdict),
            (a, b) -> a.verdict().atEpochMillis() > b.verdict().atEpochMillis() ? a : b);
      }
    }
    return last;
  }

  /** This node's copy of the log. */
  public EventJournal journal() {
    return journal;
  }

  /**
   * Starts to read and write the log and to call webhooks. Call it before the store starts.
   *
   * @param status the present verdicts, for readers that may have stale ones
   */
  public void start(StatusFeed status) {
    broadcast.listen(events -> loop.runOnContext(v -> onNews(events)));
    int clientsMax = config.clients().max();
    var repair =
        new StaleVerdictRepair(
            journal, clientsMax, id -> onLoop(status.one(id)), this::tellOwnReaders, meters);
    loop.runOnContext(
        v -> {
          readSoon();
          vertx.setPeriodic(TICK_MILLIS, id -> tick(repair));
          vertx.setPeriodic(READ_MILLIS, id -> follower.poll());
          startWebhooks(config.webhooks(), status);
        });
  }

  private <T> Future<T> onLoop(Future<T> answer) {
    return Future.fromCompletionStage(answer.toCompletionStage(), loop);
  }

  private void onNews(List<VerdictEvent> events) {
    events.forEach(follower::hear);
    events.stream().filter(e -> e.kind() == VerdictEvent.Kind.CLIENT).forEach(floods::onHeard);
    readSoon();
  }

  private void startWebhooks(NodeConfig.Webhooks settings, StatusFeed status) {
    if (settings.urls().isEmpty()) {
      return;
    }
    RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
    List<Webhook> hooks = new ArrayList<>();
    for (Url url : settings.urls()) {
      hooks.add(
          new Webhook(
              vertx,
              url,
              settings,
              journal,
              store,
              after -> deadClients(status, after),
              random,
              meters));
    }
    vertx.setPeriodic(
        WEBHOOKS_MILLIS,
        id -> hooks.forEach(hook -> hook.step(isCoordinator(), System.nanoTime())));
  }

  private Future<List<VerdictEvent>> deadClients(StatusFeed status, String after) {
    return onLoop(status.dead(after, Webhook.BATCH_MAX))
        .expecting(StatusFeed.Present::isWhole)
        .map(found -> found.statuses().stream().map(this::stillDead).toList());
  }

  private VerdictEvent stillDead(StatusFeed.Status dead) {
    long now = System.currentTimeMillis();
    var kind = VerdictEvent.Kind.CLIENT;
    return unlogged(
        new VerdictEvent(now, kind, dead.id(), "DEAD", "DEAD", dead.reason(), dead.phi(), 0));
  }

  /**
   * Publishes a local verdict about a client. Thread-safe.
   *
   * @param partial whether other nodes may know better, regardless of which are reachable
   */
  public void offer(VerdictEvent event, boolean partial) {
    floods.offer(event, isPartial(partial));
  }

  private void publish(VerdictEvent event, boolean partial) {
    outbox.offer(event, slotOwners.epoch(), partial);
  }

  /** Publishes the verdicts that a flood has delayed. Call it before this node hands over. */
  public void drain() {
    floods.stop();
  }

  /** Returns what is wrong with the events, one sentence each. Thread-safe. */
  public List<String> problems() {
    return floods.problems();
  }

  private void flushSoon() {
    if (isFlushDue.compareAndSet(false, true)) {
      loop.runOnContext(v -> gather());
    }
  }

  private void gather() {
    long sinceMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - flushedNanos);
    if (sinceMillis >= GATHER_MILLIS) {
      flush();
    } else {
      vertx.setTimer(GATHER_MILLIS - sinceMillis, id -> flush());
    }
  }

  private void flush() {
    isFlushDue.set(false);
    flushedNanos = System.nanoTime();
    // A starting node accepts clients before it has a bus. Keep those events queued, or the other
    // nodes would get them only from the log, after newer ones.
    hasJoined = hasJoined || store.isUsable();
    isStalled = !outbox.flush(flushedNanos);
    if (!isStalled && hasJoined && broadcast.flush(this::onSent)) {
      flushSoon();
    }
  }

  // If this node's readers had a verdict before the other nodes, and this node failed in between,
  // they would get it a second time from the client's next owner.
  private void onSent(VerdictEvent event) {
    if (event.kind() == VerdictEvent.Kind.CLIENT) {
      journal.tell(event);
    }
  }

  /** Handles a locally observed change of a node's verdict. Thread-safe. */
  public void onNodeVerdict(VerdictEvent event) {
    if (event.to().equals("DEAD") || event.to().equals("LEFT")) {
      loop.runOnContext(v -> follower.onJudgeDied(event.id()));
    }
    if (nodes.isMine(event.id(), gossip.sharing().members())) {
      publish(event, isPartial(false));
    } else {
      tellOwnReaders(event);
    }
  }

  private void tellOwnReaders(VerdictEvent event) {
    journal.tell(unlogged(event));
  }

  private VerdictEvent unlogged(VerdictEvent event) {
    long number = -sights.incrementAndGet();
    long epoch = slotOwners.epoch();
    return event.withOrigin(
        new EventOrigin(slotOwners.selfId(), outbox.life(), number, epoch, isPartial(false)));
  }

  /** Discards pending events, because this node was declared dead. */
  public void onOwnDeath() {
    wasDeclaredDead.set(true);
    floods.clear();
    outbox.fence();
    broadcast.clear();
  }

  /** Schedules a read, because the log may have new entries. */
  private void readSoon() {
    if (!isReadDue) {
      isReadDue = true;
      vertx.setTimer(
          READ_SOON_MILLIS,
          id -> {
            isReadDue = false;
            follower.poll();
            if (!journal.isLoaded()) {
              readSoon();
            }
          });
    }
  }

  private void tick(StaleVerdictRepair repair) {
    flush();
    boolean isUsable = store.isUsable();
    int members = isUsable ? store.members() : 0;
    if (members != storeMembers) {
      // The membership change may have reset the log.
      readSoon();
    }
    storeMembers = members;
    follower.tick();
    floods.tick(outbox.stuck());
    GossipLoop.Snapshot now = gossip.sharing();
    boolean settled = journal.isLoaded() && outbox.size() == 0 && !now.impaired();
    if (settled && isUsable) {
      nodes.reconcile(now.members(), System.nanoTime(), System.currentTimeMillis());
    }

    if (wasDeclaredDead.getAndSet(false)) {
      repair.onOwnDeath();
    }
    repair.tick(isUsable && !isStalled && !now.impaired() && !isPartial(false));
  }

  private boolean isCoordinator() {
    return store.isUsable() && speaks(slotOwners, gossip.sharing());
  }

  /**
   * Whether this node delivers webhooks. That is the live node with the lowest id in the majority.
   * A minority that runs on its own also has one, because the other side may be dead. Its events
   * are partial.
   */
  static boolean speaks(SlotOwners slotOwners, GossipLoop.Snapshot now) {
    return (now.majority() || slotOwners.isOwnSide())
        && !now.impaired()
        && slotOwners.selfId().equals(ViewCoordinator.coordinator(now.members()));
  }

  private boolean isPartial(boolean outOfSight) {
    return slotOwners.footing(gossip.sharing()).isPartial(outOfSight);
  }

  private final class OutboxHost implements EventOutbox.Host {
    @Override
    public void onDecided(VerdictEvent event) {
      if (!broadcast.offer(event) || event.kind() != VerdictEvent.Kind.CLIENT) {
        journal.tell(event);
      }
      flushSoon();
    }

    @Override
    public void onAppended() {
      readSoon();
      if (outbox.size() > 0) {
        flushSoon();
      }
    }

    @Override
    public boolean isLogUsable() {
      // The first read must find only what was there before this node started.
      return store.isUsable() && journal.isLoaded();
    }

    @Override
    public boolean isFit() {
      return !gossip.sharing().impaired();
    }
  }
}
