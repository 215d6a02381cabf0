package io.phial.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

final class GossipRefusalReplyTest {
  @Test
  void shouldReadBackEveryReasonThatSettingsCanCause() {
    for (Kind reason : new Kind[] {Kind.FOREIGN, Kind.WRONG_KEY, Kind.UNSEALED}) {
      assertThat(GossipRefusalReply.decode(GossipRefusalReply.encode(reason))).isEqualTo(reason);
    }
  }

  @Test
  void shouldNotAnswerWhatIsBrokenOrRepeated() {
    for (Kind reason : new Kind[] {Kind.MALFORMED, Kind.REPLAYED, Kind.UNKNOWN}) {
      assertThat(GossipRefusalReply.encode(reason)).isNull();
    }
  }

  @Test
  void shouldTakeNothingElseForARefusal() throws MalformedFrameException {
    byte[] bytes = GossipRefusalReply.encode(Kind.WRONG_KEY);
    bytes[GossipRefusalReply.BYTES - 1] = 9;
    assertThat(GossipRefusalReply.decode(bytes)).isNull();
    bytes[GossipRefusalReply.BYTES - 1] = -1;
    assertThat(GossipRefusalReply.decode(bytes)).isNull();
    assertThat(GossipRefusalReply.decode(new byte[GossipRefusalReply.BYTES])).isNull();
    assertThat(GossipRefusalReply.decode(new byte[0])).isNull();
  }

  /** A refusal must not decode as a frame, or two nodes could refuse each other forever. */
  @Test
  void shouldBeNoFrame() {
    FrameCodec codec = new FrameCodec("phial");
    try {
      codec.decode(ByteBuffer.wrap(GossipRefusalReply.encode(Kind.WRONG_KEY)));
      throw new AssertionError("decoded");
    } catch (MalformedFrameException e) {
      assertThat(e.kind()).isEqualTo(Kind.FOREIGN);
    }
  }
}
