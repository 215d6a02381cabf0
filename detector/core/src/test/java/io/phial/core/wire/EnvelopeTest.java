package io.phial.core.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class EnvelopeTest {
  @Test
  void shouldFitTheLargestFramesIntoASealedDatagram() {
    String id = "n".repeat(NodeInfoCodec.ID_CHARS_MAX);
    int beats = ForwardedBeats.BEATS_MAX;
    int told = NewIntervals.SESSIONS_MAX;
    var item = new BrokerReport.Item(BrokerReport.Kind.MESSAGE, "c".repeat(48), 1 << 30, 1 << 30);
    int items = BrokerReport.ITEM_BYTES_MAX / item.bytesMax();
    var seal = new AesGcmSeal("c", KeyRing.of(7, new byte[16]), () -> 1L, new ReplayGuard());
    FrameCodec codec = new FrameCodec("c", seal);
    for (ClientFrame content :
        List.<ClientFrame>of(
            new ForwardedBeats(id, new int[beats], new char[beats], new boolean[beats]),
            new NewIntervals(id, new int[told], new char[told], new char[told]),
            new UnknownSessions(id, new int[UnknownSessions.SESSIONS_MAX]),
            new BrokerReport(id, 1, 1, Collections.nCopies(items, item)))) {
      assertThat(codec.encode(new Envelope(id, 1, true, content), ByteBuffer.allocate(2_000)))
          .as("the seal's counter grows by up to 4 bytes")
          .isLessThanOrEqualTo(FrameCodec.DATAGRAM_BYTES_MAX - 4);
    }
  }

  @Test
  void shouldRejectNestedEnvelopes() {
    ByteBuffer bytes = ByteBuffer.allocate(FrameCodec.STREAM_BYTES_MAX);
    while (bytes.remaining() > 16) {
      WirePrimitives.writeId("n", bytes.put((byte) FrameBodyCodec.ENVELOPE));
      bytes.putInt(1).put((byte) 0);
    }
    assertThatThrownBy(() -> FrameBodyCodec.read(bytes.flip()))
        .isInstanceOf(MalformedFrameException.class);
  }
}
