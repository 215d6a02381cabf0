package io.phial.node.config;

import io.phial.common.DurationText;
import io.phial.core.spec.Cron;
import io.phial.protocol.ClientIds;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A maintenance window that repeats. Immutable.
 *
 * @param id a prefix as in {@link ClientIds#hasPrefix}
 * @param starts when a window begins
 * @param length of each window
 */
public record RecurringMute(Place place, String id, Cron starts, Duration length, String reason) {
  private static final int COUNT_MAX = 200;
  private static final Duration LENGTH_MAX = Duration.ofDays(7);

  static final EntrySchema<RecurringMute> SCHEMA =
      new EntrySchema<>(
          List.of(
              new Field(
                  "id",
                  Field.Type.TEXT,
                  "shop/",
                  "The id or the prefix whose alerts are not sent, or `*` for all."),
              DeclaredExpectation.CRON,
              DeclaredExpectation.ON_CALENDAR,
              DeclaredExpectation.ZONE,
              new Field("for", Field.Type.DURATION, "1s", "How long each window lasts, up to 7d."),
              new Field("reason", Field.Type.TEXT, "Weekly updates", "Why, in up to 128 bytes.")),
          List.of("id", "for"),
          COUNT_MAX,
          RecurringMute::of,
          List::copyOf,
          RecurringMute::key);

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public RecurringMute {
    if (ClientIds.textProblem(id) != null) {
      throw new IllegalArgumentException("id " + ClientIds.textProblem(id));
    } else if (!reason.isEmpty() && ClientIds.textProblem(reason) != null) {
      throw new IllegalArgumentException("reason " + ClientIds.textProblem(reason));
    } else if (length.toSeconds() < 1 || length.compareTo(LENGTH_MAX) > 0) {
      throw new IllegalArgumentException("for must be 1s to 7d");
    } else if (length.toNanos() >= starts.gapNanosMax()) {
      // Most likely, the minute is a star.
      throw new IllegalArgumentException(
          "for must be shorter than the time between two windows, or the mute would never end");
    }
  }

  /** Reads the {@link #options}, and ignores others. */
  public static RecurringMute of(Place place, Map<String, String> options) {
    startsOf(options).requireUnambiguous();
    return ofStored(place, options);
  }

  /** As {@link #of}, for options that some version has accepted before. */
  public static RecurringMute ofStored(Place place, Map<String, String> options) {
    return new RecurringMute(
        place,
        Objects.requireNonNull(options.get("id")),
        startsOf(options),
        Expectation.duration("for", options, Duration.ZERO),
        options.getOrDefault("reason", ""));
  }

  /** Reads only the options that say when the windows begin. */
  public static Cron startsOf(Map<String, String> options) {
    String times = Calendars.expressionOf(options);
    if (times.isEmpty()) {
      throw new IllegalArgumentException("a recurring mute needs cron or on-calendar");
    }
    return Cron.of(times, options.getOrDefault("tz", "UTC"));
  }

  /** Returns what tells it from other mutes. A prefix may have several, with different times. */
  public String key() {
    return keyOf(id, starts);
  }

  /** Returns the {@link #key} of the mute with this prefix and these times. */
  public static String keyOf(String id, Cron starts) {
    return id + "\n" + starts.expression() + " " + starts.zone();
  }

  /** Returns it in the words of the files and the API. */
  public Map<String, String> options() {
    Map<String, String> options = new LinkedHashMap<>(Map.of("id", id));
    Calendars.putExpression(starts.expression(), options);
    options.put("tz", starts.zone());
    options.put("for", DurationText.exact(length));
    options.put("reason", reason);
    options.values().removeIf(String::isEmpty);
    return options;
  }

  @Override
  public String toString() {
    Map<String, String> options = options();
    options.remove("id");
    return id + " " + options;
  }
}
