package io.phial.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Endpoint;
import io.phial.Transport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PhialTest {
  private static final List<Endpoint> NODES = List.of(new Endpoint("127.0.0.1", 9));

  @Test
  void shouldDocumentWhatCompiles() throws Exception {
    String source = "src/%s/java/io/phial/client/%s.java";
    String examples =
        words(
            Files.readString(Path.of(String.format(Locale.ROOT, source, "test", "PhialExamples"))));
    String page = Files.readString(Path.of(String.format(Locale.ROOT, source, "main", "Phial")));
    Matcher example =
        Pattern.compile("\\{@code\n(.*?)\n \\* }</pre>", Pattern.DOTALL).matcher(page);
    int found = 0;
    for (; example.find(); found++) {
      assertThat(examples).contains(words(example.group(1).replaceAll("(?m)^ \\* ?", "")));
    }
    assertThat(found).isEqualTo(2);
  }

  private static String words(String code) {
    return code.replaceAll("\\s+", " ").strip();
  }

  @Test
  void shouldRunTheExample() {
    try (Phial phial =
        Phial.builder()
            .id("worker-7")
            .nodes(List.of(Endpoint.parse("127.0.0.1:9"), Endpoint.parse("127.0.0.1:10")))
            .interval(Duration.ofSeconds(1))
            .connect()) {
      assertThat(phial.id()).isEqualTo("worker-7");
      assertThat(phial.status().registered()).isFalse();
    }
  }

  @Test
  void shouldRefuseOptionsOutOfBounds() {
    assertThatThrownBy(() -> Phial.builder().nodes(NODES).connect())
        .hasMessageStartingWith("id must be 1 to 128 bytes");
    assertThatThrownBy(() -> Phial.builder().id("a\nb").nodes(NODES).connect())
        .hasMessageEndingWith("found U+000A");
    assertThatThrownBy(() -> Phial.builder().id("a").connect())
        .hasMessage("nodes must be 1 to 64, was 0");
    assertThatThrownBy(
            () -> Phial.builder().id("a").nodes(NODES).interval(Duration.ofMillis(9)).connect())
        .hasMessageStartingWith("interval must be 10ms to 24h");
    assertThatThrownBy(
            () -> Phial.builder().id("a").nodes(NODES).interval(Duration.ofDays(900)).connect())
        .hasMessageStartingWith("interval must be 10ms to 7d");
    assertThatThrownBy(() -> Phial.builder().id("a").nodes(NODES).incarnation(-1).connect())
        .hasMessageStartingWith("incarnation must be 0");
  }

  @ParameterizedTest
  @ValueSource(classes = {AssertionError.class, IOException.class, StackOverflowError.class})
  @Timeout(60)
  void shouldBeatOnWhateverAListenerThrows(Class<? extends Throwable> failure) throws Exception {
    CountDownLatch told = new CountDownLatch(3);
    Throwable thrown = failure.getDeclaredConstructor().newInstance();
    ConnectionStatusListener broken =
        new ConnectionStatusListener() {
          @Override
          public void onSilent(Endpoint node, int unacknowledged) {
            told.countDown();
            Thread.currentThread().interrupt();
            throwAnything(thrown);
          }
        };
    Phial phial =
        Phial.builder().id("a").nodes(NODES).transport(Transport.TCP).listener(broken).connect();
    assertThat(told.await(30, TimeUnit.SECONDS)).as("told of silence again and again").isTrue();
    phial.close();
  }

  /** Throws an undeclared checked exception, as other JVM languages can. */
  @SuppressWarnings("unchecked")
  private static <E extends Throwable> void throwAnything(Throwable thrown) throws E {
    throw (E) thrown;
  }

  @Test
  void shouldTellLiteralsFromNames() {
    assertThat(List.of("10.0.0.1", "::1", "fe80::1%eth0")).allMatch(NodeAddresses::isLiteral);
    assertThat(List.of("localhost", "10.0.0", "a.b.c.d", "10.0.0.1x"))
        .noneMatch(NodeAddresses::isLiteral);
  }

  @Test
  void shouldSkipWhatAStallSwallowed() {
    BeatSchedule schedule = new BeatSchedule(10);
    schedule.start(100);
    schedule.advance(100);
    assertThat(schedule.nextNanos()).isEqualTo(110);
    schedule.advance(155);
    assertThat(schedule.nextNanos()).isEqualTo(160);
    schedule.interval(3, 155);
    assertThat(schedule.nextNanos()).isEqualTo(158);
    schedule.interval(30, 155);
    assertThat(schedule.nextNanos()).isEqualTo(158);
  }

  /** An orderly close would deliver the unanswered beats after a partition. */
  @Test
  @Timeout(60)
  void shouldResetAConnectionThatItGivesUp() throws IOException {
    try (ServerSocket node = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Phial phial =
          Phial.builder()
              .id("a")
              .nodes("127.0.0.1:" + node.getLocalPort())
              .transport(Transport.TCP)
              .connect();
      try (Socket silent = node.accept()) {
        assertThatThrownBy(silent.getInputStream()::readAllBytes)
            .isInstanceOf(SocketException.class);
      } finally {
        phial.abandon();
      }
    }
  }
}
