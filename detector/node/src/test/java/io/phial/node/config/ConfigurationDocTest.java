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
    StringBuilder table = header("Setting", "Default");
    for (Setting<?> option : Settings.general()) {
      // The last flag follows from the name, and the page gives that rule.
      List<String> aliases = option.flags().subList(0, option.flags().size() - 1);
      String note = option.isSecret() ? "no flag" : code(aliases);
      String names = "`" + option.name() + "`" + (note.isEmpty() ? "" : "<br>" + note);
      String value =
          option.equals(Settings.NODE_ID) ? "the host name" : code(List.of(option.defaultText()));
      table.append(row(names, value, option.bound(), option.help()));
    }
    ReferencePage.check("settings.md", "settings", table.toString());
  }

  @Test
  void shouldListEverySettingOfAProfile() throws IOException {
    StringBuilder table = header("Field", "Defaults of " + code(ProfileSettings.NAMES));
    for (ProfileSettings.Key<?> key : ProfileSettings.KEYS) {
      String name = "`" + key.name() + "`";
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
    String brief =
        bound
            .replace(ValueTypes.UNITS, "")
            .replace("a duration of ", "")
            .replace("a path of at most 4096 characters", "a path");
    return "|" + String.join("|", name, value, brief, help) + "|\n";
  }

  private static String code(List<String> texts) {
    return texts.stream()
        .map(text -> text.isEmpty() ? "empty" : "`" + text + "`")
        .collect(Collectors.joining(", "));
  }
}
