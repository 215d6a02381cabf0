package io.phial.membership.wire;

import static io.phial.common.Bounds.check;
import static io.phial.common.WirePrimitives.readByte;

import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.common.WirePrimitives;
import io.phial.membership.wire.Rumour.Accusation;
import io.phial.membership.wire.Rumour.Alive;
import io.phial.membership.wire.Rumour.Lossy;
import io.phial.membership.wire.Rumour.ProbeRequest;
import io.phial.membership.wire.Rumour.Verdict;
import io.phial.membership.wire.Rumour.Vouch;
import java.nio.ByteBuffer;

/** Encodes and decodes rumours: one type byte, then the record's fields in order. */
final class RumourCodec {
  private static final int ALIVE = 1;
  private static final int VERDICT = 2;
  private static final int ACCUSATION = 3;
  private static final int VOUCH = 4;
  private static final int PROBE_REQUEST = 5;
  private static final int LOSSY = 6;

  private static final long CENTIPHI_MAX = 0x1FFFFF;
  private static final int OBSERVERS_MAX = 0x3FFF;

  private RumourCodec() {}

  static void write(Rumour rumour, ByteBuffer out) {
    switch (rumour) {
      case Alive alive -> {
        out.put((byte) ALIVE);
        NodeInfoCodec.write(alive.node(), out);
        FrameBodyCodec.writeIncarnation(alive.birth(), alive.incarnation(), out);
      }
      case Verdict verdict -> {
        writeHead(VERDICT, verdict, out);
        out.put((byte) verdict.standing().code());
        writePhi(verdict.phi(), out);
        WirePrimitives.writeNumber(Math.min(verdict.observers(), OBSERVERS_MAX), out);
        out.put((byte) verdict.kind().code());
        WirePrimitives.writeNumber(verdict.silenceMillis(), out);
      }
      case Accusation accusation -> {
        writeHead(ACCUSATION, accusation, out);
        WirePrimitives.writeId(accusation.observer(), out);
        out.put((byte) accusation.kind().code());
        writePhi(accusation.phi(), out);
        WirePrimitives.writeNumber(accusation.lastSequence() + 1, out);
        WirePrimitives.writeNumber(accusation.silenceMillis(), out);
      }
      case Vouch vouch -> {
        writeHead(VOUCH, vouch, out);
        WirePrimitives.writeId(vouch.observer(), out);
        WirePrimitives.writeNumber(vouch.sequence(), out);
      }
      case ProbeRequest request -> {
        writeHead(PROBE_REQUEST, request, out);
        WirePrimitives.writeId(request.observer(), out);
      }
      case Lossy lossy -> {
        writeHead(LOSSY, lossy, out);
        WirePrimitives.writeId(lossy.observer(), out);
        WirePrimitives.writeNumber(lossy.sequence(), out);
        WirePrimitives.writeNumber(Math.min(lossy.observers(), OBSERVERS_MAX), out);
        out.put((byte) lossy.lossPercent());
      }
    }
  }

  private static void writeHead(int type, Rumour rumour, ByteBuffer out) {
    out.put((byte) type);
    WirePrimitives.writeId(rumour.subject(), out);
    WirePrimitives.writeNumber(rumour.incarnation(), out);
  }

  static Rumour read(ByteBuffer in) throws MalformedFrameException {
    int type = readByte(in);
    if (type == ALIVE) {
      return readAlive(in);
    }
    if (type < ALIVE || type > LOSSY) {
      throw new MalformedFrameException(Kind.UNKNOWN, "unknown rumour type");
    }
    String subject = WirePrimitives.readId(in);
    long incarnation = WirePrimitives.readNumber(in, Long.MAX_VALUE);
    if (type == VERDICT) {
      return readVerdict(subject, incarnation, in);
    }
    String observer = WirePrimitives.readId(in);
    return switch (type) {
      case ACCUSATION ->
          new Accusation(
              subject,
              incarnation,
              observer,
              readKind(in),
              readPhi(in),
              WirePrimitives.readNumber(in, Long.MAX_VALUE) - 1,
              WirePrimitives.readNumber(in, Long.MAX_VALUE));
      case VOUCH ->
          new Vouch(subject, incarnation, observer, WirePrimitives.readNumber(in, Long.MAX_VALUE));
      case LOSSY -> readLossy(subject, incarnation, observer, in);
      default -> new ProbeRequest(subject, incarnation, observer);
    };
  }

  private static Alive readAlive(ByteBuffer in) throws MalformedFrameException {
    NodeInfo node = NodeInfoCodec.read(in);
    long incarnation = WirePrimitives.readNumber(in, Long.MAX_VALUE);
    return new Alive(node, incarnation - WirePrimitives.readNumber(in, incarnation), incarnation);
  }

  private static Verdict readVerdict(String subject, long incarnation, ByteBuffer in)
      throws MalformedFrameException {
    GossipedNodeState standing = readStanding(in);
    if (standing == GossipedNodeState.ALIVE) {
      throw new MalformedFrameException("a verdict must not be ALIVE");
    }
    return new Verdict(
        subject,
        incarnation,
        standing,
        readPhi(in),
        (int) WirePrimitives.readNumber(in, OBSERVERS_MAX),
        readKind(in),
        WirePrimitives.readNumber(in, Long.MAX_VALUE));
  }

  private static Lossy readLossy(String subject, long incarnation, String observer, ByteBuffer in)
      throws MalformedFrameException {
    long sequence = WirePrimitives.readNumber(in, Long.MAX_VALUE);
    int observers = (int) WirePrimitives.readNumber(in, OBSERVERS_MAX);
    int lossPercent = readByte(in);
    if (lossPercent > 100) {
      throw new MalformedFrameException("loss exceeds 100 percent");
    }
    return new Lossy(subject, incarnation, observer, sequence, observers, lossPercent);
  }

  static GossipedNodeState readStanding(ByteBuffer in) throws MalformedFrameException {
    return GossipedNodeState.of(readByte(in));
  }

  static AccusationKind readKind(ByteBuffer in) throws MalformedFrameException {
    return AccusationKind.of(readByte(in));
  }

  private static void writePhi(double phi, ByteBuffer out) {
    check(phi >= 0, "phi", "0 or more", phi);
    WirePrimitives.writeNumber(Math.min(Math.round(phi * 100), CENTIPHI_MAX), out);
  }

  private static double readPhi(ByteBuffer in) throws MalformedFrameException {
    return WirePrimitives.readNumber(in, CENTIPHI_MAX) / 100.0;
  }
}
