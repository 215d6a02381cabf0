package io.phial.node.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.node.cluster.SharedLog;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Numbers this node's events, tells them to its own readers and the other nodes, and brings them
 * into the cluster's log: in order, each once for the reader, however long the store is away.
 * Thread-safe; {@link #flush} is called once a second at least, from one loop.
 *
 * <p>One batch is under way at a time, and one that failed is sent again as it was before any
 * other: so a reader knows a second copy by its number. Bounded: beyond the bound the oldest
 * waiting event is dropped and counted, and readers that did not hear of it are told of a gap.
 */
/*
 * Fencing. A node that was stopped for a while may hold events that others have overtaken. After a
 * late flush nothing leaves for two seconds, and not before this node is fit to judge: by then it
 * has heard whether it was held dead, and what waits is dropped. So is what was under way: whether
 * it was written is not known. The numbers begin anew, for readers would take the dropped ones for a
 * gap. What others were held for in between, the log is told when it is compared with gossip.
 */
final class EventOutbox {
  private static final Logger LOG = LoggerFactory.getLogger(EventOutbox.class);
  private static final int BATCH_MAX = 256;
  private static final int SENT_MAX = 4_096;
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
  private final ArrayDeque<VerdictEvent> sent = new ArrayDeque<>();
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
  private @Nullable Set<Long> held;

  /** The node around the outbox. No method may block. */
  interface Host {
    /** Takes each event as it is decided, in order. */
    void onDecided(VerdictEvent event);

    /** Some events have reached the log. */
    void onAppended();

    /** Whether it makes sense to append now. */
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

  /** Events not known to be in the log. */
  synchronized int size() {
    return waiting.size() + underWay.size();
  }

  /** Which life of this node its events are numbered under: a start, or a return from the dead. */
  synchronized long life() {
    return life;
  }

  /** True for an event that this process has numbered. */
  boolean isOwn(EventOrigin origin) {
    return origin.judge().equals(selfId) && origin.life() >= firstLife;
  }

  /** Takes an event, decided now under this epoch. */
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

  /** This node was held dead: what it meant to say is for others to say. */
  synchronized void fence() {
    fenced.increment(waiting.size());
    waiting.clear();
    underWayFenced = !underWay.isEmpty();
    // What a smaller side of a split wrote into its own log is overtaken too.
    sent.clear();
    life++;
    number = 0;
  }

  /**
   * The log began anew (all its copies were lost, or a split healed) and holds only these numbers
   * of this node's: the others are appended again, as far as they are still known here; readers
   * that have them pass over the copies. Only events about clients: what nodes were held for in
   * between helps nobody.
   */
  synchronized void resend(Set<Long> numbers) {
    held = numbers;
    if (underWay.isEmpty()) {
      requeueLost();
    }
  }

  private void requeueLost() {
    Set<Long> numbers = held;
    if (numbers == null) {
      return;
    }
    held = null;
    Iterator<VerdictEvent> newestFirst = sent.descendingIterator();
    while (newestFirst.hasNext()) {
      VerdictEvent event = newestFirst.next();
      if (!numbers.contains(numberOf(event))) {
        newestFirst.remove();
        if (event.kind() == VerdictEvent.Kind.CLIENT) {
          waiting.addFirst(event);
        }
      }
    }
  }

  /**
   * Appends the next batch if it is time.
   *
   * @return false for a while after this node stood still: others must not hear either what it
   *     decided meanwhile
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
        LOG.info("events are appended again, {} wait", waiting.size());
      }
      appended.increment(batch.size());
      keep(batch);
      pauseNanos = 0;
    } else {
      if (pauseNanos == 0) {
        LOG.warn("events cannot be appended, {} wait: {}", size(), failure.toString());
      }
      for (int i = batch.size() - 1; i >= 0; i--) {
        waiting.addFirst(batch.get(i));
      }
      pauseNanos = Math.min(PAUSE_NANOS_MAX, Math.max(PAUSE_NANOS_MIN, 2 * pauseNanos));
      notBeforeNanos = flushedNanos + pauseNanos;
    }
    requeueLost();
  }

  /** In case that the log begins anew. */
  private void keep(List<VerdictEvent> batch) {
    if (log.isLasting()) {
      return;
    }
    sent.addAll(batch);
    while (sent.size() > SENT_MAX) {
      sent.remove();
    }
  }

  private static long numberOf(VerdictEvent event) {
    EventOrigin origin = event.origin();
    return origin == null ? 0 : origin.number();
  }
}
