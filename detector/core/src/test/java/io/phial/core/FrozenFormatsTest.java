package io.phial.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.Verdict;
import io.phial.core.placement.Slots;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.record.SavedChecks;
import io.phial.core.record.ServiceTiming;
import io.phial.core.report.Caller;
import io.phial.core.report.Message;
import io.phial.core.report.MessageCodec;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.NodeInfoCodec;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.IntervalLine;
import io.phial.protocol.PodIds;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import io.phial.protocol.SessionRequest;
import io.phial.protocol.SessionTickets;
import io.phial.protocol.SignedRegistration;
import io.phial.testkit.Frozen;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The formats that GoldenFramesTest, MessageCodecTest and ViewCodecTest leave out. */
class FrozenFormatsTest {
  private static final Frozen FROZEN = Frozen.read("formats-0.2.0.txt");
  private static final Frozen ADDED = Frozen.read("formats-0.3.0.txt");
  private static final int SESSION = 0x12345678;
  private static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);
  private static final SessionKey KEY = SECRET.keyOf(SESSION);
  private static final Hello HELLO =
      new Hello(
          1,
          2,
          3,
          1_000,
          "a",
          new ClientTraits("iot", ClientTraits.Mode.BACKGROUND, 240, "z", "m", "", 60_000));
  private static final ClientSpec SPEC =
      new ClientSpec("a", SESSION, 7, Transport.UDP, 1_000_000_000L, false, "iot", "z");

  @Test
  void shouldKeepEveryRegistrationMessage() {
    List<RegistrationMessage> all =
        List.of(
            HELLO,
            new RegistrationMessage.Challenge(1, 2),
            new Welcome(1, SESSION, KEY, 1_000, 400).withQuietMillisMax(9_000),
            new RegistrationMessage.Refused(1, 500, "busy"));
    assertThat(all).hasSameSizeAs(RegistrationMessage.class.getPermittedSubclasses());
    for (RegistrationMessage message : all) {
      byte[] bytes = FROZEN.bytes(message.getClass().getSimpleName(), message.encode());
      assertThat(RegistrationMessage.decode(bytes, bytes.length)).isEqualTo(message);
    }
  }

  @Test
  void shouldKeepDatagramsAndDerivedKeys() {
    byte[] beat = FROZEN.bytes("beat", BeatCodec.beat(KEY, SESSION, 7));
    FROZEN.bytes("beat-quiet", BeatCodec.quietBeat(KEY, SESSION, 7));
    FROZEN.bytes("beat-payload", BeatCodec.beat(KEY, SESSION, 7, new byte[] {'x'}));
    FROZEN.bytes("silence", BeatCodec.announcement(KEY, SESSION, 7, 60_000));
    FROZEN.bytes("goodbye", BeatCodec.goodbye(KEY, SESSION, 7));
    FROZEN.bytes("failure", BeatCodec.failure(KEY, SESSION, 7, "oom"));
    FROZEN.bytes("ack", BeatCodec.ack(KEY, SESSION, 7, 0, 5_000));
    FROZEN.bytes("ack-register", BeatCodec.ack(KEY, SESSION, 7, BeatCodec.REGISTER_AGAIN, 0));
    FROZEN.bytes("ack-elsewhere", BeatCodec.ack(KEY, SESSION, 7, BeatCodec.GO_ELSEWHERE, 0));
    FROZEN.bytes("ack-renew", BeatCodec.ack(KEY, SESSION, 7, BeatCodec.RENEW_KEY, 0));
    FROZEN.bytes("ack-not-owner", BeatCodec.ack(KEY, SESSION, 7, BeatCodec.NOT_OWNER, 0));

    SessionKey own = SECRET.keyOfId("a");
    Welcome welcome = new Welcome(1, SESSION, own, 1_000, 400, SECRET.ticket("a", SESSION));
    FROZEN.bytes("ticket-request", SessionTickets.request(beat));
    FROZEN.bytes("ticket-beat", SessionTickets.attach(welcome.ticket(), beat));
    FROZEN.bytes("signed-hello", SignedRegistration.encode(HELLO, own));
    FROZEN.bytes("signed-welcome", SignedRegistration.encode(welcome, own));
    FROZEN.check("session-request", SessionRequest.target(HELLO));
    FROZEN.check("session-answer", SessionRequest.json(welcome));
    FROZEN.check("interval-line", IntervalLine.encode(2_000).strip());
  }

  @Test
  void shouldKeepARecordWithEveryField() throws Exception {
    ClientSpec job =
        SPEC.withMachine("m")
            .withSchedule(new Schedule("0 3 * * *", "Europe/Berlin", 0, 0, 60_000_000_000L));
    for (Verdict verdict : Verdict.values()) {
      keep(
          verdict,
          new ClientRecord(
              job,
              "n1",
              verdict,
              1,
              new byte[] {2},
              3,
              4,
              null,
              5,
              6,
              false,
              true,
              7,
              8,
              0,
              new byte[] {9},
              null,
              0));
    }
    for (Evidence evidence : Evidence.values()) {
      var last = new LastVerdict(2, Verdict.DEAD, evidence, "x", 1);
      keep(
          evidence,
          new ClientRecord(
              SPEC,
              "n1",
              Verdict.DEAD,
              1,
              new byte[0],
              0,
              0,
              last,
              0,
              0,
              false,
              false,
              0,
              -1,
              0,
              new byte[0],
              null,
              0));
    }
  }

  private static void keep(Enum<?> name, ClientRecord record) throws Exception {
    byte[] bytes = FROZEN.bytes("record-" + name, ClientRecordCodec.encode(record));
    assertThat(ClientRecordCodec.decode(bytes)).usingRecursiveComparison().isEqualTo(record);
  }

  @Test
  void shouldKeepTheTimingsOfASlot() {
    var timings =
        List.of(
            new ServiceTiming(1, 2, SESSION, 3, 4, 5, 6, 7, 8, true, false, new byte[] {9}),
            new ServiceTiming(-1, 2, SESSION, 65_535, 300, 0, 0, 0, 0, false, true, new byte[0]));
    byte[] bytes = ADDED.bytes("service-timings", ServiceTiming.encode(timings, 10));
    assertThat(ServiceTiming.decode(bytes, 10L)).usingRecursiveComparison().isEqualTo(timings);
  }

  @Test
  void shouldKeepTheChecksInARecord() throws Exception {
    var checks =
        new SavedChecks(new CheckResults(9, 5, 1_000, "404"), 2, 3, 7, true, List.of(4L, 300L));
    byte[] none = {};
    var record =
        new ClientRecord(
            SPEC,
            "n1",
            Verdict.ALIVE,
            1,
            none,
            0,
            0,
            null,
            0,
            0,
            false,
            false,
            0,
            -1,
            0,
            none,
            checks,
            6);
    byte[] bytes = ADDED.bytes("record-with-checks", ClientRecordCodec.encode(record));
    assertThat(ClientRecordCodec.decode(bytes)).usingRecursiveComparison().isEqualTo(record);
  }

  @Test
  void shouldKeepTheRarerPartsOfMessages() throws Exception {
    Endpoint at = new Endpoint("10.0.0.1", 7946);
    NodeInfo node = new NodeInfo("n1", "", at, null, null, null, 8443, 1, new FormatLevels(1, 2));
    var check = new FailedCheck(FailedCheck.State.STARTING, 9, "404");
    var report = new Report.ProbeFailed(SPEC, new Caller("h:1"), check);
    Message message = new Message.Delivery("n1", 1, report, 2, 3);
    ByteBuffer buffer = ByteBuffer.allocate(1_000);
    NodeInfoCodec.write(node, buffer);
    MessageCodec.write(message, buffer);
    FROZEN.bytes("https-node-and-failed-check", Arrays.copyOf(buffer.array(), buffer.position()));
    assertThat(NodeInfoCodec.read(buffer.flip())).isEqualTo(node);
    assertThat(MessageCodec.read(buffer, "n1", 0, 0)).isEqualTo(message);
  }

  @Test
  void shouldKeepWhatAMemberAnnounces() throws Exception {
    Endpoint at = new Endpoint("10.0.0.1", 7946);
    NodeInfo node =
        new NodeInfo("n1", "", at, null, null, null, 0, 1, new FormatLevels(2, 2))
            .with(new Announcement(3, false, Map.of("role", "api")));
    ByteBuffer buffer = ByteBuffer.allocate(1_000);
    NodeInfoCodec.write(node, buffer);
    FROZEN.bytes("announcing-node", Arrays.copyOf(buffer.array(), buffer.position()));
    assertThat(NodeInfoCodec.read(buffer.flip())).isEqualTo(node);
  }

  /**
   * A record holds the words of this history as they are in memory, so their layout is a format.
   */
  @Test
  void shouldKeepTheHistoryBehindPhi() {
    long[] state = new long[PhiModel.WORDS];
    byte[] bytes = HexFormat.of().parseHex(FROZEN.examples().get("phi-history"));
    assertThat(PhiModel.restore(state, 0, bytes, 0)).isTrue();
    FROZEN.check("phi-interval", PhiModel.intervalNanos(state, 0));
    FROZEN.check("phi-loss-per-mille", Math.round(1_000 * PhiModel.lossRate(state, 0)));
    FROZEN.bytes("phi-history", PhiModel.exported(state, 0));
  }

  /** These travel as their positions. A new constant goes last, and needs a format level. */
  @Test
  void shouldKeepTheOrderOfConstants() {
    FROZEN.check("statuses", List.of(Reply.Status.values()));
    FROZEN.check("causes", List.of(Report.Closed.Cause.values()));
    FROZEN.check("refusals", List.of(Reply.Refused.Cause.values()));
    FROZEN.check("steps", List.of(Report.Run.Step.values()));
    FROZEN.check("check-states", List.of(FailedCheck.State.values()));
  }

  @Test
  void shouldKeepWhatIdsAreMappedTo() {
    FROZEN.check("slot", Slots.slotOf("shop/Küche") + " of " + Slots.COUNT);

    FROZEN.check("shortened-pod", PodIds.shortened("web-".repeat(20), 32));
  }
}
