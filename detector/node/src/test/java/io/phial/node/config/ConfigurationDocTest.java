package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ConfigurationDocTest {
  private static final Path DOCUMENT = Path.of("../../docs/reference/settings.md");

  @Test
  void shouldMatchTheDeclarations() throws IOException {
    String page = Files.readString(DOCUMENT);
    assertThat(page)
        .as("run: phial config --update-reference docs/reference/settings.md")
        .isEqualTo(SettingsReference.update(page));
  }

  @Test
  void shouldRepairAStalePage() throws IOException {
    String page = SettingsReference.update(Files.readString(DOCUMENT));
    String stale = page.replace("| `7946` |", "| `1` |");
    assertThat(SettingsReference.update(stale)).isEqualTo(page).isNotEqualTo(stale);
  }

  @Test
  void shouldExplainEverySetting() {
    assertThat(Settings.general()).allMatch(option -> option.help().endsWith("."));
  }
}
