package io.phial.node.importer;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.phial.common.Secret;
import io.phial.node.config.Place;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Turns the answer of {@code GET /api/v3/checks/} of healthchecks.io into jobs. */
final class HealthchecksSource {
  private static final JsonMapper JSON =
      JsonMapper.builder().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS).build();
  private static final Pattern UUID =
      Pattern.compile("\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

  /** The last day of a month, or its last or nth weekday. Only OnCalendar can say these. */
  private static final Pattern DAY_OF_MONTH =
      Pattern.compile("(?i)(\\d\\d?) (\\d\\d?) (?:L \\* \\*|\\* \\* ([0-7])(?:L|#([1-4])))");

  private static final List<String> WEEKDAYS =
      List.of("Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun");

  private final ImportOptions options;
  private final Findings found;

  HealthchecksSource(ImportOptions options, Findings found) {
    this.options = options;
    this.found = found;
  }

  void read(SourceFile file) {
    Place place = new Place(file.name(), 0);
    JsonNode checks;
    try {
      JsonNode root = JSON.readTree(file.text());
      checks = root.isArray() ? root : root.path("checks");
    } catch (JsonProcessingException e) {
      // The parser's own words may quote a UUID.
      JsonLocation at = e.getLocation();
      found.errors.add(
          new Place(file.name(), at == null ? 1 : Math.max(1, at.getLineNr()))
              .describe("this is not JSON"));
      return;
    }
    if (!checks.isArray()) {
      found.errors.add(
          file.name() + " must have the list \"checks\" of /api/v3/checks/; check the API key");
      return;
    }
    for (int i = 0; i < checks.size(); i++) {
      JsonNode check = checks.get(i);
      String name = shown(check, "name").isBlank() ? "check " + (i + 1) : shown(check, "name");
      try {
        found.drafts.add(job(place, name, check));
      } catch (IllegalArgumentException e) {
        found.skip(place, name, String.valueOf(e.getMessage()));
      }
    }
    if (!checks.isEmpty()) {
      found.note(
          place,
          "",
          "point each job at "
              + options.pingBase()
              + "UUID. URLs with a ping key and a slug do not work, and neither do emails");
    }
    if (checks.valueStream().anyMatch(check -> !text(check, "channels").isEmpty())) {
      found.note(place, "", "integrations are not carried over; Phial alerts its own receivers");
    }
  }

  private static String text(JsonNode check, String name) {
    return check.path(name).asText("").strip();
  }

  /** People paste ping URLs into descriptions. */
  private static String shown(JsonNode check, String name) {
    return UUID.matcher(text(check, name)).replaceAll(Secret.MASK);
  }

  private Draft job(Place place, String name, JsonNode check) {
    if (text(check, "status").equals("paused")) {
      throw new IllegalArgumentException(
          "it is paused; resume it and import again to keep its ping URL");
    }
    // Older servers have the UUID only in the ping URL.
    Matcher uuid = UUID.matcher(text(check, "uuid") + " " + text(check, "ping_url"));
    String secret = uuid.find() ? uuid.group().toLowerCase(Locale.ROOT) : "";
    String slug = shown(check, "slug").isEmpty() ? shown(check, "name") : shown(check, "slug");
    String id = options.prefix() + "jobs/" + Ids.slug(slug.isEmpty() ? "check" : slug);
    var draft = new Draft(place, name, id, secret + text(check, "unique_key"));
    draft.secret = Secret.of(secret);
    draft.needsNewSecret = secret.isEmpty();
    if (secret.isEmpty()) {
      draft.note(
          "a read-only API key hides the UUID, so the job gets a new ping URL, which ends with its secret file's content");
    }
    schedule(draft, check);
    // There, the grace also limits the time from a start to its end.
    draft.putJobTime("grace", seconds(check, "grace"));
    draft.putJobTime("max-run", seconds(check, "grace"));
    if (text(check, "methods").equals("POST")) {
      draft.options.put("post-only", "true");
    }
    draft.describe(shown(check, shown(check, "desc").isEmpty() ? "name" : "desc"));
    if (!text(check, "tags").isEmpty()) {
      draft.label("tags", shown(check, "tags").replaceAll("\\s+", " "));
    }
    if (check.path("filter_http_body").asBoolean()) {
      draft.weaker(
          "Phial looks for no keywords in a ping's body; report a failure with /fail or an exit code");
    }
    if (check.path("filter_subject").asBoolean() || check.path("filter_body").asBoolean()) {
      draft.note("it reads emails, which Phial does not receive; make the job call its ping URL");
    }
    return draft;
  }

  private static void schedule(Draft draft, JsonNode check) {
    String schedule = text(check, "schedule");
    if (schedule.isEmpty()) {
      draft.put("interval", seconds(check, "timeout"));
      return;
    }
    draft.options.put("tz", text(check, "tz"));
    // The API does not name the kind. The server itself tells them apart in this way.
    String line = schedule.replaceAll("[ \\t]+", " ");
    Matcher special = DAY_OF_MONTH.matcher(line);
    if (special.matches()) {
      draft.options.put("on-calendar", calendarOf(special));
    } else if (line.matches("\\S+( \\S+){4}")) {
      draft.options.put("cron", line);
    } else {
      draft.options.put(
          "on-calendar",
          line.lines()
              .map(String::strip)
              .filter(it -> !it.isEmpty())
              .collect(Collectors.joining("; ")));
    }
  }

  private static String calendarOf(Matcher cron) {
    String time =
        String.format(
            Locale.ROOT,
            " %02d:%02d",
            Integer.parseInt(cron.group(2)),
            Integer.parseInt(cron.group(1)));
    if (cron.group(3) == null) {
      return "*-*~01" + time;
    }
    String weekday = WEEKDAYS.get(Integer.parseInt(cron.group(3)));
    if (cron.group(4) == null) {
      return weekday + " *-*~07/1" + time;
    }
    int last = 7 * Integer.parseInt(cron.group(4));
    return weekday + " *-*-" + (last - 6) + ".." + last + time;
  }

  private static Duration seconds(JsonNode check, String name) {
    String seconds = text(check, name).replaceFirst("\\.0+$", "");
    if (!seconds.matches("[1-9]\\d{0,8}")) {
      throw new IllegalArgumentException(name + " must be a number of seconds");
    }
    return Duration.ofSeconds(Long.parseLong(seconds));
  }
}
