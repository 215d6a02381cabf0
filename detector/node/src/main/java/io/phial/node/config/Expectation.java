package io.phial.node.config;

import io.phial.common.DurationText;
import io.phial.common.Secret;
import io.phial.core.spec.Schedule;
import io.phial.protocol.ClientIds;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A client that must exist, or a group that needs a minimum of live members.
 *
 * @param id a client's id, or a group's prefix as in {@link ClientIds#hasPrefix}. A group loses its
 *     final slash.
 * @param min the group's minimum, or 0 for a single client
 * @param schedule makes a single client a job; otherwise null
 * @param secretHash the {@linkplain #hashOf hash} of a job's ping secret; empty for none
 * @param isPostOnly whether only a POST counts as a ping, so that the preview of a link does not
 */
public record Expectation(
    String id, int min, @Nullable Schedule schedule, String secretHash, boolean isPostOnly) {

  /** The most expectations in the settings. */
  public static final int COUNT_MAX = 1_000;

  /** What comes before the secret in the path of a ping URL. */
  public static final String PING_PATH = "/ping/";

  private static final Set<String> SCHEDULE_OPTIONS =
      Set.of("cron", "tz", "interval", "grace", "max-run", "post-only");

  private static final Pattern LAST_OPTION =
      Pattern.compile(
          " (min|cron|tz|interval|grace|max-run|post-only|secret-file)=('[^']*'|\"[^\"]*\"|\\S+)$");

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public Expectation {
    id = min > 0 ? groupOf(id) : id;
    if (!ClientIds.isValid(id)) {
      throw new IllegalArgumentException("id " + ClientIds.problem(id));
    } else if (min > 0 && (id.endsWith("/") || id.endsWith("*"))) {
      throw new IllegalArgumentException(
          "a group must be a prefix such as shop/web or web-, was " + id);
    } else if (min < 0) {
      throw new IllegalArgumentException("min must be 0 or more, was " + min);
    } else if (schedule != null && min > 0) {
      throw new IllegalArgumentException("a group cannot have a schedule");
    } else if (schedule != null && schedule.cron().isEmpty() && schedule.intervalNanos() == 0) {
      throw new IllegalArgumentException("a schedule needs cron or interval");
    }
  }

  /** Expects a client or a group without a schedule. */
  public Expectation(String id, int min) {
    this(id, min, null, "", false);
  }

  /** Reads {@code min} and the {@link #scheduleOptions}, and ignores other options. */
  public static Expectation of(String id, Map<String, String> options) {
    Schedule schedule =
        Collections.disjoint(options.keySet(), SCHEDULE_OPTIONS)
            ? null
            : new Schedule(
                options.getOrDefault("cron", ""),
                options.getOrDefault("tz", ""),
                nanos("interval", options),
                nanos("grace", options),
                nanos("max-run", options));
    return new Expectation(
        id,
        Integer.parseInt(options.getOrDefault("min", "0")),
        schedule,
        "",
        ValueTypes.truth().parse(options.getOrDefault("post-only", "false")));
  }

  private static long nanos(String name, Map<String, String> options) {
    String text = options.getOrDefault(name, "0s");
    try {
      return Durations.parse(text).toNanos();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          name + " must be a duration such as 90s or 2h30m, was " + ClientIds.printable(text), e);
    }
  }

  /** Returns the schedule in the words of the settings and the API. Empty if there is none. */
  public Map<String, String> scheduleOptions() {
    Map<String, String> options = new LinkedHashMap<>();
    if (schedule != null) {
      options.put("cron", schedule.cron());
      options.put("tz", schedule.zone());
      options.put("interval", DurationText.exact(schedule.intervalNanos()));
      options.put("grace", DurationText.exact(schedule.graceNanos()));
      options.put("max-run", DurationText.exact(schedule.runNanosMax()));
      options.put("post-only", isPostOnly ? "true" : "");
    }
    options.values().removeIf(value -> value.isEmpty() || value.equals("0s"));
    return options;
  }

  /** Hashes a ping secret, which nodes do not keep. A random one needs no salt or slow hash. */
  public static String hashOf(String secret) {
    return HexFormat.of().formatHex(Secret.of(secret).digest(), 0, 16);
  }

  /** Returns a copy with another ping secret. */
  public Expectation withSecretHash(String hash) {
    return new Expectation(id, min, schedule, hash, isPostOnly);
  }

  /** Returns a prefix without its final slashes, unless it would then select other groups. */
  public static String groupOf(String prefix) {
    return prefix.replaceFirst("(?<=[^-/_.:*])/+$", "");
  }

  /** Reads an item of the setting, and the file that it names. Blocks. */
  static Expectation parse(String text) {
    Map<String, String> options = new HashMap<>();
    String id = text;
    for (Matcher last = LAST_OPTION.matcher(id); last.find(); last.reset(id)) {
      options.put(last.group(1), last.group(2).replaceFirst("^['\"](.*).$", "$1"));
      id = id.substring(0, last.start()).strip();
    }
    // An id may contain spaces, so a mistyped option would silently become a part of it.
    if (id.matches(".* [a-z-]+=.*")) {
      throw new IllegalArgumentException("an option is unknown, or cron has no quotes");
    }
    Expectation parsed = of(id, options);
    String file = options.get("secret-file");
    if (file == null) {
      return parsed;
    }
    String secret = PrivateFiles.read(file).text().strip();
    if (parsed.schedule == null || !secret.matches("[\\w-]{22,128}")) {
      throw new IllegalArgumentException(
          "secret-file needs a schedule, and a readable file with 22 to 128 characters of A-Z a-z 0-9 _ -");
    }
    return parsed.withSecretHash(hashOf(secret));
  }

  /** Returns the id, and a group's minimum as in the settings. */
  public String text() {
    return isGroup() ? id + " min=" + min : id;
  }

  /** Returns whether the id is a prefix. */
  public boolean isGroup() {
    return min > 0;
  }

  /** Returns the text that a right must cover. A right for {@code shop/} covers the group shop. */
  public String scope() {
    return isGroup() && !ClientIds.hasPrefix(id + "x", id) ? id + "/" : id;
  }
}
