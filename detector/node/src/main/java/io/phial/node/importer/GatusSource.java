package io.phial.node.importer;

import io.phial.node.config.ForeignYaml;
import io.phial.node.config.Place;
import io.phial.node.config.RecurringMute;
import io.phial.protocol.CheckResults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns one Gatus configuration into probes, jobs and recurring mutes. Not thread-safe. */
final class GatusSource {
  private static final int USUAL_FAILURES = 3;
  private static final int USUAL_SUCCESSES = 2;
  private static final Pattern TIME = Pattern.compile("(\\d\\d?):(\\d\\d)");
  private static final List<String> DAYS =
      List.of("sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday");

  private static final Set<String> ENDPOINT_KEYS =
      Set.of(
          "enabled",
          "name",
          "group",
          "url",
          "method",
          "body",
          "graphql",
          "headers",
          "extra-labels",
          "interval",
          "conditions",
          "alerts",
          "maintenance-windows",
          "dns",
          "ssh",
          "client",
          "ui",
          "token",
          "heartbeat");

  private final ImportOptions options;
  private final Findings found;
  private final String root;

  /** The {@code default-alert} of each provider. */
  private final Map<String, ForeignYaml> usualAlerts = new HashMap<>();

  GatusSource(ImportOptions options, Findings found) {
    this.options = options;
    this.found = found;
    root = options.prefix() + "endpoints/";
  }

  void read(List<SourceFile> files) {
    int errorsBefore = found.errors.size();
    List<ForeignYaml> probed = new ArrayList<>();
    List<ForeignYaml> pushed = new ArrayList<>();
    boolean isGatus = false;
    for (SourceFile file : files) {
      String text = GatusValues.markVariables(file.text());
      List<ForeignYaml> documents = ForeignYaml.documents(file.name(), text, found.errors);
      for (ForeignYaml document : documents) {
        try {
          probed.addAll(document.get("endpoints").items());
          pushed.addAll(document.get("external-endpoints").items());
          isGatus |= !document.get("suites").isAbsent();
          readSettings(document);
        } catch (IllegalArgumentException e) {
          found.errors.add(document.place().describe(causeOf(e)));
        }
      }
    }
    if (!isGatus && probed.isEmpty() && pushed.isEmpty() && found.errors.size() == errorsBefore) {
      files.forEach(file -> found.errors.add(file.name() + " must have a list of endpoints"));
    }
    probed.forEach(endpoint -> readEndpoint(endpoint, false));
    pushed.forEach(endpoint -> readEndpoint(endpoint, true));
  }

  private static String causeOf(IllegalArgumentException e) {
    return GatusValues.unmarked(String.valueOf(e.getMessage()));
  }

  private static String shown(ForeignYaml map, String key) {
    return GatusValues.unmarked(map.get(key).text()).strip();
  }

  private void readSettings(ForeignYaml document) {
    document
        .pairs()
        .forEach((key, value) -> {
          switch (value.isAbsent() ? "" : key) {
            case "maintenance" -> mute(root, key, value);
            case "alerting" -> {
              value
                  .pairs()
                  .forEach((type, provider) -> {
                    if (!provider.get("default-alert").isAbsent()) {
                      usualAlerts.put(type, provider.get("default-alert"));
                    }
                  });
              found.note(
                  value.place(),
                  key,
                  "providers are not carried over; Phial alerts its own receivers of every endpoint");
            }
            case "suites" ->
                value
                    .items()
                    .forEach(suite ->
                        found.skip(
                            suite.place(), shown(suite, "name"), "Phial has no suites of calls"));
            case "remote" ->
                found.skip(value.place(), key, "import the configuration of each remote instance");
            case "connectivity" ->
                found.note(
                    value.place(), key, "Phial has its own rule for a node that reaches no target");
            // Other keys set up Gatus's own page and storage, or hold anchors.
            default -> {}
          }
        });
  }

  private void readEndpoint(ForeignYaml endpoint, boolean isExternal) {
    String subject = "";
    try {
      String name = shown(endpoint, "name");
      String group = shown(endpoint, "group");
      subject = group.isEmpty() ? name : group + "/" + name;
      if (name.isEmpty()) {
        throw new IllegalArgumentException("name is missing");
      } else if (!GatusValues.truth(endpoint, "enabled", true)) {
        throw new IllegalArgumentException("it is disabled");
      }
      String id = root + (group.isEmpty() ? "" : Ids.slug(group) + "/") + Ids.slug(name);
      var draft = new Draft(endpoint.place(), subject, id, subject);
      if (isExternal) {
        readHeartbeat(draft, endpoint);
      } else {
        GatusProbe.read(draft, endpoint);
      }
      readAlerts(draft, endpoint.get("alerts").items(), isExternal);
      readNames(draft, endpoint);
      List<ForeignYaml> windows = endpoint.get("maintenance-windows").items();
      draft.completion =
          (given, _) -> windows.forEach(window -> mute(given, draft.subject, window));
      found.drafts.add(draft);
    } catch (IllegalArgumentException e) {
      found.skip(endpoint.place(), subject, causeOf(e));
    }
  }

  private static void readNames(Draft draft, ForeignYaml endpoint) {
    if (!draft.options.containsKey("description")
        && !draft.wantedId.endsWith("/" + draft.subject)) {
      draft.describe(draft.subject);
    }
    StringBuilder texts =
        new StringBuilder(endpoint.get("name").text() + endpoint.get("group").text());
    endpoint
        .get("extra-labels")
        .pairs()
        .forEach((name, value) -> {
          draft.label(GatusValues.unmarked(name), GatusValues.unmarked(value.text()));
          texts.append(value.text());
        });
    GatusValues.variables(texts.toString())
        .forEach(name ->
            draft.note(
                "the environment variable " + name + " is left as it is in a name or a label"));
    endpoint.pairs().keySet().stream()
        .filter(key -> !ENDPOINT_KEYS.contains(key))
        .forEach(
            key -> draft.weaker("the import does not know the key " + GatusValues.unmarked(key)));
  }

  private void readHeartbeat(Draft draft, ForeignYaml endpoint) {
    Duration interval = GatusValues.duration(endpoint.get("heartbeat"), "interval", Duration.ZERO);
    if (interval.isZero()) {
      throw new IllegalArgumentException("it has no heartbeat, and a job needs a schedule");
    }
    draft.put("interval", interval);
    draft.needsNewSecret = true;
    draft.note(
        "make it call "
            + options.pingBase()
            + "SECRET, or SECRET/fail; its secret file has the secret");
  }

  /** Phial has one threshold, so it takes the lowest. */
  private void readAlerts(Draft draft, List<ForeignYaml> alerts, boolean isExternal) {
    int failures = Integer.MAX_VALUE;
    for (ForeignYaml alert : alerts) {
      ForeignYaml usual = usualAlerts.getOrDefault(alert.get("type").text(), alert);
      if (GatusValues.truth(alert, "enabled", GatusValues.truth(usual, "enabled", true))) {
        failures = Math.min(failures, threshold(alert, usual, "failure-threshold", USUAL_FAILURES));
        int successes = threshold(alert, usual, "success-threshold", 0);
        if (successes > USUAL_SUCCESSES) {
          draft.note("the alert ends with the first success, not after " + successes);
        }
        if (!draft.options.containsKey("description")) {
          draft.describe(shown(alert, "description"));
        }
      }
    }
    if (!isExternal) {
      failures = failures == Integer.MAX_VALUE ? USUAL_FAILURES : failures;
      if (failures > CheckResults.FAILURES_MAX) {
        draft.note(
            "the alert opens after " + CheckResults.FAILURES_MAX + " failures, not " + failures);
      }
      draft.options.put(
          "failures", Integer.toString(Math.min(failures, CheckResults.FAILURES_MAX)));
    } else if (failures > 1 && failures < Integer.MAX_VALUE) {
      draft.note("the alert opens with the first failure, not after " + failures);
    }
  }

  private static int threshold(ForeignYaml alert, ForeignYaml usual, String key, int otherwise) {
    int own = GatusValues.count(alert, key);
    int given = own > 0 ? own : GatusValues.count(usual, key);
    return given > 0 ? given : otherwise;
  }

  private void mute(String id, String subject, ForeignYaml window) {
    Place place = window.place();
    try {
      if (GatusValues.truth(window, "enabled", true)) {
        String zone = GatusValues.known(window, "timezone");
        found.mute(
            RecurringMute.of(
                place,
                Map.of(
                    "id",
                    id,
                    "cron",
                    starts(window),
                    "tz",
                    zone.isEmpty() ? "UTC" : zone,
                    "for",
                    GatusValues.known(window, "duration"),
                    "reason",
                    "Maintenance window")));
      }
    } catch (IllegalArgumentException e) {
      found.note(place, subject, "the maintenance window is dropped: " + causeOf(e));
    }
  }

  private static String starts(ForeignYaml window) {
    Matcher time = TIME.matcher(GatusValues.known(window, "start"));
    if (!time.matches()) {
      throw new IllegalArgumentException("start must be a time such as 23:00");
    }
    List<String> days = new ArrayList<>();
    for (ForeignYaml item : window.get("every").items()) {
      String day = item.text().toLowerCase(Locale.ROOT);
      if (!DAYS.contains(day)) {
        throw new IllegalArgumentException(
            "every must list days such as Monday, was " + item.text());
      }
      days.add(day.substring(0, 3));
    }
    return Integer.parseInt(time.group(2))
        + " "
        + Integer.parseInt(time.group(1))
        + " * * "
        + (days.isEmpty() ? "*" : String.join(",", days));
  }
}
