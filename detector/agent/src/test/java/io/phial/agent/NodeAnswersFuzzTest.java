package io.phial.agent;

import io.phial.testkit.Fuzz;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Any response is either parsed or rejected with the declared exception. */
class NodeAnswersFuzzTest {
  private static final String ANSWER =
      "{\"total\":2,\"partial\":false,\"clients\":[{\"id\":\"a\",\"verdict\":\"ALIVE\",\"phi\":0.5,"
          + "\"silenceMs\":5,\"payload\":\"x\",\"new\":{\"a\":[1]}},{\"id\":\"b\"}]}";

  @Property(tries = 10_000)
  void shouldReadTheClientsOfANodeOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid =
        List.of(ANSWER.getBytes(StandardCharsets.UTF_8), "null".getBytes(StandardCharsets.UTF_8));
    Fuzz.check(
        new Fuzz(seed).bytes(valid), bytes -> NodeApiClient.parse(bytes, "n1"), IOException.class);
    Fuzz.check(
        new Fuzz(seed).bytes(valid),
        bytes -> NodeApiClient.parseOne(bytes, "n1"),
        IOException.class);
  }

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
