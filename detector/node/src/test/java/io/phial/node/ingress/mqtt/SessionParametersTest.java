package io.phial.node.ingress.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SessionParametersTest {
  @ParameterizedTest
  @CsvSource({
    "60, 10, 10, true",
    "60, 10, 11, true",
    "60, 10, 60, false",
    "60, 10, 30, false",
    "60, 10, 2, false",
    "600, 300, 300, true",
    "600, 300, 600, false",
    "12, 10, 10, true",
    "12, 10, 12, false"
  })
  void shouldTellByAPingWhichKeepAliveAClientKeeps(int asked, int told, int idle, boolean isTold) {
    SessionParameters parameters = new SessionParameters(true, told, asked, "");
    assertThat(parameters.isTold(idle * 1_000_000_000L)).isEqualTo(isTold);
    assertThat(parameters.timeoutSeconds()).isEqualTo(asked);
  }
}
