package io.phial.core.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.wire.MalformedFrameException.Kind;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

final class GossipRefusalTest {
  @Test
  void shouldReadBackEveryReasonThatSettingsCanCause() {
    for (Kind reason : new Kind[] {Kind.FOREIGN, Kind.WRONG_KEY, Kind.UNSEALED}) {
      assertThat(GossipRefusal.decode(GossipRefusal.encode(reason))).isEqualTo(reason);
    }
  }

  @Test
  void shouldNotAnswerWhatIsBrokenOrRepeated() {
    for (Kind reason : new Kind[] {Kind.MALFORMED, Kind.REPLAYED, Kind.UNKNOWN}) {
      assertThat(GossipRefusal.encode(reason)).isNull();
    }
  }

  @Test
  void shouldTakeNothingElseForARefusal() throws MalformedFrameException {
    byte[] bytes = GossipRefusal.encode(Kind.WRONG_KEY);
    bytes[GossipRefusal.BYTES - 1] = 9;
    assertThat(GossipRefusal.decode(bytes)).isNull();
    bytes[GossipRefusal.BYTES - 1] = -1;
    assertThat(GossipRefusal.decode(bytes)).isNull();
    assertThat(GossipRefusal.decode(new byte[GossipRefusal.BYTES])).isNull();
    assertThat(GossipRefusal.decode(new byte[0])).isNull();
  }

  /** Two nodes must not refuse each other's refusals for ever: no codec takes one for a frame. */
  @Test
  void shouldBeNoFrame() {
    FrameCodec codec = new FrameCodec("phial");
    try {
      codec.decode(ByteBuffer.wrap(GossipRefusal.encode(Kind.WRONG_KEY)));
      throw new AssertionError("decoded");
    } catch (MalformedFrameException e) {
      assertThat(e.kind()).isEqualTo(Kind.FOREIGN);
    }
  }
}
