package io.phial.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.common.OptionalFields;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** {@link GoldenFramesTest} has the example bytes, and {@link DecodersFuzzTest} the fuzzing. */
class StreamPacketTest {
  private static StreamPacket packet(int bytes) {
    return new StreamPacket(
        "a",
        "b",
        null,
        1,
        2,
        3,
        4,
        5,
        new StreamPacket.Batch(6, 7, 8, false, ByteBuffer.allocate(bytes)));
  }

  private static ByteBuffer written(StreamPacket packet) {
    ByteBuffer out = ByteBuffer.allocate(StreamPacket.BYTES_MAX);
    packet.write(out);
    return out;
  }

  @Test
  void shouldSkipAnUnknownOptionalField() throws Exception {
    ByteBuffer bytes = written(packet(3));
    OptionalFields.write(200, 5, bytes);
    assertThat(StreamPacket.read(bytes.flip())).isEqualTo(packet(3));
  }

  @Test
  void shouldRefuseABatchAboveTheLimit() {
    ByteBuffer bytes = written(packet(StreamPacket.MESSAGES_BYTES_MAX + 1)).flip();
    assertThatThrownBy(() -> StreamPacket.read(bytes)).hasMessageContaining("batch too long");
  }
}
