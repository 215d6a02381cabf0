package io.phial.membership.wire;

import static io.phial.common.Bounds.check;
import static io.phial.common.WirePrimitives.readByte;

import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.common.Nanos;
import io.phial.common.WirePrimitives;
import io.phial.membership.wire.Frame.Beat;
import io.phial.membership.wire.Frame.Digest;
import io.phial.membership.wire.Frame.Echo;
import io.phial.membership.wire.Frame.Gossip;
import io.phial.membership.wire.Frame.Inquiry;
import io.phial.membership.wire.Frame.InquiryReply;
import io.phial.membership.wire.Frame.Join;
import io.phial.membership.wire.Frame.JoinReply;
import io.phial.membership.wire.Frame.Leave;
import io.phial.membership.wire.Frame.Ping;
import io.phial.membership.wire.Frame.SenderId;
import io.phial.membership.wire.Frame.ShortBeat;
import io.phial.membership.wire.Frame.Sync;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Encodes and decodes each frame's type and body. Numbers are varints unless noted. */
final class FrameBodyCodec {
  private static final int BEAT = 1;
  private static final int ECHO = 2;
  private static final int GOSSIP = 3;
  private static final int JOIN = 4;
  private static final int JOIN_REPLY = 5;
  private static final int SYNC = 6;
  private static final int LEAVE = 7;

  private static final int HELLO = 8;
  private static final int STREAM_PACKET = 9;
  private static final int PING = 10;
  private static final int DIGEST = 11;
  private static final int INQUIRY = 15;
  private static final int INQUIRY_REPLY = 16;
  private static final int PING_REQUEST = 17;

  // A short beat packs its flags and health into the low bits of the type.
  private static final int SHORT_BEAT = 0x80;
  private static final int SHORT_RUMOURS = 0x40;
  private static final int SHORT_ECHO = 0x20;
  private static final int SHORT_WANTED = 0x10;
  static final long HOLD_UNIT_NANOS = 64_000;

  private static final int HEALTH_MAX = 15;
  private static final int HAS_ECHO = 0x10;
  private static final long NANOS_PER_MICRO = 1_000;
  private static final long INTERVAL_MILLIS_MAX = 86_400_000;
  private static final long HOLD_MICROS_MAX = 86_400_000_000L;

  private FrameBodyCodec() {}

  static void write(Frame frame, ByteBuffer out) {
    switch (frame) {
      case Beat beat -> writeBeat(beat, out);
      case Echo echo -> {
        writeHead(ECHO, echo.from(), out);
        out.put((byte) health(echo.health()));
        writeEcho(echo.echoSequence(), echo.echoHoldNanos(), out);
        writeRumours(echo.rumours(), out);
      }
      case Gossip gossip -> {
        writeHead(GOSSIP, gossip.from(), out);
        out.put((byte) health(gossip.health()));
        writeRumours(gossip.rumours(), out);
      }
      case Join join -> {
        writeHead(JOIN, join.from(), out);
        NodeInfoCodec.write(join.node(), out);
      }
      case Inquiry inquiry -> {
        writeHead(INQUIRY, inquiry.from(), out);
        NodeInfoCodec.write(inquiry.node(), out);
      }
      case InquiryReply reply -> writeInquiryReply(reply, out);
      case JoinReply reply -> {
        writeHead(JOIN_REPLY, reply.from(), out);
        writeStates(reply.states(), out);
      }
      case Sync sync -> {
        writeHead(SYNC, sync.from(), out);
        out.put((byte) (sync.answer() ? 1 : 0));
        writeStates(sync.states(), out);
      }
      case ShortBeat beat -> writeShort(beat, out);
      case Ping ping -> {
        writeHead(PING, ping.from(), out);
        out.put((byte) (ping.answer() ? 1 : 0));
      }
      case Frame.PingRequest request -> {
        writeHead(PING_REQUEST, request.from(), out);
        out.put((byte) (request.answer() ? 1 : 0)).put((byte) request.subjects().size());
        request.subjects().forEach(out::putLong);
      }
      case Digest digest -> {
        writeHead(DIGEST, digest.from(), out);
        out.putLong(digest.digest());
      }
      case Leave leave -> writeHead(LEAVE, leave.from(), out);
      case Frame.Hello hello -> out.put((byte) HELLO).put((byte) (hello.carriesStream() ? 1 : 0));
      case StreamPacket packet -> packet.write(out.put((byte) STREAM_PACKET));
    }
  }

  static Frame read(ByteBuffer in) throws MalformedFrameException {
    int type = readByte(in);
    if (type >= SHORT_BEAT) {
      return readShort(type, in);
    }
    return switch (type) {
      case BEAT -> readBeat(in);
      case ECHO -> readEcho(in);
      case GOSSIP -> new Gossip(readSenderId(in), readByte(in) & HEALTH_MAX, readRumours(in));
      case JOIN -> readJoin(in);
      case INQUIRY -> readInquiry(in);
      case INQUIRY_REPLY -> readInquiryReply(in);
      case JOIN_REPLY -> new JoinReply(readSenderId(in), readStates(in));
      case SYNC -> new Sync(readSenderId(in), readByte(in) != 0, readStates(in));
      case LEAVE -> new Leave(readSenderId(in));
      case HELLO -> new Frame.Hello(readByte(in) != 0);
      case STREAM_PACKET -> StreamPacket.read(in);
      case PING -> new Ping(readSenderId(in), readByte(in) != 0);
      case PING_REQUEST -> readPingRequest(in);
      case DIGEST -> readDigest(in);
      default -> throw new MalformedFrameException(Kind.UNKNOWN, "unknown frame type");
    };
  }

  private static void writeInquiryReply(InquiryReply reply, ByteBuffer out) {
    writeHead(INQUIRY_REPLY, reply.from(), out);
    NodeInfoCodec.write(reply.node(), out);
    NodeInfo holder = reply.holder();
    out.put((byte) (holder == null ? 0 : 1));
    if (holder != null) {
      NodeInfoCodec.write(holder, out);
    }
  }

  private static InquiryReply readInquiryReply(ByteBuffer in) throws MalformedFrameException {
    SenderId from = readSenderId(in);
    NodeInfo node = readNodeOf(from, in);
    return new InquiryReply(from, node, readByte(in) == 0 ? null : NodeInfoCodec.read(in));
  }

  private static void writeBeat(Beat beat, ByteBuffer out) {
    writeHead(BEAT, beat.from(), out);
    boolean echo = beat.echoSequence() >= 0;
    out.put((byte) (health(beat.health()) | (echo ? HAS_ECHO : 0)));
    WirePrimitives.writeNumber(beat.sequence(), out);
    WirePrimitives.writeNumber(beat.intervalNanos() / Nanos.MILLI, out);
    if (echo) {
      writeEcho(beat.echoSequence(), beat.echoHoldNanos(), out);
    }
    writeRumours(beat.rumours(), out);
  }

  private static Beat readBeat(ByteBuffer in) throws MalformedFrameException {
    SenderId from = readSenderId(in);
    int flags = readByte(in);
    long sequence = WirePrimitives.readNumber(in, Long.MAX_VALUE);
    long interval = WirePrimitives.readNumber(in, INTERVAL_MILLIS_MAX) * Nanos.MILLI;
    long echo = -1;
    long hold = 0;
    if ((flags & HAS_ECHO) != 0) {
      echo = WirePrimitives.readNumber(in, Long.MAX_VALUE);
      hold = WirePrimitives.readNumber(in, HOLD_MICROS_MAX) * NANOS_PER_MICRO;
    }
    return new Beat(from, sequence, interval, echo, hold, flags & HEALTH_MAX, readRumours(in));
  }

  private static void writeShort(ShortBeat beat, ByteBuffer out) {
    int type = SHORT_BEAT | health(beat.health());
    type |= beat.rumours().isEmpty() ? 0 : SHORT_RUMOURS;
    type |= beat.echoSequence() < 0 ? 0 : SHORT_ECHO;
    type |= beat.wanted() ? SHORT_WANTED : 0;
    out.put((byte) type).putInt(beat.shortName()).putShort((short) beat.sequence());
    if (beat.echoSequence() >= 0) {
      long hold = Math.min(ShortBeat.HOLD_NANOS_MAX, beat.echoHoldNanos()) / HOLD_UNIT_NANOS;
      out.put((byte) beat.echoSequence()).putShort((short) hold);
    }
    if (!beat.rumours().isEmpty()) {
      writeRumours(beat.rumours(), out);
    }
  }

  private static ShortBeat readShort(int type, ByteBuffer in) throws MalformedFrameException {
    boolean echoes = (type & SHORT_ECHO) != 0;
    WirePrimitives.need(in, echoes ? 9 : 6);
    int shortName = in.getInt();
    int sequence = in.getChar();
    int echo = echoes ? in.get() & 0xFF : -1;
    long hold = echoes ? in.getChar() * HOLD_UNIT_NANOS : 0;
    List<Rumour> rumours = (type & SHORT_RUMOURS) != 0 ? readRumours(in) : List.of();
    return new ShortBeat(
        shortName, sequence, echo, hold, type & HEALTH_MAX, (type & SHORT_WANTED) != 0, rumours);
  }

  private static Frame readPingRequest(ByteBuffer in) throws MalformedFrameException {
    SenderId from = readSenderId(in);
    boolean answer = readByte(in) != 0;
    int count = readByte(in);
    if (count > Frame.PingRequest.SUBJECTS_MAX) {
      throw new MalformedFrameException("too many subjects");
    }
    WirePrimitives.need(in, count * Long.BYTES);
    List<Long> subjects = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      subjects.add(in.getLong());
    }
    return new Frame.PingRequest(from, answer, subjects);
  }

  private static Digest readDigest(ByteBuffer in) throws MalformedFrameException {
    SenderId from = readSenderId(in);
    WirePrimitives.need(in, Long.BYTES);
    return new Digest(from, in.getLong());
  }

  private static void writeEcho(long sequence, long holdNanos, ByteBuffer out) {
    WirePrimitives.writeNumber(sequence, out);
    WirePrimitives.writeNumber(Math.min(holdNanos / NANOS_PER_MICRO, HOLD_MICROS_MAX), out);
  }

  private static Echo readEcho(ByteBuffer in) throws MalformedFrameException {
    SenderId from = readSenderId(in);
    int flags = readByte(in);
    long sequence = WirePrimitives.readNumber(in, Long.MAX_VALUE);
    long hold = WirePrimitives.readNumber(in, HOLD_MICROS_MAX) * NANOS_PER_MICRO;
    return new Echo(from, sequence, hold, flags & HEALTH_MAX, readRumours(in));
  }

  private static Join readJoin(ByteBuffer in) throws MalformedFrameException {
    SenderId from = readSenderId(in);
    return new Join(from, readNodeOf(from, in));
  }

  private static Inquiry readInquiry(ByteBuffer in) throws MalformedFrameException {
    SenderId from = readSenderId(in);
    return new Inquiry(from, readNodeOf(from, in));
  }

  /** Reads the sender's node info and checks that the id matches. */
  private static NodeInfo readNodeOf(SenderId from, ByteBuffer in) throws MalformedFrameException {
    NodeInfo node = NodeInfoCodec.read(in);
    if (!node.id().equals(from.id())) {
      throw new MalformedFrameException("node info does not match the sender's id");
    }
    return node;
  }

  private static void writeHead(int type, SenderId from, ByteBuffer out) {
    out.put((byte) type);
    WirePrimitives.writeId(from.id(), out);
    writeIncarnation(from.birth(), from.incarnation(), out);
  }

  private static SenderId readSenderId(ByteBuffer in) throws MalformedFrameException {
    String id = WirePrimitives.readId(in);
    long incarnation = WirePrimitives.readNumber(in, Long.MAX_VALUE);
    return new SenderId(id, incarnation - WirePrimitives.readNumber(in, incarnation), incarnation);
  }

  /** Writes an incarnation and its offset from the birth. The offset usually takes one byte. */
  static void writeIncarnation(long birth, long incarnation, ByteBuffer out) {
    WirePrimitives.writeNumber(incarnation, out);
    WirePrimitives.writeNumber(incarnation - birth, out);
  }

  private static void writeRumours(List<Rumour> rumours, ByteBuffer out) {
    check(rumours.size() <= Frame.RUMOURS_MAX, "rumours", "at most 64", rumours.size());
    out.put((byte) rumours.size());
    for (Rumour rumour : rumours) {
      RumourCodec.write(rumour, out);
    }
  }

  private static List<Rumour> readRumours(ByteBuffer in) throws MalformedFrameException {
    int count = readByte(in);
    if (count > Frame.RUMOURS_MAX) {
      throw new MalformedFrameException("too many rumours");
    }
    List<Rumour> rumours = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      rumours.add(RumourCodec.read(in));
    }
    return List.copyOf(rumours);
  }

  private static void writeStates(List<RosterSyncEntry> states, ByteBuffer out) {
    check(states.size() <= Frame.STATES_MAX, "states", "at most 1024", states.size());
    WirePrimitives.writeNumber(states.size(), out);
    for (RosterSyncEntry state : states) {
      NodeInfoCodec.write(state.node(), out);
      writeIncarnation(state.birth(), state.incarnation(), out);
      out.put((byte) state.standing().code());
      out.put((byte) state.evidence().code());
    }
  }

  private static List<RosterSyncEntry> readStates(ByteBuffer in) throws MalformedFrameException {
    int count = (int) WirePrimitives.readNumber(in, Frame.STATES_MAX);
    List<RosterSyncEntry> states = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      NodeInfo node = NodeInfoCodec.read(in);
      long incarnation = WirePrimitives.readNumber(in, Long.MAX_VALUE);
      long birth = incarnation - WirePrimitives.readNumber(in, incarnation);
      GossipedNodeState standing = RumourCodec.readStanding(in);
      AccusationKind evidence = RumourCodec.readKind(in);
      states.add(new RosterSyncEntry(node, birth, incarnation, standing, evidence));
    }
    return List.copyOf(states);
  }

  private static int health(int health) {
    check(health >= 0 && health <= HEALTH_MAX, "health", "0 to 15", health);
    return health;
  }
}
