package io.phial.chaos.input;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.wire.RegistrationMessage;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class MalformedTest {
  private static final String BEAT = "HEARTBEAT(HEARTBEAT.*| stranger interval=1s incarnation=7)?";

  @Property(tries = 50)
  void shouldRepeatItselfFromItsSeed(@ForAll long seed, @ForAll @IntRange(max = 17) int number) {
    assertThat(new Malformed(seed).lines(number)).isEqualTo(new Malformed(seed).lines(number));
  }

  @Property
  void shouldTruncateToAProperPrefix(
      @ForAll long seed, @ForAll @Size(min = 2, max = 100) byte[] valid) {
    byte[] cut = new Malformed(seed).truncated(valid);
    assertThat(cut).hasSizeBetween(1, valid.length - 1);
    assertThat(valid).startsWith(cut);
  }

  @Property
  void shouldAlwaysFlipSomethingWithinReach(
      @ForAll long seed,
      @ForAll @Size(min = 1, max = 100) byte[] valid,
      @ForAll @IntRange(min = 1, max = 100) int reach) {
    int within = Math.min(reach, valid.length);
    byte[] flipped = new Malformed(seed).flipped(valid, within);
    assertThat(flipped).hasSameSizeAs(valid).isNotEqualTo(valid);
    assertThat(Arrays.copyOfRange(flipped, within, valid.length))
        .isEqualTo(Arrays.copyOfRange(valid, within, valid.length));
  }

  /** A valid heartbeat in the input would correctly register a new client. */
  @Property(tries = 100)
  void shouldNeverSayAHeartbeatOnAConnection(@ForAll long seed) {
    Malformed source = new Malformed(seed);
    for (int number = 0; number < 40; number++) {
      String text = new String(source.lines(number), StandardCharsets.ISO_8859_1);
      assertThat(text.lines()).noneMatch(line -> line.matches(BEAT));
      assertThat(text).doesNotEndWith("HEARTBEAT");
    }
    assertThat(source.lines(15)).hasSize(513).doesNotContain('\n', '\r');
  }

  @Test
  void shouldMakeEveryKindOfBadDatagram() {
    assertThat(IntStream.range(0, 140).mapToObj(new Malformed(1)::clientDatagram))
        .anyMatch(d -> d.length == 0)
        .anyMatch(d -> d.length == 10)
        .anyMatch(d -> d.length > 10_000)
        .anyMatch(
            d -> RegistrationMessage.decode(d, d.length) instanceof RegistrationMessage.Hello);
  }

  @Test
  void shouldMakeEveryKindOfBadRequest() {
    assertThat(IntStream.range(0, 80).mapToObj(new Malformed(1)::request))
        .map(bytes -> new String(bytes, StandardCharsets.ISO_8859_1))
        .contains("")
        .anyMatch(text -> text.length() > 100_000 && text.contains("\r\nX: "))
        .anyMatch(text -> text.startsWith("GET /" + "a".repeat(10_000)))
        .anyMatch(text -> text.contains("Content-Length") || text.contains("limit="));
  }
}
