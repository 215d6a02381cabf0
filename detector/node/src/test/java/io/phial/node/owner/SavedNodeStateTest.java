package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.core.wire.FormatLevels;
import io.phial.core.wire.NodeInfo;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class SavedNodeStateTest {
  // Never change the example bytes of a released format level.
  private static final List<String> EXAMPLE =
      List.of(
          "0000000000000007" + "03657261" + "02",
          "0000000000000006" + "0444454144" + "026e31000001040a0000011f0a001f0a001f0a001f0a010100");

  @Test
  void shouldWriteTheExampleAndSkipUnknownFields() throws IOException {
    Endpoint at = new Endpoint("10.0.0.1", 7946);
    NodeInfo node = new NodeInfo("n1", "", at, at, at, at, 0, 1, new FormatLevels(1, 1));
    var state = new SavedNodeState(7, "era", 2, List.of(new SavedNodeState.Row(node, "DEAD", 6)));
    assertThat(state.encode()).map(HexFormat.of()::formatHex).isEqualTo(EXAMPLE);
    List<byte[]> longer =
        EXAMPLE.stream().map(hex -> HexFormat.of().parseHex(hex + "7f01ee")).toList();
    assertThat(SavedNodeState.decode(longer)).isEqualTo(state);
  }
}
