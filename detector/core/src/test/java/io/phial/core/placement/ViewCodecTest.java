package io.phial.core.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Endpoint;
import io.phial.common.MalformedFrameException;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

final class ViewCodecTest {
  @Property(tries = 30)
  void shouldReadBackWhatItWrote(@ForAll @IntRange(min = 1, max = 300) int size)
      throws MalformedFrameException {
    View view = Placement.compute(Nodes.alike(size), null);
    byte[] bytes = ViewCodec.encode(view);
    assertThat(ViewCodec.decode(bytes)).isEqualTo(view);
    assertThat(bytes.length).isLessThanOrEqualTo(ViewCodec.BYTES_MAX);
  }

  @Test
  void shouldRefuseEveryTruncation() {
    byte[] bytes = ViewCodec.encode(Placement.compute(Nodes.alike(3), null));
    for (int length = 0; length < bytes.length; length++) {
      byte[] cut = Arrays.copyOf(bytes, length);
      assertThatThrownBy(() -> ViewCodec.decode(cut)).isInstanceOf(MalformedFrameException.class);
    }
  }

  @Test
  void shouldTellANewerVersionApart() {
    byte[] bytes = ViewCodec.encode(Placement.compute(Nodes.alike(3), null));
    bytes[0] = 2;
    assertThatThrownBy(() -> ViewCodec.decode(bytes))
        .isInstanceOfSatisfying(
            MalformedFrameException.class,
            e -> assertThat(e.kind()).isEqualTo(MalformedFrameException.Kind.UNKNOWN));
  }

  @Test
  void shouldRefuseAnOwnerThatIsNoNode() {
    byte[] bytes = ViewCodec.encode(Placement.compute(Nodes.alike(3), null));
    bytes[bytes.length - 1] = 3;

    assertThatThrownBy(() -> ViewCodec.decode(bytes)).isInstanceOf(MalformedFrameException.class);
  }

  @Property(tries = 300)
  void shouldNeverFailOtherwise(@ForAll long seed) {
    Random random = new Random(seed);
    byte[] bytes = ViewCodec.encode(Placement.compute(Nodes.alike(3), null));
    for (int i = 0; i < 3; i++) {
      bytes[random.nextInt(120)] = (byte) random.nextInt();
    }
    try {
      View view = ViewCodec.decode(bytes);
      assertThat(view.owners()).hasSize(Slots.COUNT);
    } catch (MalformedFrameException expected) {
      assertThat(expected.getMessage()).isNotEmpty();
    }
  }

  // Never change the example bytes of a released format level.
  private static byte[] example(String nodeFields, String viewFields) {
    String header = "01" + "0000000000000009" + "02" + "0001"; // version, epoch, level, nodes
    String node = "026e31" + "00" + "0001" + "040a0000011f0a" + "001f0a".repeat(3) + "0103";
    return HexFormat.of()
        .parseHex(header + node + nodeFields + "00".repeat(Slots.COUNT) + viewFields);
  }

  @Test
  void shouldWriteTheExampleAndSkipUnknownFields() throws MalformedFrameException {
    Endpoint at = new Endpoint("10.0.0.1", 7946);
    NodeInfo node = new NodeInfo("n1", "", at, at, at, at, 0, 1, new FormatLevels(1, 3));
    View view = new View(9, List.of(node), new short[Slots.COUNT], 2);
    assertThat(ViewCodec.encode(view)).isEqualTo(example("00", ""));
    assertThat(ViewCodec.decode(example("00", ""))).isEqualTo(view);
    assertThat(ViewCodec.decode(example("047f02abcd", "7f01ee"))).isEqualTo(view);
  }
}
