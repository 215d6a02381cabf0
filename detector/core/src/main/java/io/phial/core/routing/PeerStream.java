package io.phial.core.routing;

import static io.phial.common.Nanos.SECOND;

import io.phial.common.MalformedFrameException;
import io.phial.core.blind.BlindPeriods;
import io.phial.core.report.Message;
import io.phial.core.report.MessageCodec;
import io.phial.membership.wire.StreamPacket;
import io.phial.membership.wire.StreamPacket.Batch;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * One end of the stream between two nodes. It delivers messages once and in order, over TCP
 * connections that may break and over a third node. Not thread-safe.
 */
/*
 * Batches are numbered and kept until the peer acknowledges them. After a second without progress,
 * they are sent again from the oldest on, directly and through a third node (go-back-N). The window
 * then shrinks to one batch, and grows with each acknowledgement (slow start, RFC 5681, section
 * 3.1). A new route therefore loses nothing, and a slow peer gets less traffic.
 *
 * Each direction has its own connection, which only its sender can replace. Our answers may be
 * stuck, so a greeting or a repeated batch makes us send a tick, which then stalls too.
 *
 * A packet counts only if it names the present incarnation of both ends, so a recording is useless
 * after a restart. Both ends measure the offset of their clocks as NTP does (RFC 5905, section 8),
 * which gives each report an age without any agreement on the time of day.
 */
final class PeerStream {
  /** The pause between two ticks must not look like a lag. */
  static final long TICK_NANOS = BlindPeriods.LATE_NANOS / 2;

  private static final long RESEND_NANOS = SECOND;

  /** A detour lasts at least this long, so that a lossy link does not end it at once. */
  private static final long DETOUR_NANOS_MIN = 5 * SECOND;

  /** Ticks end this long after the last report, so that an idle cluster sends nothing. */
  private static final long ACTIVE_NANOS = 10 * SECOND;

  private static final int WINDOW_BYTES_MIN = StreamPacket.MESSAGES_BYTES_MAX;
  private static final int WINDOW_BYTES_MAX = 1 << 20;
  private static final int BATCH_OVERHEAD_BYTES = 128;

  /** Clocks drift apart by at most one part in this many, which is as fast as NTP slews them. */
  private static final int DRIFT_PARTS = 2_000;

  /** What a stream needs from its node. */
  interface Host {
    /** Sends a packet over the connection to a node, which is the peer or a relay. */
    void transmit(String node, StreamPacket packet);

    /** Replaces the connection to the peer. */
    void reconnect(String peer);

    /** Returns another node to try as a relay, or null. */
    @Nullable String onStalled(String peer);

    /** The peer's end has started again. What was not acknowledged is lost, in both directions. */
    void onRestarted(String peer, boolean hasDelivered, long nowNanos);

    void onMessage(String peer, Message message, long nowNanos);

    void onMalformed();
  }

  private final String selfId;
  private final String peer;
  private final long incarnation;
  private final int queueBytesMax;
  private final Host host;
  private long peerIncarnation;

  private final ArrayDeque<Batch> unsent = new ArrayDeque<>();
  private final ArrayDeque<Batch> unacknowledged = new ArrayDeque<>();

  /** When each batch of those two queues was closed, oldest first. */
  private final ArrayDeque<Long> closedNanos = new ArrayDeque<>();

  private ByteBuffer open = ByteBuffer.allocate(1024);
  private long lastNumber;
  private int queuedBytes;
  private int sentBytes;
  private int windowBytes = WINDOW_BYTES_MIN;
  private long watermarkNanos;
  private long epoch;
  private boolean isActive;
  private boolean needsTick;
  private long reportedNanos;
  private long batchNanos;

  private long progressNanos;
  private long resentNanos;

  private @Nullable String relay;
  private long heardDirectlyNanos;

  private long received;
  private int bytesToAcknowledge;
  private boolean isAckDue = true;
  private long transmittedNanos;
  private long offsetNanos;
  private long offsetAtNanos;
  private boolean isPeerActive;
  private long peerWatermarkNanos;
  private long peerEpoch = -1;

  PeerStream(
      String selfId, String peer, long incarnation, int queueBytesMax, Host host, long nowNanos) {
    this.selfId = selfId;
    this.peer = peer;
    this.incarnation = incarnation;
    this.queueBytesMax = queueBytesMax;
    this.host = host;
    watermarkNanos = nowNanos;
    batchNanos = nowNanos;
    progressNanos = nowNanos;
    resentNanos = nowNanos - DETOUR_NANOS_MIN;
    heardDirectlyNanos = nowNanos;
    transmittedNanos = nowNanos - TICK_NANOS;
  }

  /** Whether reports must wait or be dropped. The other half of the queue is for replies. */
  boolean isCongested() {
    return queuedBytes > queueBytesMax / 2;
  }

  /** Queues a message for the next {@link #flush}. Returns false if the queue is full. */
  boolean offer(Message message, long nowNanos) {
    if (queuedBytes > queueBytesMax) {
      return false;
    }
    int start = open.position();
    try {
      MessageCodec.write(message, open);
    } catch (BufferOverflowException full) {
      makeRoom(start, nowNanos);
      return offer(message, nowNanos);
    } catch (RuntimeException invalid) {
      open.position(start);
      throw invalid;
    }
    if (message instanceof Message.Delivery) {
      activate(nowNanos);
    }
    return true;
  }

  /** Starts or prolongs the ticks, from which the peer learns whether reports may be missing. */
  void activate(long nowNanos) {
    isActive = true;
    reportedNanos = nowNanos;
  }

  /** Sends one tick, even if the stream is idle. */
  void tickOnce() {
    needsTick = true;
  }

  private void makeRoom(int usedBytes, long nowNanos) {
    open.position(usedBytes);
    if (open.capacity() < StreamPacket.MESSAGES_BYTES_MAX) {
      open = ByteBuffer.allocate(2 * open.capacity()).put(open.flip());
    } else if (usedBytes > 0) {
      closeBatch(nowNanos);
    } else {
      throw new IllegalArgumentException("a message must fit in a batch");
    }
  }

  private void closeBatch(long nowNanos) {
    if (queuedBytes == 0) {
      progressNanos = nowNanos;
    }
    ByteBuffer messages = ByteBuffer.wrap(Arrays.copyOf(open.array(), open.position()));
    Batch batch = new Batch(++lastNumber, watermarkNanos, epoch, !isActive, messages);
    unsent.add(batch);
    closedNanos.add(nowNanos);
    queuedBytes += bytes(batch);
    batchNanos = nowNanos;
    needsTick = false;
    open.clear();
  }

  private static int bytes(Batch batch) {
    return BATCH_OVERHEAD_BYTES + batch.messages().remaining();
  }

  /**
   * Sends what is queued, and the ticks, acknowledgements and repeats that are due.
   *
   * @param watermark this node has offered all input that arrived before this time
   */
  void flush(long watermark, long viewEpoch, long nowNanos) {
    watermarkNanos = watermark;
    epoch = viewEpoch;
    boolean isTickDue = nowNanos - batchNanos >= TICK_NANOS;
    // Each lost packet holds up all behind it, so a late stream sends fewer and larger ones
    // (compare RFC 896).
    if (open.position() > 0
        ? isTickDue || !isLate(nowNanos)
        : isTickDue && (isActive || needsTick) && !isCongested()) {
      isActive &= nowNanos - reportedNanos < ACTIVE_NANOS;
      closeBatch(nowNanos);
    }
    if (stalledNanos(nowNanos) >= RESEND_NANOS && nowNanos - resentNanos >= RESEND_NANOS) {
      resentNanos = nowNanos;
      host.reconnect(peer);
      relay = host.onStalled(peer);
      isAckDue = true;
      while (!unacknowledged.isEmpty()) {
        unsent.addFirst(unacknowledged.removeLast());
      }
      sentBytes = 0;
      windowBytes = WINDOW_BYTES_MIN;
    } else if (nowNanos - resentNanos >= DETOUR_NANOS_MIN
        && nowNanos - heardDirectlyNanos < TICK_NANOS) {
      relay = null;
    }
    sendWindow(nowNanos);
    if (isAckDue && nowNanos - transmittedNanos >= TICK_NANOS) {
      transmit(null, nowNanos);
    }
  }

  private void sendWindow(long nowNanos) {
    while (peerIncarnation != 0 && sentBytes < windowBytes && !unsent.isEmpty()) {
      Batch batch = unsent.remove();
      unacknowledged.add(batch);
      sentBytes += bytes(batch);
      transmit(batch, nowNanos);
    }
  }

  private void transmit(@Nullable Batch batch, long nowNanos) {
    StreamPacket packet =
        new StreamPacket(
            selfId,
            peer,
            null,
            incarnation,
            peerIncarnation,
            received,
            nowNanos,
            offset(nowNanos),
            batch);
    host.transmit(peer, packet);
    if (relay != null) {
      host.transmit(relay, packet);
    }
    isAckDue = false;
    bytesToAcknowledge = 0;
    transmittedNanos = nowNanos;
  }

  void onPacket(StreamPacket packet, long nowNanos) {
    String via = packet.relay();
    long from = packet.fromIncarnation();
    boolean isForEarlierStream =
        packet.toIncarnation() != 0 && packet.toIncarnation() != incarnation;
    if (from < peerIncarnation) {
      return;
    } else if (from > peerIncarnation && peerIncarnation != 0 && isForEarlierStream) {
      // It may be a late packet of a process whose clock was ahead. One that still runs answers.
      host.transmit(
          via == null ? peer : via,
          new StreamPacket(selfId, peer, null, incarnation, from, 0, nowNanos, 0, null));
      return;
    }
    if (via == null) {
      if (relay != null && nowNanos - heardDirectlyNanos >= DETOUR_NANOS_MIN) {
        // The link is back, but TCP may wait for many seconds before it tries our connection again.
        host.reconnect(peer);
      }
      heardDirectlyNanos = nowNanos;
    } else if (nowNanos - heardDirectlyNanos >= RESEND_NANOS
        || packet.fromIncarnation() != peerIncarnation) {
      relay = via;
    }
    long sample = nowNanos - packet.sentNanos();
    boolean isNewIncarnation = packet.fromIncarnation() > peerIncarnation;
    offsetNanos = isNewIncarnation || sample - offset(nowNanos) < 0 ? sample : offset(nowNanos);
    offsetAtNanos = nowNanos;
    if (isNewIncarnation) {
      meet(packet.fromIncarnation(), nowNanos);
    }
    if (packet.toIncarnation() != incarnation) {
      // Tell the peer which incarnation to address.
      needsTick = true;
      transmit(null, nowNanos);
    } else {
      onAcknowledged(packet.acknowledged(), nowNanos);
      onBatch(packet, nowNanos);
    }
    sendWindow(nowNanos);
  }

  /**
   * Whether this packet may come from a restart of the peer with its clock set back. It could also
   * be a recording, so it counts only while the incarnation that we know is silent.
   */
  boolean isFromLowerRestart(StreamPacket packet, long nowNanos) {
    return packet.fromIncarnation() < peerIncarnation
        && nowNanos - offsetAtNanos > 3 * RESEND_NANOS;
  }

  private long offset(long nowNanos) {
    return offsetNanos + (nowNanos - offsetAtNanos) / DRIFT_PARTS;
  }

  private void meet(long newIncarnation, long nowNanos) {
    boolean isRestart = peerIncarnation != 0;
    peerIncarnation = newIncarnation;
    progressNanos = nowNanos;
    if (isRestart) {
      boolean hasDelivered = received > 0;
      unsent.clear();
      closedNanos.clear();
      unacknowledged.clear();
      open.clear();
      lastNumber = 0;
      queuedBytes = 0;
      sentBytes = 0;
      received = 0;
      isPeerActive = false;
      host.onRestarted(peer, hasDelivered, nowNanos);
    }
  }

  private void onAcknowledged(long number, long nowNanos) {
    while (!unacknowledged.isEmpty() && unacknowledged.element().number() <= number) {
      int bytes = bytes(unacknowledged.remove());
      closedNanos.remove();
      queuedBytes -= bytes;
      sentBytes -= bytes;
      windowBytes = Math.min(WINDOW_BYTES_MAX, windowBytes + bytes);
      progressNanos = nowNanos;
    }
    // These were only late, and need no repeat.
    while (!unsent.isEmpty() && unsent.element().number() <= number) {
      queuedBytes -= bytes(unsent.remove());
      closedNanos.remove();
      progressNanos = nowNanos;
    }
  }

  private void onBatch(StreamPacket packet, long nowNanos) {
    Batch batch = packet.batch();
    isAckDue |= batch != null;
    needsTick |= batch != null && batch.number() <= received;
    if (batch == null || batch.number() != received + 1) {
      return;
    }
    received++;
    // The two offsets add up to the shortest round trip, unless a clock has stood still.
    long errorNanos = Math.max(0, offsetNanos + packet.offsetNanos());
    offsetNanos = errorNanos - packet.offsetNanos();
    if (batch.epoch() == epoch || batch.epoch() == 0 || !isPeerActive) {
      // Under another view, the peer may have sent our clients' beats elsewhere. Without any
      // view, it takes no beats.
      peerWatermarkNanos = batch.watermarkNanos() + offsetNanos;
    }
    peerEpoch = batch.epoch();
    isPeerActive = !batch.pauses();
    bytesToAcknowledge += bytes(batch);
    for (ByteBuffer in = batch.messages().duplicate(); in.hasRemaining(); ) {
      try {
        host.onMessage(peer, MessageCodec.read(in, peer, offsetNanos, errorNanos), nowNanos);
      } catch (MalformedFrameException e) {
        host.onMalformed();
      }
    }
    if (bytesToAcknowledge >= WINDOW_BYTES_MIN / 2) {
      transmit(null, nowNanos);
    }
  }

  /** Returns for how long queued batches have waited without any being acknowledged. */
  long stalledNanos(long nowNanos) {
    return queuedBytes == 0 ? 0 : nowNanos - progressNanos;
  }

  /** Whether a batch is overdue. Unlike a stall, this lasts while a backlog drains slowly. */
  boolean isLate(long nowNanos) {
    return !closedNanos.isEmpty() && nowNanos - closedNanos.element() > RESEND_NANOS;
  }

  /** Returns for how long the peer's reports may be missing; 0 if it has none to send. */
  long lagNanos(long nowNanos) {
    return isPeerActive ? Math.max(0, nowNanos - peerWatermarkNanos) : 0;
  }

  /** Whether the peer has acknowledged nothing yet. It then holds no verdicts for this stream. */
  boolean isUnheard() {
    return lastNumber == unsent.size() + unacknowledged.size();
  }

  /** Returns the epoch of the last batch: 0 if its sender had no view, and -1 before the first. */
  long peerEpoch() {
    return peerEpoch;
  }

  /** Returns the detour in use. An idle stream has none, as it cannot see its link come back. */
  @Nullable String relay() {
    return isIdle() ? null : relay;
  }

  /** Whether the stream needs no {@link #flush} until something is offered or arrives. */
  boolean isIdle() {
    return !isActive
        && !isPeerActive
        && !isAckDue
        && !needsTick
        && queuedBytes == 0
        && open.position() == 0;
  }
}
