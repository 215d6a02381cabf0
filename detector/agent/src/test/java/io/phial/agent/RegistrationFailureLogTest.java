package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.client.ConnectionStatus;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RegistrationFailureLogTest {
  private static final long SECOND = 1_000_000_000L;

  private final ByteArrayOutputStream told = new ByteArrayOutputStream();
  private final RegistrationFailureLog unregistered =
      new RegistrationFailureLog(new Log(new PrintStream(told, true, StandardCharsets.UTF_8)), 0);

  private String see(boolean registered, String problem, long seconds) {
    told.reset();
    Endpoint node = new Endpoint("a", 1);
    unregistered.see(
        new ConnectionStatus(registered, node, Duration.ofSeconds(1), 0, 0, 0, problem),
        seconds * SECOND);
    return told.toString(StandardCharsets.UTF_8);
  }

  @Test
  void shouldLogEachNewReasonOnceInHalfAMinute() {
    assertThat(see(false, "", 0)).isEmpty();
    assertThat(see(false, "a:1: unknown host", 1))
        .contains("problem=\"a:1: unknown host;", "--node");
    assertThat(see(false, "b:1: unknown host", 2)).isEmpty();
    assertThat(see(false, "a:1: unknown host", 40)).isEmpty();
    assertThat(see(false, "b:1: unknown host", 41)).contains("b:1");
    assertThat(see(true, "", 42)).isEmpty();
    assertThat(see(false, "b:1: unknown host", 43)).isEmpty();
    assertThat(see(false, "b:1: unknown host", 71)).contains("b:1");
  }
}
