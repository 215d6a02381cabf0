package io.phial.client;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.ChecksLine;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plays the results of checks on each protocol, against a node that answers at once. */
class ResultsOfChecksTest {
  private static final SessionKey KEY = new SessionKey(1, 2);
  private static final int SESSION = 77;
  private static final String FAILURE = "failure failed its last 4 checks: 503";

  enum Protocol {
    UDP,
    TCP,
    HTTP
  }

  /** Has "beat", "results BITS", "failure REASON" and "repeat" for what the node has got. */
  private final List<String> got = new ArrayList<>();

  private final List<Integer> counters = new ArrayList<>();
  private final Queue<Runnable> answers = new ArrayDeque<>();
  private final Recorder recorder = new Recorder();
  private long now = Long.MAX_VALUE - 3 * SECOND;
  private HealthCheckState health = HealthCheckState.starting(Duration.ofSeconds(1), 4);
  private ClientProtocol clientProtocol;
  private boolean isLosing;

  private void start(Protocol protocol) {
    List<Endpoint> nodes = List.of(new Endpoint("127.0.0.1", 1), new Endpoint("127.0.0.1", 2));
    Transport transport = protocol == Protocol.UDP ? Transport.UDP : Transport.TCP;
    ProtocolOptions options = TestOptions.of("a", nodes, transport, SECOND, 5);
    var random = new SplittableRandom(1);
    clientProtocol =
        switch (protocol) {
          case UDP -> new UdpProtocol(options, recorder, random, this::onDatagram);
          case TCP -> new TcpProtocol(options, recorder, random, new Connection());
          case HTTP -> new HttpProtocol(options, recorder, random, this::onRequest);
        };
    clientProtocol.onHealth(health, now);
    clientProtocol.start(now);
    checks("xxxxx...");
    assertThat(drain()).as("a slow start is no failure").containsOnly("beat");
    recorder.drain();
  }

  private void onDatagram(int node, byte[] data) {
    if (isLosing) {
      return;
    }
    byte[] answer = BeatCodec.ack(KEY, SESSION, BeatCodec.counter(data), 0, 0);
    switch (BeatCodec.kindOf(data, data.length)) {
      case CHECKS -> {
        got.add("results " + Long.toHexString(BeatCodec.results(data).failed()));
        return;
      }
      case REGISTRATION -> {
        long nonce = RegistrationMessage.decode(data, data.length).nonce();
        answer = new RegistrationMessage.Welcome(nonce, SESSION, KEY, 1_000).encode();
      }
      case FAILURE ->
          got.add(got.contains(FAILURE) ? "repeat" : "failure " + BeatCodec.reason(data));
      default -> {
        got.add("beat");
        counters.add(BeatCodec.counter(data));
      }
    }
    byte[] sent = answer;
    answers.add(() -> ((UdpProtocol) clientProtocol).onDatagram(node, sent, sent.length, now));
  }

  private final class Connection implements TcpActions {
    @Override
    public void connect(int node) {
      answers.add(() -> ((TcpProtocol) clientProtocol).onConnected(now));
    }

    @Override
    public void write(byte[] bytes) {
      String line = new String(bytes, US_ASCII).strip();
      if (line.startsWith("CHECKS")) {
        got.add("results " + Long.toHexString(ChecksLine.decode(line).failed()));
        return;
      }
      boolean isBeat = line.startsWith("HEARTBEAT");
      got.add(
          isBeat ? "beat" : line.startsWith("DOWN") ? "repeat" : line.replace("GONE", "failure"));
      byte[] answer = TcpLineEncoder.of(isBeat ? "ACK" : "OK");
      answers.add(() -> ((TcpProtocol) clientProtocol).onBytes(answer, answer.length, now));
    }

    @Override
    public void learn(Endpoint node) {}

    @Override
    public String network() {
      return "";
    }

    @Override
    public void disconnect() {}
  }

  private void onRequest(HttpProtocol.Request request) {
    String target = request.target();
    if (target.startsWith("/v1/checks/a?")) {
      got.add(target.replaceFirst(".*failed=(\\w+).*", "results $1"));
    } else if (target.contains("check=failed")) {
      got.add("repeat");
    } else if (request.method().equals("DELETE")) {
      got.add(URLDecoder.decode(target.replaceFirst(".*failure=", "failure "), UTF_8));
    } else {
      got.add("beat");
    }
    answers.add(
        () -> ((HttpProtocol) clientProtocol).onAnswer(new HttpProtocol.Answer(200, "", 0), now));
  }

  /** Plays one check a second. A dot passes, and an x fails. */
  private void checks(String results) {
    for (int i = 0; i < results.length(); i++) {
      check(results.charAt(i) == '.');
      pass(SECOND);
    }
  }

  private void check(boolean passes) {
    health = health.after(passes ? "" : "503");
    clientProtocol.onHealth(health, now);
  }

  /** Wakes the client only when it asks for that. */
  private void pass(long nanos) {
    for (long end = now + nanos; now - end < 0; now += 10 * MILLI) {
      if (now - clientProtocol.wakeAtNanos() >= 0) {
        clientProtocol.onWake(now);
      }
      while (!answers.isEmpty()) {
        answers.remove().run();
      }
    }
  }

  private List<String> drain() {
    List<String> all = List.copyOf(got);
    got.clear();
    return all;
  }

  @ParameterizedTest
  @EnumSource
  void shouldKeepBeatingAndRepeatTheResultsUntilTheyAreClean(Protocol protocol) {
    start(protocol);

    checks("xxx.");
    assertThat(Collections.frequency(got, "beat")).isEqualTo(4);
    assertThat(drain())
        .containsSubsequence("results 1", "results 3", "results 7", "results e")
        .doesNotContain(FAILURE);
    checks(".".repeat(62));
    assertThat(drain()).filteredOn(line -> line.startsWith("results")).hasSize(62);
    checks(".".repeat(10));
    assertThat(drain()).filteredOn(line -> !line.equals("beat")).containsExactly("results 0");

    assertThat(recorder.drain()).allMatch(call -> call.startsWith("acknowledged 1 "));
    assertThat(clientProtocol.status().acknowledged()).isEqualTo(clientProtocol.status().beats());
    assertThat(counters).isEqualTo(IntStream.rangeClosed(1, counters.size()).boxed().toList());
  }

  /** The node would end the outage at the pass, and begin another at the repeated failure. */
  @Test
  void shouldTellOfNoPassBeforeTheFailureIsConfirmed() {
    start(Protocol.UDP);
    checks("xxx");
    isLosing = true;
    checks("x.");
    drain();
    isLosing = false;
    checks("..");

    assertThat(got).startsWith("results f", FAILURE).containsSubsequence("beat", "results 78");
  }

  @Test
  void shouldDateAFailureFromWhenItsCheckBeganToWait() {
    start(Protocol.TCP);
    checks(".".repeat(10));
    drain();
    for (int waited = 10; waited < 14; waited++) {
      assertThat(health.isFailed()).isFalse();
      health = health.after("503").failingFor(waited);
      clientProtocol.onHealth(health, now);
      pass(SECOND);
    }

    assertThat(got).endsWith("results 1fff", "failure failed its last 13 checks: 503");
  }

  @ParameterizedTest
  @EnumSource
  void shouldReportTheFourthFailureAfterItsResultsAndRecover(Protocol protocol) {
    start(protocol);
    checks("xxx");
    drain();

    checks("x");
    assertThat(got).containsExactly("results f", FAILURE);
    pass(25 * SECOND);
    assertThat(drain()).as("without further checks").endsWith(FAILURE, "repeat", "repeat");

    checks(".");
    assertThat(drain()).startsWith("beat", "results 1e");
  }

  @ParameterizedTest
  @EnumSource
  void shouldReportAFailureThatIsOverBeforeItIsConfirmed(Protocol protocol) {
    start(protocol);
    checks("xxx");
    drain();

    check(false);
    checks("..");
    assertThat(drain()).containsSubsequence(FAILURE, "beat", "results 3c");
  }

  @Test
  void shouldNotTurnARepeatIntoAnotherFailureWhenTheCheckPassesMeanwhile() {
    start(Protocol.TCP);
    checks("xxxx");
    drain();

    now += 9 * SECOND;
    clientProtocol.onWake(now);
    checks(".");
    assertThat(drain()).startsWith("repeat", "beat").doesNotContain(FAILURE);
  }

  @Test
  void shouldMakeUpForLostDatagrams() {
    start(Protocol.UDP);
    isLosing = true;
    checks("x.");
    isLosing = false;
    checks(".");
    assertThat(drain()).contains("results 4");

    checks("xxx");
    isLosing = true;
    checks("x");
    drain();
    isLosing = false;
    pass(SECOND);
    assertThat(drain()).startsWith("results 4f", FAILURE);
  }

  @ParameterizedTest
  @EnumSource
  void shouldSendTenResultsASecondAtMost(Protocol protocol) {
    start(protocol);
    for (int i = 0; i < 1_000; i++) {
      check(i % 2 == 0);
      pass(10 * MILLI);
    }
    assertThat(drain()).filteredOn(line -> line.startsWith("results")).hasSizeBetween(100, 110);
  }
}
