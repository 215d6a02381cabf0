package io.phial.core.report;

import static io.phial.common.WirePrimitives.readByte;
import static io.phial.common.WirePrimitives.readBytes;
import static io.phial.common.WirePrimitives.readLong;
import static io.phial.common.WirePrimitives.readNumber;
import static io.phial.common.WirePrimitives.readString;
import static io.phial.common.WirePrimitives.writeBytes;
import static io.phial.common.WirePrimitives.writeNumber;
import static io.phial.common.WirePrimitives.writeString;

import io.phial.common.MalformedFrameException;
import io.phial.common.OptionalFields;
import io.phial.core.record.ClientSpecCodec;
import io.phial.core.report.Message.Answer;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Message.Notice;
import io.phial.core.report.Report.Closed;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientIds;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.ProbeResult;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the messages of a stream. Stateless and thread-safe.
 *
 * <p>A message is its length (2 bytes), its kind (1), its fields in the order of its record, and
 * {@link OptionalFields}. Numbers are varints, except for instants, tickets and hashes (8 bytes).
 */
public final class MessageCodec {
  private static final int DELIVERY = 1;
  private static final int ANSWER = 2;
  private static final int NOTICE = 3;

  private static final int OPEN = 1;
  private static final int REGISTER = 2;
  private static final int BEAT = 3;
  private static final int DECLARED_BEAT = 4;
  private static final int PAYLOAD = 5;
  private static final int INTERVAL = 6;
  private static final int QUIET = 7;
  private static final int SHED = 8;
  private static final int CLOSED = 9;
  private static final int GOODBYE = 10;
  private static final int FAILURE = 11;

  private static final int BROKER_MESSAGE = 13;
  private static final int WILL = 14;
  private static final int BROKER_STATE = 15;
  private static final int HANDOVER = 16;
  private static final int AGENT_CHECK_FAILED = 17;
  private static final int RUN = 18;
  private static final int RETIREMENT = 19;
  private static final int CHECKS = 20;
  private static final int PROBED = 21;

  private static final int NAMED = 1;
  private static final int CONNECTED = 2;
  private static final int DATAGRAM = 3;

  private static final int APPLIED = 1;
  private static final int REFUSED = 2;
  private static final int FIRST_STATUS = 3;
  private static final List<Reply.Status> STATUSES = List.of(Reply.Status.values());
  private static final List<Reply.Refused.Cause> REFUSALS = List.of(Reply.Refused.Cause.values());
  private static final List<Report.Input> INPUTS = List.of(Report.Input.values());
  private static final List<Closed.Cause> CAUSES = List.of(Closed.Cause.values());
  private static final List<FailedCheck.State> STATES = List.of(FailedCheck.State.values());

  private static final List<ProbeResult.Outcome> OUTCOMES = List.of(ProbeResult.Outcome.values());
  private static final List<Report.Run.Step> STEPS = List.of(Report.Run.Step.values());

  private MessageCodec() {}

  /**
   * Appends a message.
   *
   * @throws BufferOverflowException if it does not fit; the position has then moved
   */
  public static void write(Message message, ByteBuffer out) {
    int start = out.putChar('\0').position();
    if (message instanceof Delivery delivery) {
      writeNumber(delivery.request(), out.put((byte) DELIVERY));
      write(delivery.report(), out);
      writeNumber(delivery.waitedNanos(), out.putLong(delivery.readNanos()));
    } else if (message instanceof Answer answer) {
      writeNumber(answer.request(), out.put((byte) ANSWER));
      write(answer.reply(), out);
    } else if (message instanceof Notice notice) {
      write(notice.to(), out.put((byte) NOTICE));
      write(notice.reply(), out);
    }
    out.putChar(start - Character.BYTES, (char) (out.position() - start));
  }

  /**
   * Reads the next message. Also after a failure, the position is at the one after it.
   *
   * @param offsetNanos converts the sender's instants to the latest that they can be on our clock
   * @param errorNanos how much earlier they may be
   */
  public static Message read(ByteBuffer all, String origin, long offsetNanos, long errorNanos)
      throws MalformedFrameException {
    int length = Math.min(readByte(all) << Byte.SIZE | readByte(all), all.remaining());
    ByteBuffer in = all.slice(all.position(), length);
    all.position(all.position() + length);
    Message message =
        switch (readByte(in)) {
          case DELIVERY ->
              new Delivery(
                  origin,
                  readNumber(in, Long.MAX_VALUE),
                  report(in),
                  readLong(in) + offsetNanos,
                  readNumber(in, Long.MAX_VALUE / 4) + errorNanos);
          case ANSWER -> new Answer(readNumber(in, Long.MAX_VALUE), reply(in));
          case NOTICE -> new Notice(sender(in), reply(in));
          default -> throw unknown("message");
        };
    OptionalFields.read(in);
    return message;
  }

  private static void write(Report report, ByteBuffer out) {
    switch (report) {
      case Report.Beat beat -> writeBytes(beat.payload(), head(BEAT, beat, out));
      case Report.DeclaredBeat beat -> {
        write(beat.caller(), head(DECLARED_BEAT, beat, out));
        writeString(beat.protocol(), out);
        writeBytes(beat.payload(), out);
        writeNumber(beat.quietMillis(), out);
      }
      case Report.Run run -> {
        write(run.caller(), head(RUN, run, out));
        writeNumber(STEPS.indexOf(run.step()), out);
        writeNumber(run.exitCode(), out);
        writeBytes(run.payload(), out);
        writeString(run.reason(), out);
      }
      case Report.Open open -> {
        ClientSpecCodec.write(open.spec(), head(OPEN, open, out));
        write(open.details().caller(), out);
        writeString(open.details().protocol(), out);
        write(open.details().isKeepAlive(), out);
        writeNumber(open.openNanos(), out);
        write(open.isRepeat(), out);
      }
      case Report.Register register -> write(register.caller(), head(REGISTER, register, out));
      case Report.Payload payload -> writeBytes(payload.payload(), head(PAYLOAD, payload, out));
      case Report.Interval interval ->
          writeNumber(interval.millis(), head(INTERVAL, interval, out));
      case Report.Quiet quiet -> writeNumber(quiet.millis(), head(QUIET, quiet, out));
      case Report.Shed shed -> {
        writeNumber(INPUTS.indexOf(shed.input()), out.put((byte) SHED));
        writeNumber(shed.agoNanos(), out);
        writeNumber(shed.waitNanos(), out);
        writeNumber(shed.ids().size(), out);
        shed.ids().forEach(id -> writeString(id, out));
      }
      case Closed closed -> writeNumber(CAUSES.indexOf(closed.cause()), head(CLOSED, closed, out));
      case Report.Goodbye goodbye ->
          writeString(
              goodbye.reason(), head(goodbye.isRetirement() ? RETIREMENT : GOODBYE, goodbye, out));
      case Report.Failure failure -> writeString(failure.reason(), head(FAILURE, failure, out));
      case Report.ProbeFailed probe -> {
        write(probe.caller(), head(AGENT_CHECK_FAILED, probe, out));
        writeNumber(STATES.indexOf(probe.check().state()), out);
        writeNumber(probe.check().waitMillis(), out);
        writeString(probe.check().cause(), out);
      }
      case Report.Checks checks -> {
        writeNumber(checks.results().count(), head(CHECKS, checks, out));
        writeNumber(checks.results().periodMillis(), out.putLong(checks.results().failed()));
        writeString(checks.results().cause(), out);
      }
      case Report.Probed probed -> {
        writeNumber(OUTCOMES.indexOf(probed.result().outcome()), head(PROBED, probed, out));
        writeString(probed.result().cause(), out);
        writeNumber(probed.failures(), out);
        writeNumber(probed.ageMillis(), out);
      }
      case Report.BrokerMessage message ->
          write(message.mayRegister(), head(BROKER_MESSAGE, message, out));
      case Report.Will will -> write(will.isRetained(), head(WILL, will, out));
      case Report.BrokerState state -> {
        write(state.isConnected(), out.put((byte) BROKER_STATE));
        out.putLong(state.generation());
      }
      case Report.Handover handover -> writeNumber(handover.epoch(), out.put((byte) HANDOVER));
    }
  }

  /** Writes a report's type and its first field, which names the client. */
  private static ByteBuffer head(int type, Report report, ByteBuffer out) {
    out.put((byte) type);
    if (report instanceof Report.Declaring declaring) {
      ClientSpecCodec.write(declaring.spec(), out);
    } else {
      write(report.from(), out);
    }
    return out;
  }

  private static Report report(ByteBuffer in) throws MalformedFrameException {
    return switch (readByte(in)) {
      case BEAT -> new Report.Beat(sender(in), readBytes(in));
      case DECLARED_BEAT ->
          new Report.DeclaredBeat(
              ClientSpecCodec.read(in), caller(in), readString(in), readBytes(in), millis(in));
      case RUN -> run(in);
      case OPEN -> open(in);
      case REGISTER -> new Report.Register(ClientSpecCodec.read(in), caller(in));
      case PAYLOAD -> new Report.Payload(sender(in), readBytes(in));
      case INTERVAL -> new Report.Interval(sender(in), Math.max(1, millis(in)));
      case QUIET -> new Report.Quiet(sender(in), millis(in));
      case SHED ->
          new Report.Shed(
              INPUTS.get((int) readNumber(in, INPUTS.size() - 1)),
              readNumber(in, Long.MAX_VALUE / 16),
              readNumber(in, Long.MAX_VALUE / 16),
              ids(in));
      case CLOSED -> new Closed(sender(in), CAUSES.get((int) readNumber(in, CAUSES.size() - 1)));
      case GOODBYE -> new Report.Goodbye(sender(in), readString(in));
      case RETIREMENT -> new Report.Goodbye(sender(in), readString(in), true);
      case FAILURE -> new Report.Failure(sender(in), readString(in));

      case AGENT_CHECK_FAILED ->
          new Report.ProbeFailed(ClientSpecCodec.read(in), caller(in), check(in));
      case CHECKS ->
          new Report.Checks(
              sender(in),
              new CheckResults(
                  readNumber(in, Long.MAX_VALUE),
                  readLong(in),
                  Math.max(1, (int) readNumber(in, BeatCodec.SILENCE_MILLIS_MAX)),
                  readString(in)));
      case PROBED ->
          new Report.Probed(
              ClientSpecCodec.read(in),
              new ProbeResult(
                  OUTCOMES.get((int) readNumber(in, OUTCOMES.size() - 1)), readString(in)),
              (int) readNumber(in, CheckResults.FAILURES_MAX),
              millis(in));
      case BROKER_MESSAGE -> new Report.BrokerMessage(ClientSpecCodec.read(in), readByte(in) != 0);
      case WILL -> new Report.Will(sender(in), readByte(in) != 0);
      case BROKER_STATE -> new Report.BrokerState(readByte(in) != 0, readLong(in));
      case HANDOVER -> new Report.Handover(readNumber(in, Long.MAX_VALUE));
      default -> throw unknown("report");
    };
  }

  private static Report run(ByteBuffer in) throws MalformedFrameException {
    ClientSpec spec = ClientSpecCodec.read(in);
    Caller caller = caller(in);
    Report.Run.Step step = STEPS.get((int) readNumber(in, STEPS.size() - 1));
    int exitCode = (int) readNumber(in, 255);
    return new Report.Run(spec, caller, step, exitCode, readBytes(in), readString(in));
  }

  private static FailedCheck check(ByteBuffer in) throws MalformedFrameException {
    FailedCheck.State state = STATES.get((int) readNumber(in, STATES.size() - 1));
    return new FailedCheck(state, millis(in), readString(in));
  }

  private static Report open(ByteBuffer in) throws MalformedFrameException {
    if (!(sender(in) instanceof Sender.Connected from)) {
      throw new MalformedFrameException("only a connection can be opened");
    }
    return new Report.Open(
        from,
        ClientSpecCodec.read(in),
        new ConnectionDetails.Remote(caller(in), readString(in), readByte(in) != 0),
        readNumber(in, Long.MAX_VALUE),
        readByte(in) != 0);
  }

  private static void write(Sender sender, ByteBuffer out) {
    if (sender instanceof Sender.Datagram datagram) {
      writeNumber(Integer.toUnsignedLong(datagram.session()), out.put((byte) DATAGRAM));
      writeNumber(datagram.sequence(), out.putLong(datagram.ticket()));
    } else if (sender instanceof Sender.Connected connected) {
      writeString(connected.id(), out.put((byte) CONNECTED));
      writeNumber(Integer.toUnsignedLong(connected.number()), out);
    } else {
      writeString(((Sender.Named) sender).id(), out.put((byte) NAMED));
    }
  }

  private static Sender sender(ByteBuffer in) throws MalformedFrameException {
    return switch (readByte(in)) {
      case NAMED -> new Sender.Named(readString(in));
      case CONNECTED -> new Sender.Connected(readString(in), unsigned(in));
      case DATAGRAM ->
          new Sender.Datagram(unsigned(in), readLong(in), (int) readNumber(in, 0xFFFF));
      default -> throw unknown("sender");
    };
  }

  private static void write(Reply reply, ByteBuffer out) {
    if (reply instanceof Reply.Applied applied) {
      writeNumber(Integer.toUnsignedLong(applied.session()), out.put((byte) APPLIED));
      writeNumber(applied.intervalMillis(), out);
    } else if (reply instanceof Reply.Refused refused) {
      writeNumber(REFUSALS.indexOf(refused.cause()), out.put((byte) REFUSED));
      writeString(refused.reason(), out);
      writeNumber(refused.retryAfterMillis(), out);
    } else {
      out.put((byte) (FIRST_STATUS + STATUSES.indexOf(reply)));
    }
  }

  private static Reply reply(ByteBuffer in) throws MalformedFrameException {
    int type = readByte(in);
    if (type == APPLIED) {
      return new Reply.Applied(unsigned(in), (int) readNumber(in, Integer.MAX_VALUE));
    } else if (type == REFUSED) {
      Reply.Refused.Cause cause = REFUSALS.get((int) readNumber(in, REFUSALS.size() - 1));
      return new Reply.Refused(cause, readString(in), (int) readNumber(in, Integer.MAX_VALUE));
    } else if (type < FIRST_STATUS || type >= FIRST_STATUS + STATUSES.size()) {
      throw unknown("reply");
    }
    return STATUSES.get(type - FIRST_STATUS);
  }

  private static void write(Caller caller, ByteBuffer out) {
    writeString(caller.address(), out);
  }

  private static Caller caller(ByteBuffer in) throws MalformedFrameException {
    return new Caller(readString(in));
  }

  private static void write(boolean value, ByteBuffer out) {
    out.put((byte) (value ? 1 : 0));
  }

  private static int unsigned(ByteBuffer in) throws MalformedFrameException {
    return (int) readNumber(in, 0xFFFF_FFFFL);
  }

  private static List<String> ids(ByteBuffer in) throws MalformedFrameException {
    List<String> ids = new ArrayList<>();
    for (long left = readNumber(in, Report.Shed.IDS_MAX); left > 0; left--) {
      ids.add(readString(in));
    }
    return ids;
  }

  private static int millis(ByteBuffer in) throws MalformedFrameException {
    return (int) readNumber(in, ClientIds.INTERVAL_MILLIS_MAX);
  }

  private static MalformedFrameException unknown(String what) {
    return new MalformedFrameException(MalformedFrameException.Kind.UNKNOWN, "unknown " + what);
  }
}
