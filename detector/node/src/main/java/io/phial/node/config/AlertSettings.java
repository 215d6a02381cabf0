package io.phial.node.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The settings for sending alerts. Immutable.
 *
 * @param remind how often a chat is reminded of open alerts; zero for never
 * @param pageUrl where messages link to; empty for the sending node's own page
 * @param watchdog what to call every minute, or null
 */
public record AlertSettings(
    List<AlertReceiver> receivers,
    Duration remind,
    String pageUrl,
    @Nullable AlertReceiver watchdog) {
  private static final Pattern YAML_LIST = Pattern.compile("(?m)^ *(-\\s|\\[)");

  static AlertSettings read(ConfigRules rules) {
    List<AlertReceiver> receivers = rules.of(Settings.ALERTS_RECEIVERS);
    String file = rules.of(Settings.ALERTS_RECEIVERS_FILE);
    if (!file.isEmpty() && !receivers.isEmpty()) {
      rules.violated(Settings.ALERTS_RECEIVERS_FILE, "empty when alerts.receivers is given");
    } else if (!file.isEmpty()) {
      receivers = fromFile(Path.of(file), rules);
    }
    List<AlertReceiver> watchdog = rules.of(Settings.ALERTS_WATCHDOG_URL);
    return new AlertSettings(
        receivers,
        rules.of(Settings.ALERTS_REMIND),
        rules.publicUrl(),
        watchdog.isEmpty() ? null : watchdog.get(0));
  }

  /** The file has a YAML list, as the setting does, or one receiver on each line. */
  private static List<AlertReceiver> fromFile(Path file, ConfigRules rules) {
    if (!Files.isReadable(file)) {
      rules.unusableFile(Settings.ALERTS_RECEIVERS_FILE, "a readable file");
      return List.of();
    }
    List<String> problems = new ArrayList<>();
    String text = YamlReader.text(file, problems);
    List<YamlValue> lists =
        YAML_LIST.matcher(text).find()
            ? YamlReader.documents(file.toString(), text, problems)
            : List.of(new YamlValue.Scalar(new Place(file.toString(), 1), text));
    var reader = new EntryListReader<>(AlertReceiver.SCHEMA, problems);
    List<AlertReceiver> all =
        lists.stream()
            .flatMap(list -> reader.read(Settings.ALERTS_RECEIVERS_FILE.name(), list).stream())
            .toList();
    problems.forEach(rules::refuse);
    return all;
  }
}
