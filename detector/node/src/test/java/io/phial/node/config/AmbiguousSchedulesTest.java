package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AmbiguousSchedulesTest {
  private static Map<String, String> options(String cron) {
    return Map.of("id", "a", "cron", cron, "for", "1h");
  }

  @ParameterizedTest
  @CsvSource({"'0 3 * * WED,SAT-SUN', sat-sun runs backwards", "@reboot, @reboot names none"})
  void shouldRefuseANewJobOrMute(String cron, String cause) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Expectation.of("a", options(cron)))
        .withMessageContaining(cause);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RecurringMute.of(Place.FLAG, options(cron)))
        .withMessageContaining(cause);
  }

  @Test
  void shouldOpenAndExportAStoredOne() {
    String cron = "0 3 * * WED,SAT-SUN";
    Expectation job = Expectation.ofStored("a", Map.of("cron", cron, "grace", "1h"));

    assertThat(DeclaredExpectation.masked(job, false).expectation().options())
        .containsEntry("cron", cron);
    assertThat(RecurringMute.ofStored(Place.FLAG, options(cron)).options())
        .containsEntry("cron", cron);
  }
}
