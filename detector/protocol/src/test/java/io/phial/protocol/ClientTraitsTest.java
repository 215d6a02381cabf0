package io.phial.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.constraints.StringLength;
import org.junit.jupiter.api.Test;

class ClientTraitsTest {
  @Property(tries = 500)
  void shouldTravelInAHelloAndInALine(
      @ForAll @StringLength(max = 16) @CharRange(from = 'a', to = 'z') String profile,
      @ForAll ClientTraits.Mode mode,
      @ForAll @IntRange(min = -1, max = 65_535) int natLimitSeconds,
      @ForAll @StringLength(max = 64) @CharRange(from = '0', to = '9') String zone,
      @ForAll @StringLength(max = 64) @CharRange(from = 'a', to = 'z') String machine,
      @ForAll boolean isJob,
      @ForAll @IntRange(min = 1, max = 128) int idLength,
      @ForAll @IntRange(max = 7) int can) {
    ClientTraits traits =
        new ClientTraits(
            profile,
            mode,
            natLimitSeconds,
            zone,
            machine,
            machine.length() % 2 == 0 ? "" : "[fd00::1]:80",
            isJob ? 2_678_400_000L : 0);
    var hello = new RegistrationMessage.Hello(1, 2, 3, 1_000, "i".repeat(idLength), traits);
    byte[] data = hello.encode();
    assertThat(data).hasSizeBetween(64, RegistrationMessage.HELLO_BYTES_MAX);
    assertThat(RegistrationMessage.decode(data, data.length)).isEqualTo(hello);

    boolean canPing = (can & 1) != 0;
    boolean canMove = (can & 2) != 0;
    boolean canFollow = (can & 4) != 0;
    BeatLine line = new BeatLine("id", 1_000, 3, "", canPing, canMove, canFollow, traits, 0);
    String arguments = line.encode().substring("HEARTBEAT ".length());
    assertThat(BeatLine.parse(arguments).line()).isEqualTo(line);
  }

  @Property(tries = 1_000)
  void shouldReadNoiseBehindTheIdInOneWayOrNotAtAll(@ForAll @Size(max = 24) byte[] noise) {
    byte[] data = new RegistrationMessage.Hello(1, 2, 3, 1_000, "i".repeat(40)).encode();
    byte[] noisy = Arrays.copyOf(data, data.length + noise.length);
    System.arraycopy(noise, 0, noisy, data.length, noise.length);
    RegistrationMessage read = RegistrationMessage.decode(noisy, noisy.length);
    if (read != null) {
      assertThat(read.encode()).isEqualTo(noisy);
    }
  }

  @Test
  void shouldKeepWhatWasSaidBefore() {
    ClientTraits before = new ClientTraits("iot", ClientTraits.Mode.BACKGROUND, 60);
    assertThat(ClientTraits.NONE.after(before)).isEqualTo(before);
    ClientTraits now = new ClientTraits("", ClientTraits.Mode.FOREGROUND, ClientTraits.UNSAID);
    assertThat(now.after(before))
        .isEqualTo(new ClientTraits("iot", ClientTraits.Mode.FOREGROUND, 60));
  }

  @Test
  void shouldTellWhatIsWrongWithAUsage() {
    assertThat(BeatLine.parse("id profile=UPPER").error()).contains("a-z 0-9");
    assertThat(BeatLine.parse("id mode=asleep").error()).contains("foreground or background");
    assertThat(BeatLine.parse("id nat=1500ms").error()).contains("0s to 18h");
    assertThat(BeatLine.parse("id nat=20h").error()).contains("0s to 18h");
    assertThat(BeatLine.parse("id machine=a/b").error()).contains("machine must be 1 to 64");
    assertThat(BeatLine.parse("id zone=rack/1").error()).contains("A-Z a-z 0-9 . _ -");
  }
}
