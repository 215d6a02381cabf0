package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.testkit.ReferencePage;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Generates the tables of {@code docs/reference/settings.md} from the declarations. */
class ConfigurationDocTest {
  @Test
  void shouldListEveryGeneralSetting() throws IOException {
    StringBuilder table = header("Setting, flag, environment", "Default");
    for (Setting<?> option : Settings.general()) {
      String flags = option.isSecret() ? "no flag" : code(option.flags());
      String names = "`%s`<br>%s<br>`%s`".formatted(option.name(), flags, option.environmentName());
      String value =
          option.equals(Settings.NODE_ID) ? "the host name" : code(List.of(option.defaultText()));
      table.append(row(names, value, option.bound(), option.help()));
    }
    ReferencePage.check("settings.md", "settings", table.toString());
  }

  @Test
  void shouldListEverySettingOfAProfile() throws IOException {
    StringBuilder table = header("Setting", "Defaults of " + code(ProfileSettings.NAMES));
    for (ProfileSettings.Key<?> key : ProfileSettings.KEYS) {
      String name = "`profiles.<name>." + key.name() + "`";
      table.append(row(name, code(key.defaults()), key.kind().bound(), key.help()));
    }
    ReferencePage.check("settings.md", "profiles", table.toString());
  }

  @Test
  void shouldExplainEverySetting() {
    assertThat(Settings.general()).allMatch(option -> option.help().endsWith("."));
  }

  private static StringBuilder header(String name, String value) {
    return new StringBuilder(row(name, value, "Must be", "Meaning")).append("|---|---|---|---|\n");
  }

  private static String row(String name, String value, String bound, String help) {
    return "| "
        + String.join(" | ", name, value, bound.replace(ValueTypes.UNITS, ""), help)
        + " |\n";
  }

  private static String code(List<String> texts) {
    return texts.stream()
        .map(text -> text.isEmpty() ? "empty" : "`" + text + "`")
        .collect(Collectors.joining(", "));
  }
}
