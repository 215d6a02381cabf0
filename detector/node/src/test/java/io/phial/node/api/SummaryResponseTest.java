package io.phial.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SummaryResponseTest {
  @Test
  void shouldNameOnlyTheRestartingClientsThatTheCallerMayRead() {
    List<String> ids = List.of("bank/0", "shop/0");
    var all =
        new SummaryResponse(1, "n1", "c", false, Map.of(), 0.0, null, List.of(), List.of(), ids);

    assertThat(all.withOnly(Map.of(), false, id -> id.startsWith("shop/")).restarting())
        .containsExactly("shop/0");
  }
}
