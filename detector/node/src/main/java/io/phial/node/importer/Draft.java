package io.phial.node.importer;

import io.phial.common.DurationText;
import io.phial.common.Secret;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Cron;
import io.phial.core.spec.Schedule;
import io.phial.node.config.AlertAnnotations;
import io.phial.node.config.Calendars;
import io.phial.node.config.Durations;
import io.phial.node.config.Place;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** An entry on its way from a source to the file. It gets its id last. Not thread-safe. */
final class Draft {
  private static final int DESCRIPTION_CHARS_MAX = 200;
  private static final Duration JOB_TIME_MAX = Duration.ofNanos(ClientSpec.JOB_NANOS_MAX);

  final Place place;

  /** What the source calls it. */
  final String subject;

  /** The id that it gets unless another entry wants the same. */
  final String wantedId;

  /** Tells it from others that want this id, and does not depend on their order. */
  final String fingerprint;

  final Map<String, String> options = new LinkedHashMap<>();

  /** They count only if the entry is imported. */
  final List<Remark> remarks = new ArrayList<>();

  /** Whether a command already reports under this id, so that it cannot get another. */
  boolean hasFixedId;

  /** Whether it needs a ping secret although the source has none. */
  boolean needsNewSecret;

  private Map<String, String> labels = Map.of();

  Secret secret = Secret.of("");
  Completion completion = (_, _) -> {};

  /** What a source still has to do once the entry is in the file. */
  interface Completion {
    void onImported(String id, Secret secret);
  }

  Draft(Place place, String subject, String wantedId, String fingerprint) {
    this.place = place;
    this.subject = subject;
    this.wantedId = wantedId;
    this.fingerprint = fingerprint;
  }

  void weaker(String cause) {
    remarks.add(new Remark(Remark.Kind.WEAKER, place, subject, cause));
  }

  void note(String cause) {
    remarks.add(new Remark(Remark.Kind.NOTE, place, subject, cause));
  }

  void put(String option, Duration value) {
    options.put(option, DurationText.exact(value));
  }

  /** Sets a grace or a longest run. A shorter one only alerts sooner. */
  void putJobTime(String option, Duration value) {
    boolean isTooLong = value.compareTo(JOB_TIME_MAX) > 0;
    put(option, isTooLong ? JOB_TIME_MAX : value);
    if (isTooLong) {
      note(option + " is cut to " + options.get(option) + ", the most that Phial takes");
    }
  }

  /**
   * Adds the time by which the scheduler may delay a run to the default grace.
   *
   * @throws IllegalArgumentException if the schedule is invalid
   */
  void allowDelay(Duration delay) {
    var schedule =
        new Schedule(
            Calendars.expressionOf(options),
            options.getOrDefault("tz", ""),
            Durations.parse(options.getOrDefault("interval", "0s")).toNanos(),
            0,
            0);
    Duration grace = delay.plusNanos(schedule.graceNanos());
    putJobTime("grace", grace);
    long gapNanos =
        schedule.cron().isEmpty()
            ? schedule.intervalNanos()
            : Cron.of(schedule.cron(), schedule.zone()).gapNanosMin();
    if (grace.compareTo(Duration.ofNanos(gapNanos)) >= 0) {
      note(
          "runs may start "
              + DurationText.exact(delay)
              + " late, so the next run can hide a single missed one");
    }
  }

  void describe(String text) {
    String line = Secret.hideIn(text).replaceAll("[\\s\\p{Cc}\\p{Zl}\\p{Zp}\\p{Cs}]+", " ").strip();
    if (line.codePointCount(0, line.length()) > DESCRIPTION_CHARS_MAX) {
      line = line.substring(0, line.offsetByCodePoints(0, DESCRIPTION_CHARS_MAX - 1)) + "…";
      note("the description is cut to " + DESCRIPTION_CHARS_MAX + " characters");
    }
    if (!line.isEmpty()) {
      options.put("description", line);
    }
  }

  /** A label that Phial refuses must not cost the check. */
  void label(String name, String value) {
    Map<String, String> more = new TreeMap<>(labels);
    more.put(name, value);
    try {
      labels = new AlertAnnotations("", "", "", more).labels();
      options.merge("labels", name + "=" + value, (before, next) -> before + "\n" + next);
    } catch (IllegalArgumentException e) {
      note("the label " + name + " is dropped: " + e.getMessage());
    }
  }
}
