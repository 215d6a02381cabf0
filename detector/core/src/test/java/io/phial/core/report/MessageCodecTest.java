package io.phial.core.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Transport;
import io.phial.common.MalformedFrameException;
import io.phial.common.OptionalFields;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Reply.Status;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Schedule;
import io.phial.protocol.CheckResults;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.ProbeResult;
import io.phial.testkit.Fuzz;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class MessageCodecTest {
  private static final Sender NAMED = new Sender.Named("Küche");
  private static final Sender.Connected CONNECTED = new Sender.Connected("a", -2);
  private static final Sender DATAGRAM = new Sender.Datagram(-3, -4, 65_535);
  private static final Caller CALLER = new Caller("h:1");
  private static final ClientSpec SPEC =
      new ClientSpec("a", 0, 7, Transport.TCP, 1_000_000_000L, false, "iot", "z");

  private static final List<Report> REPORTS =
      List.of(
          new Report.Open(
              CONNECTED, SPEC, new ConnectionDetails.Remote(CALLER, "tcp", true), 9, true),
          new Report.Register(SPEC, CALLER),
          new Report.Beat(DATAGRAM, new byte[] {1}),
          new Report.DeclaredBeat(SPEC, CALLER, "http", new byte[] {2}, 86_400_000),
          new Report.Payload(CONNECTED, new byte[] {3}),
          new Report.Interval(CONNECTED, 4),
          new Report.Quiet(DATAGRAM, 5),
          new Report.Shed(Report.Input.REGISTRATIONS, 6, 7, List.of("a", "b")),
          new Report.Closed(CONNECTED, Report.Closed.Cause.RELEASED),
          new Report.Goodbye(NAMED, "bye"),
          new Report.Failure(NAMED, "oom"),
          new Report.ProbeFailed(SPEC, CALLER, new FailedCheck(FailedCheck.State.SILENT, 0, "503")),
          new Report.Probed(SPEC, new ProbeResult(ProbeResult.Outcome.BAD_ANSWER, "503"), 4, 20),
          new Report.Checks(new Sender.Named("a"), new CheckResults(70, -3, 1_000, "503")),
          new Report.BrokerMessage(SPEC, true),
          new Report.Will(NAMED, true),
          new Report.BrokerState(true, -6),
          new Report.Handover(300),
          new Report.Run(
              SPEC.withSchedule(
                  new Schedule("0 3 * * 1-5", "Europe/Berlin", 0, 0, 60_000_000_000L)),
              CALLER,
              Report.Run.Step.FAILURE,
              3,
              new byte[] {4},
              "oom"));

  private static List<Message> messages() {
    List<Message> all = new ArrayList<>();
    REPORTS.forEach(report -> all.add(new Delivery("n1", 1, report, -2, 3)));
    Stream.of(Status.values()).forEach(status -> all.add(new Message.Answer(1, status)));
    all.add(
        new Delivery(
            "n1",
            1,
            new Report.Goodbye(new Sender.Named("a"), "an operator retired it", true),
            -2,
            3));
    all.add(new Message.Answer(1, new Reply.Refused(Reply.Refused.Cause.KIND, "job", 0)));
    all.add(new Message.Answer(Long.MAX_VALUE, new Reply.Refused("busy", 500)));
    all.add(new Message.Notice(DATAGRAM, new Reply.Applied(-1, 4_000)));
    return all;
  }

  private static byte[] encode(Message message) {
    ByteBuffer out = ByteBuffer.allocate(1_000);
    MessageCodec.write(message, out);
    return Arrays.copyOf(out.array(), out.position());
  }

  private static Message read(ByteBuffer in) throws MalformedFrameException {
    return MessageCodec.read(in, "n1", 0, 0);
  }

  @Test
  void shouldHaveAnExampleOfEveryReport() {
    assertThat(REPORTS)
        .<Class<?>>map(Report::getClass)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Report.class.getDeclaredClasses()).filter(Class::isRecord).toList());
  }

  /** Never change a line of a released version. */
  @Test
  void shouldReadAndWriteTheExampleBytes() throws Exception {
    List<String> examples;
    try (InputStream in = MessageCodecTest.class.getResourceAsStream("messages-1.hex")) {
      examples = new String(in.readAllBytes(), StandardCharsets.US_ASCII).lines().toList();
    }
    assertThat(messages())
        .map(message -> HexFormat.of().formatHex(encode(message)))
        .isEqualTo(examples);
    ByteBuffer all = ByteBuffer.wrap(HexFormat.of().parseHex(String.join("", examples)));
    for (Message message : messages()) {
      assertThat(read(all)).usingRecursiveComparison().withStrictTypeChecking().isEqualTo(message);
    }
    assertThat(all.hasRemaining()).isFalse();
  }

  @Test
  void shouldCarryTheFailedCheckOfAnAgent() throws Exception {
    for (FailedCheck.State state : FailedCheck.State.values()) {
      Report report = new Report.ProbeFailed(SPEC, CALLER, new FailedCheck(state, 9, "404"));
      Message message = new Delivery("n1", 1, report, -2, 3);
      assertThat(read(ByteBuffer.wrap(encode(message)))).isEqualTo(message);
    }
  }

  @Test
  void shouldMoveTimesToTheReadersClock() throws Exception {
    var read =
        (Delivery)
            MessageCodec.read(ByteBuffer.wrap(encode(messages().get(0))), "n2", Long.MIN_VALUE, 10);
    assertThat(read.readNanos()).isEqualTo(Long.MAX_VALUE - 1);
    assertThat(read.waitedNanos()).isEqualTo(13);
    assertThat(read.origin()).isEqualTo("n2");
  }

  @Test
  void shouldSkipAnUnknownOptionalField() throws Exception {
    for (Message message : messages()) {
      ByteBuffer bytes = ByteBuffer.allocate(1_000).put(encode(message));
      OptionalFields.write(200, new byte[] {1, 2}, bytes);
      bytes.putChar(0, (char) (bytes.position() - 2)).flip();
      assertThat(read(bytes)).usingRecursiveComparison().isEqualTo(message);
    }
  }

  @Test
  void shouldGoOnAfterAnUnknownMessage() throws Exception {
    Message next = new Message.Answer(1, Reply.APPLIED);
    ByteBuffer bytes =
        ByteBuffer.allocate(100).put(new byte[] {0, 2, 99, 1}).put(encode(next)).flip();
    assertThatThrownBy(() -> read(bytes)).isInstanceOf(MalformedFrameException.class);
    assertThat(read(bytes)).isEqualTo(next);
  }

  @Property(tries = 20_000)
  void shouldReadMessagesOrRefuseThem(@ForAll long seed) {
    Fuzz.check(
        new Fuzz(seed).bytes(messages().stream().map(MessageCodecTest::encode).toList()),
        bytes -> {
          ByteBuffer in = ByteBuffer.wrap(bytes);
          while (in.hasRemaining()) {
            read(in);
          }
        },
        MalformedFrameException.class);
  }
}
