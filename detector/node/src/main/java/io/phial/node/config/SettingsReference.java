package io.phial.node.config;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Generates the tables of {@code docs/reference/settings.md} from the declarations of the settings.
 */
public final class SettingsReference {
  private SettingsReference() {}

  /** Returns the page with fresh tables between its markers. */
  public static String update(String page) {
    StringBuilder general =
        new StringBuilder(
            "| Setting, flag, environment | Default | Must be | Meaning |\n|---|---|---|---|\n");
    for (Setting<?> option : Settings.general()) {
      String flags = option.isSecret() ? "no flag" : code(option.flags());
      String names = "`%s`<br>%s<br>`%s`".formatted(option.name(), flags, option.environmentName());
      String value =
          option.equals(Settings.NODE_ID) ? "the host name" : code(List.of(option.defaultText()));
      general.append(row(names, value, option.bound(), option.help()));
    }
    StringBuilder profiles =
        new StringBuilder(
            row("Setting", "Defaults of " + code(ProfileSettings.NAMES), "Must be", "Meaning"));
    profiles.append("|---|---|---|---|\n");
    for (ProfileSettings.Key<?> key : ProfileSettings.KEYS) {
      String name = "`profiles.<name>." + key.name() + "`";
      profiles.append(row(name, code(key.defaults()), key.kind().bound(), key.help()));
    }
    return replace(replace(page, "settings", general), "profiles", profiles);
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

  private static String replace(String page, String name, CharSequence table) {
    String marker = "<!-- generated: " + name + " -->";
    int start = page.indexOf(marker);
    int end = page.indexOf("<!-- end -->", start);
    if (start < 0 || end < 0) {
      throw new IllegalArgumentException("the page must have " + marker + " and <!-- end -->");
    }
    return page.substring(0, start) + marker + "\n\n" + table + "\n" + page.substring(end);
  }
}
