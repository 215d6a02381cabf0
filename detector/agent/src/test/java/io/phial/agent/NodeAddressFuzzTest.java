package io.phial.agent;

import io.phial.testkit.Fuzz;
import java.nio.charset.StandardCharsets;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class NodeAddressFuzzTest {
  /** This input can come from a file or a pod label. */
  @Property(tries = 5_000)
  void shouldReadAddressesOfNodesOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid =
        List.of("phial-0.phial:7070:8080, [::1]:7071,10.0.0.1".getBytes(StandardCharsets.US_ASCII));
    Fuzz.check(
        new Fuzz(seed).bytes(valid),
        bytes -> {
          List<NodeAddress> nodes = NodeAddress.parse(new String(bytes, StandardCharsets.UTF_8));
          nodes.forEach(NodeAddress::beats);
        },
        IllegalArgumentException.class);
  }
}
