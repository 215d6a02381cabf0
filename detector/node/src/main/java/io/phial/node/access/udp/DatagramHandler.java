package io.phial.node.access.udp;

import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.RegistrationMessage;
import io.phial.core.wire.SessionKey;
import io.phial.core.wire.SessionMasterSecret;
import io.phial.node.access.BeatSink;
import io.phial.node.access.IngressCounters;
import io.phial.node.datagram.DatagramPort;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles the datagrams of one socket. Confined to its event loop, except for {@link #close}. */
final class DatagramHandler implements DatagramPort.Receiver {
  private static final int AUTHENTIC = -1;
  private static final int QUIET = -2;
  private static final int NOTHING = -3;
  private static final int RENEW_MASK = 15;

  private final SessionMasterSecret secret;
  private final BeatSink sink;
  private final BeatSink.Datagrams datagrams;
  private final IngressCounters counters;
  private final BooleanSupplier draining;
  private final UdpRegistrations registrations;
  private volatile @Nullable DatagramPort port;
  private int beats;

  DatagramHandler(
      Context loop,
      UdpIngressOptions options,
      SessionMasterSecret secret,
      BeatSink sink,
      IngressCounters counters,
      BooleanSupplier draining) {
    this.secret = secret;
    this.sink = sink;
    this.datagrams = sink.datagrams(loop);
    this.counters = counters;
    this.draining = draining;
    this.registrations = new UdpRegistrations(loop, options, secret, sink, counters, this::answer);
  }

  void bound(DatagramPort opened) {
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
    try {
      if (length > RegistrationMessage.HELLO_BYTES_MAX) {
        counters.oversized.increment();
        return;
      }
      BeatCodec.Kind kind = BeatCodec.kindOf(data, length);
      switch (kind) {
        case BEAT, PAYLOAD_BEAT, GOODBYE -> onSession(from, kind, data, length);
        case REGISTRATION -> registrations.onDatagram(data, length, from.sender());
        case MALFORMED -> counters.malformed.increment();
      }
    } catch (RuntimeException e) {
      // A bug in the node must not close the socket.
      counters.defect(e);
    }
  }

  /**
   * Verifies the MAC. Returns an announced quiet period in milliseconds, AUTHENTIC, QUIET, or
   * NOTHING if the MAC is invalid.
   */
  private static int said(BeatCodec.Kind kind, SessionKey key, byte[] data, int length) {
    if (BeatCodec.isAuthentic(kind, key, data, length)) {
      return AUTHENTIC;
    }
    if (kind == BeatCodec.Kind.BEAT && BeatCodec.isQuietBeat(key, data)) {
      return QUIET;
    }
    int silenceMillis = BeatCodec.silenceMillis(key, data, length);
    return silenceMillis < 0 ? NOTHING : silenceMillis;
  }

  private void onSession(DatagramPort from, BeatCodec.Kind kind, byte[] data, int length) {
    int session = BeatCodec.session(data);
    int counter = BeatCodec.counter(data);
    SessionKey key = secret.keyOf(session);
    int said = said(kind, key, data, length);
    boolean isOfEarlierKey = said == NOTHING;
    for (int i = 0; said == NOTHING && i < secret.others().size(); i++) {
      key = secret.others().get(i).keyOf(session);
      said = said(kind, key, data, length);
    }
    if (said == NOTHING) {
      counters.badMac.increment();
      return;
    }
    if (!datagrams.canRoute(session)) {
      counters.unroutable.increment();
      return;
    }
    boolean quiet = said == QUIET;
    int silenceMillis = Math.max(-1, said);
    int flags = draining.getAsBoolean() ? BeatCodec.GO_ELSEWHERE : 0;
    // Stagger key renewal across clients with equal sequence numbers. Skip quiet announcements,
    // because registering would end the quiet period.
    if (isOfEarlierKey && silenceMillis < 0 && (counter - (session >>> 12) & RENEW_MASK) == 0) {
      flags |= kind == BeatCodec.Kind.GOODBYE ? 0 : BeatCodec.REGISTER_AGAIN;
    }
    if (kind == BeatCodec.Kind.GOODBYE) {
      counters.goodbyes.increment();
      datagrams.goodbye(session, counter);
    } else {
      beats++;
      boolean known;
      if (silenceMillis >= 0) {
        known = datagrams.silent(session, counter, silenceMillis);
      } else if (kind == BeatCodec.Kind.BEAT) {
        known = datagrams.beat(session, counter);
      } else {
        byte[] payload = Arrays.copyOfRange(data, BeatCodec.GOODBYE_BYTES, length);
        known = datagrams.beat(session, counter, payload);
      }
      if (!known) {
        counters.unknownSession.increment();
        flags |= BeatCodec.REGISTER_AGAIN;
      }
    }
    int intervalMillis = sink.ackIntervalMillis(session, counter);
    if (!quiet || flags != 0 || intervalMillis != 0) {
      from.answer(BeatCodec.ack(key, session, counter, flags, intervalMillis));
    }
  }

  @Override
  public void onBatchEnd() {
    if (beats > 0) {
      counters.beats.increment(beats);
      beats = 0;
    }
    datagrams.flush();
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
