package io.phial.node.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.store.SharedLog;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Numbers this node's events, passes them to local readers and other nodes, and appends them to the
 * shared log in order. Retries for as long as the store is unavailable. Thread-safe; one loop must
 * call {@link #flush} at least once a second.
 *
 * <p>One batch is in flight at a time, and failed events are resent first with the same numbers, so
 * readers can detect duplicates. A full queue drops and counts its oldest event. Readers that also
 * missed the broadcast see a gap.
 */
/*
 * Fencing: a node that was paused may hold stale events. After a late flush, nothing is sent for
 * two seconds and until the node may judge again. By then it knows whether it was declared dead. If
 * so, it drops the queue and the batch in flight, whose outcome is unknown. Numbering restarts so
 * that readers see no gap. NodeVerdictReconciler later corrects the log's node verdicts.
 */
final class EventOutbox {
  private static final Logger LOG = LoggerFactory.getLogger(EventOutbox.class);
  private static final int BATCH_MAX = 256;
  private static final int RESENT_MAX = 4_096;
  private static final long STALL_NANOS = 3_000_000_000L;
  private static final long HOLD_NANOS = 2_000_000_000L;
  private static final long PAUSE_NANOS_MIN = 250_000_000L;
  private static final long PAUSE_NANOS_MAX = 2_000_000_000L;

  private final String selfId;
  private final long firstLife;
  private final int waitingMax;
  private final SharedLog log;
  private final Host host;
  private final ArrayDeque<VerdictEvent> waiting = new ArrayDeque<>();
  private final Counter dropped;
  private final Counter fenced;
  private final Counter appended;
  private List<VerdictEvent> underWay = List.of();
  private boolean underWayFenced;
  private long life;
  private long number;
  private long flushedNanos;
  private long heldUntilNanos;
  private long notBeforeNanos;
  private long pauseNanos;
  private boolean started;
  private boolean stalled;

  /** Callbacks to the node. No method may block. */
  interface Host {
    /** Receives each event as it is decided, in order. */
    void onDecided(VerdictEvent event);

    /** Called when events have reached the log. */
    void onAppended();

    /** Whether the log is ready for appends. */
    boolean isLogUsable();

    /** Whether this node may judge others now. */
    boolean isFit();
  }

  EventOutbox(
      String selfId, long life, int waitingMax, SharedLog log, Host host, MeterRegistry meters) {
    this.selfId = selfId;
    this.life = life;
    this.waitingMax = waitingMax;
    this.log = log;
    this.firstLife = life;
    this.host = host;
    this.appended = Counter.builder("phial.events.appended").register(meters);
    this.dropped = Counter.builder("phial.events.dropped").register(meters);
    this.fenced = Counter.builder("phial.events.fenced").register(meters);
    Gauge.builder("phial.events.waiting", this, EventOutbox::size).register(meters);
  }

  /** Number of events queued or in flight. */
  synchronized int size() {
    return waiting.size() + underWay.size();
  }

  /** Number of events that wait while the log is away or refuses them, or else 0. */
  synchronized int stuck() {
    return pauseNanos > 0 || !host.isLogUsable() ? size() : 0;
  }

  /** Identifies this node's run. Changes at a start and after the node was declared dead. */
  synchronized long life() {
    return life;
  }

  /** True for an event that this process has numbered. */
  boolean isOwn(EventOrigin origin) {
    return origin.judge().equals(selfId) && origin.life() >= firstLife;
  }

  /** Numbers and queues an event decided under this epoch. */
  synchronized void offer(VerdictEvent event, long epoch, boolean partial) {
    number++;
    VerdictEvent numbered = event.withOrigin(new EventOrigin(selfId, life, number, epoch, partial));
    if (waiting.size() >= waitingMax) {
      waiting.remove();
      dropped.increment();
    }
    waiting.add(numbered);
    host.onDecided(numbered);
  }

  /** Discards pending events. This node was declared dead, and others now report on its clients. */
  synchronized void fence() {
    fenced.increment(waiting.size());
    waiting.clear();
    underWayFenced = !underWay.isEmpty();
    life++;
    number = 0;
  }

  /**
   * Appends events again after a log reset (all copies were lost, or a partition healed). Readers
   * skip duplicates. Events from before this node was declared dead are stale and stay lost.
   *
   * @param lost events of any node that the log lacks, the oldest first
   */
  synchronized void resend(List<VerdictEvent> lost) {
    Set<VerdictEvent> queued = Set.copyOf(waiting);
    List<VerdictEvent> own =
        lost.stream().filter(event -> isOfThisLife(event) && !queued.contains(event)).toList();
    putBack(own.subList(Math.max(0, own.size() - RESENT_MAX), own.size()));
  }

  private boolean isOfThisLife(VerdictEvent event) {
    EventOrigin origin = event.origin();
    return origin != null && isOwn(origin) && origin.life() == life && !origin.isSight();
  }

  private void putBack(List<VerdictEvent> events) {
    for (int i = events.size() - 1; i >= 0; i--) {
      waiting.addFirst(events.get(i));
    }
  }

  /**
   * Appends the next batch if it is due.
   *
   * @return false for a while after this node stalled; its events must not be broadcast either
   */
  boolean flush(long nowNanos) {
    if (isHeldBack(nowNanos)) {
      return false;
    }
    List<byte[]> entries = take(nowNanos);
    if (!entries.isEmpty()) {
      append(entries);
    }
    return true;
  }

  private void append(List<byte[]> entries) {
    log.appendEvents(entries)
        .onComplete(
            done -> {
              ended(done.cause());
              if (done.succeeded()) {
                host.onAppended();
              }
            });
  }

  private synchronized boolean isHeldBack(long nowNanos) {
    if (started && nowNanos - flushedNanos > STALL_NANOS) {
      stalled = true;
      heldUntilNanos = nowNanos + HOLD_NANOS;
    }
    started = true;
    flushedNanos = nowNanos;
    stalled = stalled && (nowNanos - heldUntilNanos < 0 || !host.isFit());
    return stalled;
  }

  private synchronized List<byte[]> take(long nowNanos) {
    boolean pauses = pauseNanos > 0 && nowNanos - notBeforeNanos < 0;
    if (pauses || !underWay.isEmpty() || waiting.isEmpty() || !host.isLogUsable()) {
      return List.of();
    }
    List<VerdictEvent> batch = new ArrayList<>();
    List<byte[]> entries = new ArrayList<>();
    while (batch.size() < BATCH_MAX && !waiting.isEmpty()) {
      VerdictEvent event = waiting.remove();
      batch.add(event);
      entries.add(EventLine.encode(event).getBytes(StandardCharsets.UTF_8));
    }
    underWay = batch;
    return entries;
  }

  private synchronized void ended(@Nullable Throwable failure) {
    List<VerdictEvent> batch = underWay;
    underWay = List.of();
    if (underWayFenced) {
      underWayFenced = false;
      batch = List.of();
    }
    if (failure == null) {
      if (pauseNanos > 0) {
        LOG.info("appending events again, {} queued", waiting.size());
      }
      appended.increment(batch.size());
      pauseNanos = 0;
    } else {
      if (pauseNanos == 0) {
        LOG.warn("cannot append events, {} queued: {}", size(), failure.toString());
      }
      putBack(batch);
      pauseNanos = Math.min(PAUSE_NANOS_MAX, Math.max(PAUSE_NANOS_MIN, 2 * pauseNanos));
      notBeforeNanos = flushedNanos + pauseNanos;
    }
  }
}
