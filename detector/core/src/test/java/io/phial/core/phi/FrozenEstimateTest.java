package io.phial.core.phi;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.testkit.Frozen;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** A record holds the estimate's words as they are in memory, so their layout is a format. */
class FrozenEstimateTest {
  @Test
  void shouldReadAndWriteTheEstimateOfTheFirstRelease() {
    Frozen frozen = Frozen.read("formats-0.1.0.txt");
    long[] state = new long[ArrivalModel.WORDS];
    byte[] bytes = HexFormat.of().parseHex(frozen.examples().get("estimate"));
    assertThat(EstimateCodec.read(bytes, state, 0, 0)).isTrue();
    frozen.check("estimate-interval", EstimateLayout.interval(state, 0));
    frozen.check("estimate-deviation", (long) EstimateLayout.deviation(state, 0));
    frozen.check("estimate-lead", (long) EstimateLayout.lead(state, 0));
    frozen.bytes("estimate", EstimateCodec.written(state, 0));
  }
}
