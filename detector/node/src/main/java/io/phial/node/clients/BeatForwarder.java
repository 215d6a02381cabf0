package io.phial.node.clients;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.wire.ClientFrame;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.ForwardedBeatWithPayload;
import io.phial.core.wire.ForwardedBeats;
import io.phial.core.wire.ForwardedSilenceAnnouncement;
import io.phial.core.wire.Frame;
import io.phial.core.wire.NodeInfo;
import io.phial.core.wire.TicketedFrame;
import io.phial.core.wire.Tickets;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Batches beats that belong to other nodes. A batch is sent when it is full or at the next flush,
 * so nothing piles up. The flush timer runs only while beats arrive. The gossip transport retries a
 * lost batch. Thread-safe.
 */
final class BeatForwarder {
  private final ConcurrentHashMap<Endpoint, Batch> batches = new ConcurrentHashMap<>();
  private final String sender;
  private final BiConsumer<Endpoint, Frame> send;
  private final Consumer<Runnable> soon;
  private final AtomicBoolean flushing = new AtomicBoolean();
  private final Counter forwarded;
  private final Counter unreachable;
  private volatile Set<String> reachable = Set.of();

  /**
   * Creates the forwarder. The callbacks must be thread-safe.
   *
   * @param soon schedules the next flush a few milliseconds from now
   */
  BeatForwarder(
      String sender,
      BiConsumer<Endpoint, Frame> send,
      Consumer<Runnable> soon,
      MeterRegistry meters) {
    this.sender = sender;
    this.send = send;
    this.soon = soon;
    this.unreachable = Counter.builder("phial.forwarded.unreachable").register(meters);
    this.forwarded = Counter.builder("phial.forwarded.beats").register(meters);
  }

  /**
   * Sets the reachable nodes. Beats for other nodes are dropped and counted: a silent node cannot
   * judge them, and they would fill the sockets that it reads first when it resumes.
   */
  void reachable(Set<String> nodes) {
    reachable = Set.copyOf(nodes);
  }

  void add(NodeInfo owner, int session, long ticket, int sequence, boolean goodbye) {
    if (!reachable.contains(owner.id())) {
      unreachable.increment();
      return;
    }
    Batch batch = batches.computeIfAbsent(owner.gossip(), to -> new Batch());
    Frame full = batch.add(session, ticket, sequence, goodbye);
    forwarded.increment();
    if (full != null) {
      send.accept(owner.gossip(), full);
    }
    if (!flushing.get()) {
      flushSoon();
    }
  }

  private void flushSoon() {
    if (flushing.compareAndSet(false, true)) {
      soon.accept(this::flushAgain);
    }
  }

  private void flushAgain() {
    flush();
    if (!batches.isEmpty()) {
      soon.accept(this::flushAgain);
      return;
    }
    flushing.set(false);
    // A beat added just before the flag was cleared did not restart the timer.
    if (!batches.isEmpty()) {
      flushSoon();
    }
  }

  /** Forwards a beat with a payload immediately. */
  void word(NodeInfo owner, int session, long ticket, int sequence, byte[] payload) {
    alone(owner, ticket, new ForwardedBeatWithPayload(sender, session, (char) sequence, payload));
  }

  /** Forwards a silence announcement immediately. */
  void silence(NodeInfo owner, int session, long ticket, int sequence, int millis) {
    alone(
        owner, ticket, new ForwardedSilenceAnnouncement(sender, session, (char) sequence, millis));
  }

  // Send the pending batch first. If this frame overtook earlier beats, they would count as lost.
  private void alone(NodeInfo owner, long ticket, ClientFrame frame) {
    if (!reachable.contains(owner.id())) {
      unreachable.increment();
      return;
    }
    forwarded.increment();
    Batch batch = batches.get(owner.gossip());
    Frame before = batch == null ? null : batch.take();
    if (before != null) {
      send.accept(owner.gossip(), before);
    }
    send.accept(
        owner.gossip(),
        ticket == Tickets.NONE ? frame : new TicketedFrame(frame, new long[] {ticket}));
  }

  /** Sends the pending batches and removes those of idle nodes. */
  void flush() {
    batches.forEach(
        (to, batch) -> {
          Frame frame = batch.take();
          if (frame != null) {
            send.accept(to, frame);
          } else if (batch.isStale()) {
            batches.remove(to, batch);
          }
        });
  }

  // The lock covers a few array writes, so contention is rare.
  private final class Batch {
    private static final int EMPTY_FLUSHES_MAX = 1000;

    private final int[] sessions = new int[ForwardedBeats.BEATS_MAX];
    private final char[] sequences = new char[ForwardedBeats.BEATS_MAX];
    private final boolean[] goodbyes = new boolean[ForwardedBeats.BEATS_MAX];
    private final long[] tickets = new long[ForwardedBeats.BEATS_MAX];
    private int count;
    private int emptyFlushes;

    synchronized @Nullable Frame add(int session, long ticket, int sequence, boolean goodbye) {
      sessions[count] = session;
      sequences[count] = (char) sequence;
      goodbyes[count] = goodbye;
      tickets[count] = ticket;
      count++;
      int max = ticket == Tickets.NONE ? ForwardedBeats.BEATS_MAX : TicketedFrame.BEATS_MAX;
      return count >= max ? take() : null;
    }

    synchronized @Nullable Frame take() {
      if (count == 0) {
        emptyFlushes++;
        return null;
      }
      ForwardedBeats frame =
          new ForwardedBeats(
              sender,
              Arrays.copyOf(sessions, count),
              Arrays.copyOf(sequences, count),
              Arrays.copyOf(goodbyes, count));
      count = 0;
      emptyFlushes = 0;
      // At one node, either all datagrams have a ticket or none has.
      return tickets[0] == Tickets.NONE
          ? frame
          : new TicketedFrame(frame, Arrays.copyOf(tickets, frame.count()));
    }

    synchronized boolean isStale() {
      return emptyFlushes > EMPTY_FLUSHES_MAX;
    }
  }
}
