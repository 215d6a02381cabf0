package io.phial.node.ingress.udp;

import io.phial.common.Nanos;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.StallDetector;
import io.phial.node.datagram.DatagramPort;
import io.phial.node.eventloop.Loop;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.ingress.udp.ClientKeys.Standing;
import io.phial.node.routing.ReportSink;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.CheckResults;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionTickets;
import io.phial.protocol.SignedRegistration;
import io.vertx.core.Future;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles the datagrams of one socket. Confined to its event loop, except for {@link #close}. */
public final class DatagramHandler implements DatagramPort.Receiver {
  /** Limit on the datagrams of one socket that wait for their owner's reply. */
  static final int DURABLE_REPORTS_MAX = 16_384;

  /** About what a small datagram takes of a socket's buffer: from 768 to 4,096, by the driver. */
  private static final int SMALL_BUFFER_BYTES = 2_048;

  /** An oversized datagram arrives truncated, and may have been as large as UDP allows. */
  private static final int OVERSIZED_BUFFER_BYTES = 65_536;

  private static final int AUTHENTIC = -1;
  private static final int NO_ACK_WANTED = -2;
  private static final int BAD_MAC = -3;
  private static final int RENEW_MASK = 15;
  private static final byte[] NO_PAYLOAD = {};

  /** The acknowledgement of a durable report, which waits for the owner's reply. */
  private record Ack(
      SessionKey key,
      int session,
      int counter,
      int flags,
      boolean isWanted,
      InetSocketAddress to) {}

  private final Loop loop;
  private final SessionIssuer issuer;
  private final ReportSink sink;
  private final ReportSink.Datagrams datagrams;
  private final IngressCounters counters;
  private final BooleanSupplier draining;
  private final UdpRegistrations registrations;
  private final @Nullable SessionRateLimit rate;
  private volatile @Nullable DatagramPort port;
  private int beats;
  private int durableReports;
  private long readBytes;
  private long drops;
  private long lookedNanos;

  DatagramHandler(
      Loop loop,
      SessionIssuer issuer,
      SingleUseCookies cookies,
      ReportSink sink,
      IngressCounters counters,
      BooleanSupplier draining) {
    this.loop = loop;
    this.lookedNanos = loop.nowNanos();
    this.issuer = issuer;
    this.sink = sink;
    this.datagrams = sink.datagrams(loop);
    this.counters = counters;
    this.draining = draining;
    this.rate =
        issuer.isOpen()
            ? null
            : new SessionRateLimit(new SecureRandom().nextLong(), loop.nowNanos());
    this.registrations = new UdpRegistrations(loop, issuer, cookies, sink, counters, this::answer);
  }

  /** Sets the socket that late answers use. */
  public void bound(DatagramPort opened) {
    port = opened;
  }

  /** Returns the port, or an empty stream if it is closed. */
  Stream<DatagramPort> port() {
    return Stream.ofNullable(port);
  }

  Future<Void> close() {
    DatagramPort open = port;
    port = null;
    return open == null ? Future.succeededFuture() : open.close();
  }

  @Override
  public void onDatagram(DatagramPort from, byte[] data, int length) {
    boolean isOversized = length > SignedRegistration.BYTES_MAX;
    readBytes += isOversized ? OVERSIZED_BUFFER_BYTES : SMALL_BUFFER_BYTES;
    try {
      if (isOversized) {
        counters.oversized.increment();
        return;
      }
      BeatCodec.Kind kind = BeatCodec.kindOf(data, length);
      switch (kind) {
        case BEAT, PAYLOAD_BEAT, GOODBYE, FAILURE, CHECKS -> onSession(from, kind, data, length);
        case REGISTRATION -> onHeader(from, data, length);
        case MALFORMED -> counters.malformed.increment();
      }
    } catch (RuntimeException e) {
      // A bug in the node must not close the socket.
      counters.defect(e);
    }
  }

  /**
   * Verifies the MAC. Returns an announced quiet period in milliseconds, AUTHENTIC, NO_ACK_WANTED,
   * or BAD_MAC.
   */
  private static int verify(BeatCodec.Kind kind, SessionKey key, byte[] data, int length) {
    if (BeatCodec.isAuthentic(kind, key, data, length)) {
      return AUTHENTIC;
    }
    if (kind == BeatCodec.Kind.BEAT && BeatCodec.isQuietBeat(key, data)) {
      return NO_ACK_WANTED;
    }
    int silenceMillis = BeatCodec.silenceMillis(key, data, length);
    return silenceMillis < 0 ? BAD_MAC : silenceMillis;
  }

  /** Handles a hello, or a datagram that comes with its ticket. */
  private void onHeader(DatagramPort from, byte[] data, int length) {
    long ticket = SessionTickets.read(data, length);
    if (ticket == SessionTickets.NONE) {
      registrations.onDatagram(from, data, length);
      return;
    }
    byte[] inner = Arrays.copyOfRange(data, SessionTickets.HEADER_BYTES, length);
    BeatCodec.Kind kind = BeatCodec.kindOf(inner, inner.length);
    if (issuer.isOpen()
        || !accept(from, kind, inner, inner.length, ticket, /* isCached= */ false)) {
      counters.badMac.increment();
      from.answer(SessionTickets.rejection(data));
    }
  }

  private void onSession(DatagramPort from, BeatCodec.Kind kind, byte[] data, int length) {
    if (issuer.isOpen()) {
      if (!accept(from, kind, data, length, SessionTickets.NONE, /* isCached= */ true)) {
        counters.badMac.increment();
        // Not while starting: the registration would be refused, and the client would back off.
        if (datagrams.canRoute(BeatCodec.session(data))) {
          // The key may be from an old secret. A client without a ticket then registers again.
          from.answer(SessionTickets.request(data));
        }
      }
      return;
    }
    int session = BeatCodec.session(data);
    for (int way = 0; way < TicketCache.WAYS; way++) {
      long ticket = issuer.keys().ticket(session, way);
      if (ticket != SessionTickets.NONE
          && accept(from, kind, data, length, ticket, /* isCached= */ true)) {
        return;
      }
    }
    counters.ticketRequests.increment();
    from.answer(SessionTickets.request(data));
  }

  /**
   * Handles the datagram if it is authentic under any secret. Otherwise returns false.
   *
   * @param isCached false if the ticket came with the datagram, and so may be a revoked one
   */
  private boolean accept(
      DatagramPort from,
      BeatCodec.Kind kind,
      byte[] data,
      int length,
      long ticket,
      boolean isCached) {
    int session = BeatCodec.session(data);
    SessionMasterSecret first = issuer.secret();
    SessionMasterSecret secret = first;
    SessionKey key = key(first, session, ticket);
    int meaning = verify(kind, key, data, length);
    boolean isOldKey = meaning == BAD_MAC;
    for (int i = 0; meaning == BAD_MAC && i < first.others().size(); i++) {
      secret = first.others().get(i);
      key = key(secret, session, ticket);
      meaning = verify(kind, key, data, length);
    }
    if (meaning == BAD_MAC) {
      return false;
    }
    Standing standing =
        isCached ? Standing.VALID : issuer.keys().admit(secret, session, ticket, loop.nowNanos());
    if (!datagrams.canRoute(session)) {
      counters.unroutable.increment();
      return true;
    }
    int counter = BeatCodec.counter(data);
    if (rate != null && !rate.permits(session, ticket, counter, loop.nowNanos())) {
      counters.throttled.increment();
      return true;
    }
    if (standing != Standing.VALID) {
      boolean isBeat = kind == BeatCodec.Kind.BEAT || kind == BeatCodec.Kind.PAYLOAD_BEAT;
      if (standing == Standing.IN_GRACE && isBeat) {
        beats++;
        datagrams.beat(session, ticket, counter);
      } else {
        counters.refused.increment();
      }
      // Its hello is then refused, so it fetches a key at once. RENEW_KEY would make it wait.
      from.answer(BeatCodec.ack(key, session, counter, BeatCodec.REGISTER_AGAIN, 0));
      return true;
    }
    if (kind == BeatCodec.Kind.CHECKS) {
      onChecks(new Sender.Datagram(session, ticket, counter), BeatCodec.results(data));
      return true;
    }
    int flags = draining.getAsBoolean() ? BeatCodec.GO_ELSEWHERE : 0;
    // Skip announcements, because registering would end the silence.
    if (isOldKey
        && meaning < 0
        && kind != BeatCodec.Kind.GOODBYE
        && kind != BeatCodec.Kind.FAILURE) {
      counters.oldKey.increment();
      flags |= renewal(session, counter);
    }
    Report report = report(kind, data, length, ticket, meaning);
    if (report == null) {
      datagrams.beat(session, ticket, counter);
    } else {
      datagrams.flush();
      if (!(report instanceof Report.Beat)) {
        request(
            report, new Ack(key, session, counter, flags, meaning != NO_ACK_WANTED, from.sender()));
        return true;
      }
      sink.send(report);
    }
    if (datagrams.mustRegister(session)) {
      counters.unknownSession.increment();
      flags |= BeatCodec.REGISTER_AGAIN;
    }
    int intervalMillis = datagrams.ackIntervalMillis(session, counter);
    if (meaning != NO_ACK_WANTED || flags != 0 || intervalMillis != 0) {
      flags |= datagrams.isForeign(session) ? BeatCodec.NOT_OWNER : 0;
      from.answer(BeatCodec.ack(key, session, counter, flags, intervalMillis));
    }
    return true;
  }

  /** Results get no ack, because the client repeats them with its next beat. */
  private void onChecks(Sender from, @Nullable CheckResults results) {
    if (results == null) {
      counters.malformed.increment();
    } else {
      datagrams.flush();
      sink.send(new Report.Checks(from, results));
    }
  }

  private SessionKey key(SessionMasterSecret secret, int session, long ticket) {
    return issuer.isOpen() ? secret.keyOf(session) : secret.keyOfTicket(session, ticket);
  }

  /** Returns the flag that makes a client replace its old key. */
  private int renewal(int session, int counter) {
    if (!issuer.isOpen()) {
      return BeatCodec.RENEW_KEY;
    }
    // Stagger key renewal across clients with equal sequence numbers.
    return (counter - (session >>> 12) & RENEW_MASK) == 0 ? BeatCodec.REGISTER_AGAIN : 0;
  }

  /** Counts an authentic datagram and returns its report, or null for a plain beat. */
  private @Nullable Report report(
      BeatCodec.Kind kind, byte[] data, int length, long ticket, int meaning) {
    int session = BeatCodec.session(data);
    if (kind == BeatCodec.Kind.GOODBYE) {
      counters.goodbyes.increment();
    } else if (kind == BeatCodec.Kind.FAILURE) {
      counters.gone.increment();
    } else {
      beats++;
    }
    if (kind == BeatCodec.Kind.BEAT && meaning < 0) {
      return null;
    }
    Sender from = new Sender.Datagram(session, ticket, BeatCodec.counter(data));
    if (kind == BeatCodec.Kind.GOODBYE) {
      return new Report.Goodbye(from, "");
    }
    if (kind == BeatCodec.Kind.FAILURE) {
      return new Report.Failure(from, BeatCodec.reason(data));
    }
    if (meaning >= 0) {
      return new Report.Quiet(from, meaning);
    }
    return new Report.Beat(
        from,
        kind == BeatCodec.Kind.BEAT
            ? NO_PAYLOAD
            : Arrays.copyOfRange(data, BeatCodec.GOODBYE_BYTES, length));
  }

  private void request(Report durableReport, Ack ack) {
    if (durableReports >= DURABLE_REPORTS_MAX) {
      counters.dropped.increment();
      return;
    }
    Future<Reply> reply = sink.request(durableReport);
    durableReports++;
    reply.onComplete(done -> loop.later(0, () -> onReply(ack, done.result())));
  }

  /** Without an acknowledgement, the client repeats its durable report. */
  private void onReply(Ack ack, Reply reply) {
    durableReports--;
    int flags = ack.flags();
    int intervalMillis = 0;
    if (reply instanceof Reply.Applied applied) {
      intervalMillis = applied.intervalMillis();
    } else if (reply == Reply.Status.UNKNOWN) {
      counters.unknownSession.increment();
      flags |= BeatCodec.REGISTER_AGAIN;
    } else {
      counters.refused.increment();
      return;
    }
    if (ack.isWanted() || flags != 0 || intervalMillis != 0) {
      answer(
          BeatCodec.ack(ack.key(), ack.session(), ack.counter(), flags, intervalMillis), ack.to());
    }
  }

  @Override
  public void onBatchEnd() {
    if (beats > 0) {
      counters.beats.increment(beats);
      beats = 0;
    }
    datagrams.flush();
    reportDrops();
  }

  /** A socket drops only while it is full, so a single datagram rarely needs the system call. */
  private void reportDrops() {
    DatagramPort open = port;
    long nowNanos = loop.nowNanos();
    if (open != null
        && (readBytes > SMALL_BUFFER_BYTES || nowNanos - lookedNanos > StallDetector.TICK_NANOS)) {
      long before = drops;
      drops = open.drops();
      // A few corrupt datagrams, which anybody can send, must not blind the node.
      if (drops != before && open.wasCrowded(readBytes)) {
        // Without a stall, the socket was read a moment ago.
        datagrams.onDropped(
            Nanos.later(lookedNanos, sink.inputSinceNanos() - StallDetector.STALL_NANOS));
      }
      lookedNanos = nowNanos;
    }
    readBytes = 0;
  }

  @Override
  public void onUnsent(int datagrams) {
    counters.unsent.increment(datagrams);
  }

  @Override
  public void onError(Throwable defect) {
    counters.defect(defect);
  }

  private void answer(byte[] data, InetSocketAddress to) {
    DatagramPort open = port;
    if (open == null) {
      counters.unsent.increment();
    } else {
      open.send(data, to);
    }
  }
}
