package io.phial.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.common.PrintableText;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

class LineParserTest {
  /** Responds like a node and records the calls. */
  private static final class Recorder implements LineParserListener {
    final StringBuilder answers = new StringBuilder();
    final List<String> calls = new ArrayList<>();

    @Override
    public void onBeat() {
      calls.add("beat");
      answers.append("ACK");
    }

    @Override
    public void onLineEnd() {
      calls.add("end");
      answers.append('\n');
    }

    @Override
    public void onBeatLine(BeatLine line, boolean acked) {
      calls.add(line.encode());
      answers.append(acked ? "\n" : "ACK\n");
    }

    @Override
    public void onShortBeat() {
      calls.add("short");
      answers.append('.');
    }

    @Override
    public void onPong() {
      calls.add("pong");
    }

    @Override
    public void onPing() {
      calls.add("ping");
      answers.append("PONG\n");
    }

    @Override
    public void onGoodbye(String reason) {
      calls.add("bye");
    }

    @Override
    public void onGone(String how) {
      calls.add("gone " + how);
    }

    @Override
    public void onDown(BeatLine client, FailedCheck check) {
      calls.add("down " + client.id() + " " + check.encode());
    }

    @Override
    public void onRun(String id, String query) {
      calls.add("run " + id + " " + query);
    }

    @Override
    public void onChecks(CheckResults results) {
      calls.add(ChecksLine.encode(results));
    }

    @Override
    public void onError(String reason, boolean oversized) {
      calls.add(oversized ? "oversized" : "error");
      answers.append("ERR ").append(reason).append('\n');
    }
  }

  @Test
  void shouldReadResultsWithoutAReplyAndGoOn() {
    List<String> lines =
        List.of(
            "CHECKS count=120 failed=8000000000000005 period=1000ms reason=port 80 answers 503",
            "CHECKS count=0 failed=0 period=1ms");
    Recorder recorder = new Recorder();
    byte[] bytes = (String.join("\n", lines) + "\n").getBytes(StandardCharsets.US_ASCII);

    assertThat(new LineParser(8).accept(bytes, 0, bytes.length, recorder)).isTrue();
    assertThat(recorder.calls).isEqualTo(lines);
    assertThat(recorder.answers).isEmpty();
  }

  @Test
  void shouldRefuseImpossibleResults() {
    for (String arguments :
        List.of(
            "count=2 failed=4 period=1s",
            "count=-1 failed=0 period=1s",
            "count=99 failed=10000000000000000 period=1s",
            "count=1 failed=1 period=0s",
            "count=1 failed=1 period=25h",
            "count=1 failed=1")) {
      Recorder recorder = new Recorder();
      byte[] bytes = ("CHECKS " + arguments + "\n").getBytes(StandardCharsets.US_ASCII);
      new LineParser(8).accept(bytes, 0, bytes.length, recorder);
      assertThat(recorder.answers).as(arguments).startsWith("ERR expected CHECKS");
    }
  }

  @Test
  void shouldKeepTheEndOfALongPayload() {
    BeatLine line = BeatLine.parse("a payload=start" + "x".repeat(64)).line();

    assertThat(line.payload()).isEqualTo("x".repeat(64));
  }

  @Test
  void shouldEndWithTheWordOfWhoWatched() {
    Recorder recorder = new Recorder();
    LineParser parser = new LineParser(8);
    byte[] bytes =
        "HEARTBEAT a payload=ok\nGONE process 7 exited\nHEARTBEAT\n"
            .getBytes(StandardCharsets.US_ASCII);
    assertThat(parser.accept(bytes, 0, bytes.length, recorder)).isFalse();
    assertThat(recorder.calls).containsExactly("HEARTBEAT a payload=ok", "gone process 7 exited");
  }

  @Test
  void shouldEndWithTheFirstValidFailedCheck() {
    Recorder recorder = new Recorder();
    byte[] bytes =
        """
        DOWN interval=1s state=failed reason=no id
        DOWN a state=failed reason=no interval
        DOWN a interval=1s state=failed
        DOWN a interval=1s state=probed reason=only nodes probe
        DOWN a interval=1s state=starting wait=2d reason=too long
        DOWN a interval=1s state=starting wait=soon reason=no time
        DOWN a interval=7d grace=1s later=1 state=starting wait=2s reason=x state=failed reason=y
        HEARTBEAT
        """
            .getBytes(StandardCharsets.US_ASCII);
    assertThat(new LineParser(8).accept(bytes, 0, bytes.length, recorder)).isFalse();
    assertThat(recorder.calls)
        .hasSize(7)
        .containsOnly("error", "down a state=starting wait=2000ms reason=x state=failed reason=y");
  }

  @Test
  void shouldRefuseALongOrUnprintableGone() {
    Recorder recorder = new Recorder();
    LineParser parser = new LineParser(8);
    byte[] bytes =
        ("GONE " + "x".repeat(101) + "\nGONE \u0001\nGONER\nHEARTBEAT a payload=\n")
            .getBytes(StandardCharsets.US_ASCII);
    assertThat(parser.accept(bytes, 0, bytes.length, recorder)).isTrue();
    assertThat(recorder.calls).containsExactly("error", "error", "error", "error");
  }

  @Test
  void shouldAnswerTheSeedProgram() {
    assertThat(answers("HEARTBEAT", "HEARTBEAT", "HEARTBEAT")).isEqualTo("ACKACKACK");
    assertThat(answers("HEARTBEATHEARTBEAT")).isEqualTo("ACKACK");
    assertThat(answers("HEAR", "TBEATHEARTBE", "AT")).isEqualTo("ACKACK");
  }

  @Test
  void shouldAnswerLinesWithLines() {
    assertThat(answers("HEARTBEAT\n")).isEqualTo("ACK\n");
    assertThat(answers("HEARTBEAT\r\n")).isEqualTo("ACK\n");
    assertThat(answers("HEARTBEAT", "\r", "\nHEARTBEAT\n")).isEqualTo("ACK\nACK\n");
    assertThat(answers("PING\r\nPING\n\r\n\n")).isEqualTo("PONG\nPONG\n");
    assertThat(answers("HEARTBEAT\nHEARTBEAT")).isEqualTo("ACK\nACK");
    assertThat(answers("HEARTBEAT  \n")).isEqualTo("ACK\n");
  }

  @Test
  void shouldTakeOneByteBeatsOfThoseWhoHaveBeaten() {
    assertThat(answers("HEARTBEAT a\n", ".", "..", ".\n")).isEqualTo("ACK\n....");
    assertThat(answers("HEARTBEAT.", ".")).isEqualTo("ACK..");
    assertThat(answers("HEARTBEAT", ".HEARTBEAT\n.")).isEqualTo("ACK.ACK\n.");
    assertThat(answers(".\n")).startsWith("ERR expected");
    assertThat(answers("PING\n.\n")).startsWith("PONG\nERR expected");
    assertThat(answers("HEARTBEAT a\nx.\n")).startsWith("ACK\nERR expected");
  }

  @Test
  void shouldTakePongOfThoseWhoHaveBeaten() {
    Recorder recorder = new Recorder();
    feed(recorder, "PONG\nHEARTBEAT a interval=1s can=ping,dance,moved\nPONG\r\nPONGS\n");
    assertThat(recorder.calls)
        .containsExactly("error", "HEARTBEAT a interval=1000ms can=ping,moved", "pong", "error");
  }

  @Test
  void shouldTellWhereALineOfTheNodeMayStand() {
    LineParser parser = new LineParser(8);
    for (String message : List.of("HEARTBEAT a can=interval\n", ".", "HEARTBEAT\r\n", "x\n")) {
      byte[] bytes = message.getBytes(StandardCharsets.US_ASCII);
      for (int i = 0; i < bytes.length; i++) {
        parser.accept(bytes, i, 1, new Recorder());
        assertThat(parser.isBetweenMessages()).isEqualTo(i == bytes.length - 1);
      }
    }
  }

  @Test
  void shouldReadNamesAndArguments() {
    Recorder named = new Recorder();
    feed(named, "HEARTBEAT a.b interval=30s incarnation=7 color=red\n");
    feed(named, "HEARTBEAT interval=500ms\n");
    feed(named, "HEARTBEAT  x   interval=5m \r\n");
    feed(named, "HEARTBEAT quiet=20m\nHEARTBEAT quiet=25h\n");

    assertThat(named.calls)
        .containsExactly(
            "HEARTBEAT a.b interval=30000ms incarnation=7",
            "HEARTBEAT interval=500ms",
            "HEARTBEAT x interval=300000ms",
            "HEARTBEAT quiet=1200000ms",
            "error");
  }

  @Test
  void shouldFinishALineWhoseFirstWordCameAlone() {
    Recorder recorder = new Recorder();
    feed(recorder, "HEARTBEAT", " a interval=1h\n");

    assertThat(recorder.answers.toString()).isEqualTo("ACK\n");
    assertThat(recorder.calls).containsExactly("beat", "HEARTBEAT a interval=3600000ms");
  }

  @Test
  void shouldRefuseNonsense() {
    for (String line :
        List.of(
            "HELLO",
            "heartbeat",
            " HEARTBEAT",
            "HEARTBEAT tcp:1.2.3.4:5",
            "HEARTBEAT a b",
            "HEARTBEAT a interval=30",
            "HEARTBEAT a interval=-1s",
            "HEARTBEAT a interval=0s",
            "HEARTBEAT a interval=32d",
            "HEARTBEAT a interval=1m30",
            "HEARTBEAT a interval=1.s",
            "HEARTBEAT a interval=.5s",
            "HEARTBEAT a interval=10.5ms",
            "HEARTBEAT a nat=",
            "HEARTBEAT a interval=999999999999s",
            "HEARTBEAT a incarnation=-1",
            "HEARTBEAT a incarnation=9999999999999999999",
            "HEARTBEAT a =1",
            "HEARTBEAT \u00e4",
            "HEARTBEAT =",
            "HEARTBEAT = interval=1s",
            "HEARTBEAT = a%",
            "HEARTBEAT = a%0Ab",
            "HEARTBEAT = a%E4",
            "HEARTBEAT = tcp%3A1",
            "HEARTBEAT = a b",
            "RUN a b exit=0",
            "RUN = a% exit=0",
            "HEARTBEAT a\tb",
            "HEARTBEAT" + " k=v".repeat(17),
            "PING PONG")) {
      Recorder recorder = new Recorder();
      feed(recorder, line + "\n");
      assertThat(recorder.calls).as(line).containsExactly("error");
    }
  }

  @Test
  void shouldTakeABeatThatAnythingFollows() {
    assertThat(answers("HEARTBEATXYZ\n"))
        .isEqualTo("ACKERR expected HEARTBEAT, PING, BYE or GONE\n");
  }

  @Test
  void shouldBoundLinesAndErrors() {
    Recorder recorder = new Recorder();
    LineParser parser = new LineParser(3);
    byte[] noise = "x".repeat(100).getBytes(StandardCharsets.US_ASCII);
    boolean goesOn = true;
    int chunks = 0;
    while (goesOn) {
      goesOn = parser.accept(noise, 0, noise.length, recorder);
      chunks++;
    }

    assertThat(recorder.calls).containsExactly("oversized", "oversized", "oversized");
    assertThat(chunks).isEqualTo(31);
    assertThat(parser.accept(noise, 0, noise.length, recorder)).isFalse();
  }

  @Test
  void shouldKeepTheEndOfAPayloadThatOverfillsTheLine() {
    for (int length = 400; length <= 65_536; length += length < 1_400 ? 1 : 4_999) {
      Recorder recorder = new Recorder();
      String line = "HEARTBEAT a payload=" + "x".repeat(length) + "end";
      feed(recorder, line + "\r\n", line + " can=ping\n");
      String kept = "HEARTBEAT a payload=" + "x".repeat(61) + "end";
      assertThat(recorder.calls).containsExactly(kept, kept + " can=ping");
    }
    assertThat(answers("HEARTBEAT a payload=" + "x".repeat(68_000) + "\n"))
        .startsWith("ERR a line");
  }

  @Test
  void shouldRecoverAfterAnOversizedLine() {
    assertThat(answers("x".repeat(1_100) + "\nHEARTBEAT\n"))
        .isEqualTo("ERR a line must be at most 1024 bytes\nACK\n");
  }

  @Test
  void shouldReadNothingAfterAGoodbye() {
    Recorder recorder = new Recorder();
    assertThat(feed(recorder, "HEARTBEAT a\nBYE\nHEARTBEAT\n")).isFalse();
    assertThat(recorder.calls).containsExactly("HEARTBEAT a", "bye");
  }

  @Property(tries = 500, seed = "37")
  void shouldAnswerAlikeHoweverAValidStreamIsCut(
      @ForAll("messages") List<String> messages, @ForAll long seed) {
    byte[] stream = String.join("", messages).getBytes(StandardCharsets.ISO_8859_1);
    Recorder whole = new Recorder();
    new LineParser(1_000).accept(stream, 0, stream.length, whole);
    Recorder cut = new Recorder();
    feedRandomly(1_000, cut, stream, seed);

    assertThat(cut.answers.toString()).isEqualTo(whole.answers.toString());
    List<String> calls = new ArrayList<>(cut.calls);
    // One difference is allowed: an extra bare beat for a keyword that turns out to start a longer
    // line.
    for (int i = calls.size() - 2; i >= 0; i--) {
      if (calls.get(i).equals("beat") && calls.get(i + 1).startsWith("HEARTBEAT ")) {
        calls.remove(i);
      }
    }
    List<String> expected = new ArrayList<>(whole.calls);
    for (int i = expected.size() - 2; i >= 0; i--) {
      if (expected.get(i).equals("beat") && expected.get(i + 1).startsWith("HEARTBEAT ")) {
        expected.remove(i);
      }
    }
    assertThat(calls).isEqualTo(expected);
  }

  @Test
  void shouldTakeAnIdOfOneWordLiterally() {
    assertThat(BeatLine.parse("a%20b").line().id()).isEqualTo("a%20b");
    assertThat(BeatLine.parse("id=a").line().id()).isEmpty();
    assertThat(calls("RUN =a%20b exit=0\n", 1)).containsExactly("run =a%20b exit=0");
    assertThat(calls("RUN = exit=0\n", 1)).containsExactly("run = exit=0");
  }

  @Property(tries = 500, seed = "43")
  void shouldCarryAnyIdAndReason(
      @ForAll("texts") String name, @ForAll("texts") String text, @ForAll long seed) {
    String id = PrintableText.startInBytes(PrintableText.masked(name, '='), ClientIds.LENGTH_MAX);
    String reason = LineParser.reason("x" + text);
    var line =
        new BeatLine(
            id, 1_000, 7, BeatLine.toPayload(text), true, true, true, ClientTraits.NONE, 0);
    var check = new FailedCheck(FailedCheck.State.FAILED, 0, reason);
    String results = ChecksLine.encode(new CheckResults(1, 1, 1_000, reason));

    assertThat(BeatLine.parse(line.encode().substring(10)).line()).isEqualTo(line);
    assertThat(calls(line.encode() + "\n" + results + "\nGONE " + reason + "\n", seed))
        .endsWith(line.encode(), results, "gone " + reason);
    assertThat(calls("DOWN " + LineIds.encode(id) + " interval=1s " + check.encode() + "\n", seed))
        .containsExactly("down " + id + " " + check.encode());
    assertThat(calls("RUN " + LineIds.encodeForRun(id) + " exit=0\n", seed))
        .containsExactly("run " + id + " exit=0");
    var hello = new RegistrationMessage.Hello(1, 0, 1, 1_000, id);
    assertThat(RegistrationMessage.decode(hello.encode(), hello.encode().length)).isEqualTo(hello);
    assertThat(BeatCodec.reason(BeatCodec.failure(SessionKey.read(new byte[16], 0), 1, 1, reason)))
        .isEqualTo(PrintableText.startInBytes(reason, 100).strip());
  }

  @Test
  void shouldCutALongPayloadBetweenCharacters() {
    for (int length = 900; length < 1_100; length++) {
      String payload = "x".repeat(length) + "😀".repeat(20) + "é";
      assertThat(calls("HEARTBEAT a payload=" + payload + " can=ping\n", length))
          .endsWith("HEARTBEAT a payload=" + "😀".repeat(15) + "é can=ping");
    }
  }

  @Provide
  Arbitrary<String> texts() {
    return Arbitraries.oneOf(
            Arbitraries.of(" ", "=", "%", "%20", "+", "&", " state=failed reason=", "é", "😀"),
            Arbitraries.integers().between(0, Character.MAX_CODE_POINT).map(Character::toString))
        .list()
        .ofMinSize(1)
        .ofMaxSize(130)
        .map(parts -> String.join("", parts));
  }

  private static List<String> calls(String lines, long seed) {
    Recorder recorder = new Recorder();
    feedRandomly(8, recorder, lines.getBytes(StandardCharsets.UTF_8), seed);
    return recorder.calls;
  }

  @Provide
  Arbitrary<List<String>> messages() {
    return message().list().ofMaxSize(30);
  }

  private static Arbitrary<String> message() {
    return Arbitraries.of(
        "HEARTBEAT",
        "HEARTBEAT\n",
        "HEARTBEAT\r\n",
        "HEARTBEAT a\n",
        "HEARTBEAT b interval=1s x=y\r\n",
        "HEARTBEAT \n",
        "HEARTBEAT c can=ping,moved,interval\n",
        ".",
        "PONG\n",
        "PING\n",
        "\n",
        "\r\n");
  }

  @Property(tries = 500, seed = "41")
  void shouldNeverThrowAndStayBounded(@ForAll("noise") List<String> pieces, @ForAll long seed) {
    byte[] stream = String.join("", pieces).getBytes(StandardCharsets.ISO_8859_1);
    Recorder recorder = new Recorder();
    feedRandomly(5, recorder, stream, seed);

    long errors =
        recorder.calls.stream().filter(c -> c.equals("error") || c.equals("oversized")).count();
    assertThat(errors).isLessThanOrEqualTo(5);
    assertThat(recorder.answers.length()).isLessThanOrEqualTo(stream.length + 5 * 100);
  }

  @Provide
  Arbitrary<List<String>> noise() {
    return Arbitraries.oneOf(
            message(),
            Arbitraries.strings().withCharRange('\0', '\u00ff').ofMaxLength(40),
            Arbitraries.of("BYE\n", "x".repeat(1_100), "HEARTBEAT =\n", "HEART", "\r"),
            Arbitraries.of("HEARTBEAT = ", "RUN = ", "DOWN = ", "GONE ", "%", "%F0", "%20", " "))
        .list()
        .ofMaxSize(60);
  }

  private static void feedRandomly(
      int errorsMax, LineParserListener sink, byte[] stream, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    LineParser parser = new LineParser(errorsMax);
    int from = 0;
    boolean goesOn = true;
    while (from < stream.length && goesOn) {
      int length = Math.min(stream.length - from, 1 + random.nextInt(random.nextInt(1, 40)));
      goesOn = parser.accept(stream, from, length, sink);
      parser = parser.isAtRest() ? LineParser.resumed(errorsMax) : parser;
      from += length;
    }
  }

  private static String answers(String... chunks) {
    Recorder recorder = new Recorder();
    feed(recorder, chunks);
    return recorder.answers.toString();
  }

  private static boolean feed(Recorder recorder, String... chunks) {
    LineParser parser = new LineParser(8);
    boolean goesOn = true;
    for (String chunk : chunks) {
      byte[] bytes = chunk.getBytes(StandardCharsets.ISO_8859_1);
      goesOn = parser.accept(bytes, 0, bytes.length, recorder);
    }
    return goesOn;
  }
}
