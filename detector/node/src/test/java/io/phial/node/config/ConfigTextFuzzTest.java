package io.phial.node.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.phial.common.DurationText;
import io.phial.testkit.Fuzz;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Checks that any setting value is either parsed or rejected as documented. */
class ConfigTextFuzzTest {
  @Property(tries = 10_000)
  void shouldReadTargetsAndDurationsOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid =
        List.of(
            "db tcp://10.0.0.1:5432 interval=5s timeout=1.5s".getBytes(UTF_8),
            "web http://[::1]:80/health?a=b status=204".getBytes(UTF_8),
            "auth grpc://auth:50051/name".getBytes(UTF_8),
            "1.5ms".getBytes(UTF_8));
    byte[] harmful = new Fuzz(seed).bytes(valid);
    Fuzz.check(
        harmful,
        bytes -> {
          for (var one : Settings.PROBE_TARGETS.kind().parse(new String(bytes, UTF_8))) {
            DurationText.exact(one.expectation().probe().interval());
          }
        },
        IllegalArgumentException.class);
    Fuzz.check(
        harmful,
        bytes -> DurationText.exact(Durations.parse(new String(bytes, UTF_8))),
        IllegalArgumentException.class);
  }
}
