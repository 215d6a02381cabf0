package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class TerminalTest {
  @Test
  void shouldColourOnlyATerminalThatWantsIt() {
    assertThat(Terminal.of(true, Map.of("COLUMNS", "80", "NO_COLOR", "")))
        .isEqualTo(new Terminal(true, 80));
    assertThat(Terminal.of(true, Map.of("COLUMNS", "80", "NO_COLOR", "1")).hasColours()).isFalse();
    assertThat(Terminal.of(true, Map.of("COLUMNS", "x", "TERM", "dumb"))).isEqualTo(Terminal.PIPE);
    assertThat(Terminal.of(false, Map.of("COLUMNS", "80"))).isEqualTo(Terminal.PIPE);
  }

  @Test
  void shouldFitATableAndColourOnlyItsVerdicts() {
    TextTable table = new TextTable("ID", "VERDICT", "HOME", "REASON").optional("HOME");
    table.row("DEAD", "ALIVE", "n1", "beats resumed after 5m of silence");

    assertThat(table.render(new Terminal(true, 37)).lines().skip(1))
        .containsExactly(
            "DEAD  \033[32mALIVE\033[0m    beats resumed after 5m", "               of silence");
    assertThat(table.render(Terminal.PIPE))
        .endsWith("DEAD  ALIVE    n1    beats resumed after 5m of silence\n");
  }

  @Test
  void shouldOmitAColumnWithoutValues() {
    TextTable table = new TextTable("MACHINE", "ZONE", "REASON").omitIfEmpty("MACHINE", "ZONE");
    table.row("m1", "", "ok");
    assertThat(table.render(Terminal.PIPE)).isEqualTo("MACHINE  REASON\nm1       ok\n");
  }
}
