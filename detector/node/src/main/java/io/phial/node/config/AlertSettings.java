package io.phial.node.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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

  static AlertSettings read(ConfigRules rules) {
    List<AlertReceiver> receivers = rules.of(Settings.ALERTS_RECEIVERS);
    String file = rules.of(Settings.ALERTS_RECEIVERS_FILE);
    if (!file.isEmpty() && !receivers.isEmpty()) {
      rules.violated(Settings.ALERTS_RECEIVERS_FILE, "empty when alerts.receivers is given");
    } else if (!file.isEmpty()) {
      try {
        ValueTypes.require(Files.size(Path.of(file)) <= YamlFile.BYTES_MAX);
        receivers = Settings.ALERTS_RECEIVERS.kind().parse(Files.readString(Path.of(file)));
      } catch (IOException | IllegalArgumentException e) {
        String bound = "a readable file with " + Settings.ALERTS_RECEIVERS.bound();
        rules.violated(Settings.ALERTS_RECEIVERS_FILE, bound);
      }
    }
    List<AlertReceiver> watchdog = rules.of(Settings.ALERTS_WATCHDOG_URL);
    return new AlertSettings(
        receivers,
        rules.of(Settings.ALERTS_REMIND),
        rules.publicUrl(),
        watchdog.isEmpty() ? null : watchdog.get(0));
  }
}
