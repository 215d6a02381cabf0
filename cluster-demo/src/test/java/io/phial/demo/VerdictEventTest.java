package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VerdictEventTest {
  @Test
  void shouldReadALineAsANodePrintsIt() {
    String line =
        """
        {"at":12,"kind":"node","id":"n3","from":"ALIVE","to":"DEAD","reason":"silent","zone":"z"}
        """;

    assertThat(VerdictEvent.parse(line))
        .contains(new VerdictEvent(12, "node", "n3", "ALIVE", "DEAD", "silent", ""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "12:00:01 INFO node ready",
        "null",
        "[]",
        "{}",
        "{\"at\":\"soon\",\"kind\":\"node\",\"id\":\"n1\",\"to\":\"DEAD\"}",
        "{\"at\":1,\"kind\":\"node\",\"id\":\"n1\"}",
        "{\"at\":1,\"kind\":\"node\",\"id\":\"n1\",\"to\":\"DE"
      })
  void shouldSeeThatALineIsNoEvent(String line) {
    assertThat(VerdictEvent.parse(line)).isEmpty();
  }
}
