package io.phial.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.File;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScenarioFileTest {
  static Scenario with(String faults) throws IOException {
    return ScenarioFile.parse(
        "{cluster: {nodes: 3}, warmUp: 0, duration: 60, faults: [" + faults + "]}");
  }

  @Test
  void shouldShipEveryFile() {
    assertThat(new File("scenarios").list((directory, name) -> name.endsWith(".yaml")))
        .extracting(name -> name.replace(".yaml", ""))
        .containsExactlyInAnyOrderElementsOf(ScenarioFile.SHIPPED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          fault: kill, members: [m1], deadwithin: 1            | deadwithin
          fault: crash, members: [m1]                          | #/faults/0/fault
          fault: loss, members: [m1]                           | amount
          fault: loss, amount: 80, members: [m1]               | #/faults/0/amount
          fault: kill, members: [m4]                           | members must be among [m1, m2, m3]
          fault: block, members: [m1], others: [m1]            | others must be nodes that are not
          fault: kill, members: [m1], repeat: {times: 2, every: 1}    | must begin after the end of
          fault: kill, members: [m1], repeat: {times: 2, every: 60}   | before the scenario ends
          fault: replace, members: [m1], repeat: {times: 2, every: 9} | a replaced node is gone
          """)
  void shouldSayWhatIsWrong(String fields, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> with("{at: 0, for: 5, " + fields + "}"))
        .withMessageContaining(message);
  }
}
