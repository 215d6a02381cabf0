package io.phial.node.runtime;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.api.EventJournal;
import io.phial.node.api.EventOrigin;
import io.phial.node.api.VerdictEvent;
import io.phial.node.api.Webhook;
import io.phial.node.cluster.ClusterStore;
import io.phial.node.config.NodeConfig;
import io.phial.node.ingress.StatusFeed;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.PoolOptions;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's log of events at this node: what is decided here goes into the journal, to the
 * other nodes and into the log; what they decide comes into the journal; and the receivers of
 * webhooks are told while it is this node's turn. All of it on one loop of its own, so that a slow
 * log or receiver holds up nobody.
 *
 * <p>The first event after a quiet time leaves at once, those that follow within {@value
 * #GATHER_MILLIS} ms leave together. The log is read soon after there was something new, and now
 * and then in case that a message got lost.
 */
final class EventDesk {
  private static final long GATHER_MILLIS = 20;
  private static final long TICK_MILLIS = 1_000;
  private static final long READ_SOON_MILLIS = 300;
  private static final long READ_MILLIS = 10_000;
  private static final long WEBHOOKS_MILLIS = 50;

  private final Parts parts;
  private final Vertx vertx;
  private final Context loop;
  private final EventBroadcast broadcast;
  private final EventOutbox outbox;
  private final LogFollower follower;
  private final NodeVerdicts nodes;
  private final AtomicLong sights = new AtomicLong();
  private final AtomicBoolean isFlushDue = new AtomicBoolean();
  private long flushedNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(GATHER_MILLIS);
  private boolean isReadDue;
  private int storeMembers;
  private @Nullable StaleVerdictRepair repair;

  /** Takes what another node decided about a client. */
  @FunctionalInterface
  interface Elsewhere {
    /** One change of a client that {@code node} judges. */
    void onVerdict(String node, VerdictEvent event);
  }

  /**
   * What it works with.
   *
   * @param selfId this node
   * @param links the log, and the way to tell the others that there is something new
   * @param journal filled here
   * @param gossip how the nodes are
   * @param router the view in force
   * @param meters counters
   */
  record Parts(
      String selfId,
      Desk.Links links,
      EventJournal journal,
      Supplier<GossipLoop.Snapshot> gossip,
      SlotRouter router,
      MeterRegistry meters) {}

  EventDesk(Vertx vertx, Parts parts, NodeConfig.Events settings) {
    this.vertx = vertx;
    this.loop = vertx.getOrCreateContext();
    this.parts = parts;
    ClusterStore store = parts.links().store();
    long life = System.currentTimeMillis();
    this.broadcast = new EventBroadcast(parts.selfId(), parts.links().bus(), parts.meters());
    this.outbox =
        new EventOutbox(
            parts.selfId(),
            life,
            settings.queueMax(),
            new EventOutbox.Target(
                this::onDecided,
                store,
                // What is read first is what there was before.
                () -> store.isUsable() && parts.journal().isLoaded(),
                this::onAppended),
            () -> !parts.gossip().get().impaired(),
            parts.meters());
    LogFollower.Self self =
        new LogFollower.Self(parts.selfId(), life, outbox::life, outbox::resend);
    this.follower = new LogFollower(store, store::isUsable, parts.journal(), self, parts.meters());
    this.nodes = new NodeVerdicts(parts.selfId(), follower::nodeVerdict, e -> offer(e, false));
  }

  /** Begins to hear what the others decide; call before the store starts. */
  void listen(NodeConfig.Webhooks settings, RandomGenerator random, Elsewhere listener) {
    broadcast.listen(
        (node, events) -> {
          events.stream()
              .filter(event -> event.kind() == VerdictEvent.Kind.CLIENT)
              .forEach(event -> listener.onVerdict(node, event));
          loop.runOnContext(v -> onNews(events));
        });
    loop.runOnContext(v -> arm(settings, random));
  }

  /** Begins to correct verdicts that a partition left behind, for so many clients at most. */
  void repairFrom(StatusFeed status, int clientsMax) {
    loop.runOnContext(
        v ->
            repair =
                new StaleVerdictRepair(
                    parts.journal(),
                    clientsMax,
                    id -> onLoop(status.one(id)),
                    this::tellOwnReaders,
                    parts.meters()));
  }

  private <T> Future<T> onLoop(Future<T> answer) {
    return Future.fromCompletionStage(answer.toCompletionStage(), loop);
  }

  private void onNews(List<VerdictEvent> events) {
    events.forEach(follower::hear);
    readSoon();
  }

  private void arm(NodeConfig.Webhooks settings, RandomGenerator random) {
    readSoon();
    vertx.setPeriodic(TICK_MILLIS, id -> tick());
    vertx.setPeriodic(READ_MILLIS, id -> follower.poll());
    if (settings.urls().isEmpty()) {
      return;
    }
    HttpClientOptions options =
        new HttpClientOptions().setMaxRedirects(0).setDecompressionSupported(false);
    var client = vertx.createHttpClient(options, new PoolOptions().setHttp1MaxSize(2));
    List<Webhook> hooks =
        settings.urls().stream()
            .map(
                url ->
                    new Webhook(
                        url,
                        settings,
                        client,
                        parts.journal(),
                        new StoreMarks(parts.links().store(), url),
                        random,
                        parts.meters()))
            .toList();
    vertx.setPeriodic(
        WEBHOOKS_MILLIS,
        id -> hooks.forEach(hook -> hook.step(isCoordinator(), System.nanoTime())));
  }

  /**
   * A verdict was decided here. Any thread.
   *
   * @param partial others may know better, whoever is in reach
   */
  void offer(VerdictEvent event, boolean partial) {
    outbox.offer(event, parts.router().epoch(), isPartial(partial));
  }

  /** In the order of the numbers. */
  private void onDecided(VerdictEvent event) {
    parts.journal().tell(event);
    broadcast.offer(event);
    flushSoon();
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
    if (outbox.flush(flushedNanos) && broadcast.flush()) {
      flushSoon();
    }
  }

  /** A verdict about a node changed as this node sees it. Any thread. */
  void onNodeVerdict(VerdictEvent event) {
    if (nodes.isMine(event.id(), parts.gossip().get().members())) {
      offer(event, false);
    } else {
      tellOwnReaders(event);
    }
  }

  private void tellOwnReaders(VerdictEvent event) {
    long number = -sights.incrementAndGet();
    long epoch = parts.router().epoch();
    parts
        .journal()
        .tell(
            event.withOrigin(
                new EventOrigin(parts.selfId(), outbox.life(), number, epoch, isPartial(false))));
  }

  /** This node was held dead. */
  void onOwnDeath() {
    outbox.fence();
    broadcast.clear();
  }

  private void onAppended() {
    readSoon();
    if (outbox.size() > 0) {
      flushSoon();
    }
  }

  /** The log has something new, or may have. */
  private void readSoon() {
    if (!isReadDue) {
      isReadDue = true;
      vertx.setTimer(
          READ_SOON_MILLIS,
          id -> {
            isReadDue = false;
            follower.poll();
            if (!parts.journal().isLoaded()) {
              readSoon();
            }
          });
    }
  }

  private void tick() {
    flush();
    boolean isUsable = parts.links().store().isUsable();
    int members = isUsable ? parts.links().store().members() : 0;
    if (members != storeMembers) {
      // It may be another log by now.
      readSoon();
    }
    storeMembers = members;
    follower.tick();
    GossipLoop.Snapshot now = parts.gossip().get();
    boolean settled = parts.journal().isLoaded() && outbox.size() == 0 && !now.impaired();
    if (settled && isUsable) {
      nodes.reconcile(now.members(), System.nanoTime(), System.currentTimeMillis());
    }
    if (repair != null) {
      repair.tick(isUsable && !now.impaired() && !isPartial(false));
    }
  }

  private boolean isCoordinator() {
    return parts.links().store().isUsable() && speaks(parts.router(), parts.gossip().get());
  }

  /**
   * True for the one node that tells the receivers: the lowest id alive in the majority. A side
   * without one that goes on alone has such a node too, for the other side may be dead; what it
   * tells is partial.
   */
  static boolean speaks(SlotRouter router, GossipLoop.Snapshot now) {
    return (now.majority() || router.isOwnSide())
        && !now.impaired()
        && router.selfId().equals(ViewKeeper.coordinator(now.members()));
  }

  private boolean isPartial(boolean outOfSight) {
    return Outlook.footing(parts.router(), parts.gossip().get()).isPartial(outOfSight);
  }

  /** How far a receiver was told, in the shared store. */
  private record StoreMarks(ClusterStore store, String url) implements Webhook.Marks {
    private String name() {
      CRC32 check = new CRC32();
      check.update(url.getBytes(StandardCharsets.UTF_8));
      return "webhook-" + Long.toHexString(check.getValue()) + "-" + url.length();
    }

    @Override
    public Future<Optional<byte[]>> read() {
      return store.readMark(name());
    }

    @Override
    public Future<Void> write(byte[] mark) {
      return store.writeMark(name(), System.currentTimeMillis(), mark);
    }
  }
}
