package io.phial.node.config;

import io.phial.common.DurationText;
import io.phial.common.Secret;
import io.phial.core.spec.Schedule;
import io.phial.protocol.ClientIds;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client that must exist, a job, a probe, or a group that needs a minimum of live members.
 *
 * @param id a client's id, or a group's name. That is its prefix without a final slash; see {@link
 *     #scope}.
 * @param min the group's minimum, or 0 for a single client
 * @param schedule makes a single client a job; otherwise null
 * @param probe makes the nodes call a single client; otherwise null
 * @param secretHash the {@linkplain #hashOf hash} of a job's ping secret; empty for none
 * @param isPostOnly whether only a POST counts as a ping, so that the preview of a link does not
 * @param management null unless a controller keeps it up to date
 * @param chosen which of {@code grace} and {@code timeout} were given. Their defaults depend on the
 *     schedule, and must follow when that changes.
 * @param set the name of the {@link DeclaredSet} that owns it; empty for none
 */
public record Expectation(
    String id,
    int min,
    @Nullable Schedule schedule,
    @Nullable ProbeTarget probe,
    String secretHash,
    boolean isPostOnly,
    AlertAnnotations notes,
    @Nullable ControllerStatus management,
    Set<String> chosen,
    String set) {

  /** What comes before the secret in the path of a ping URL. */
  public static final String PING_PATH = "/ping/";

  private static final String GRACE = "grace";
  private static final String TIMEOUT = "timeout";

  /** Marks a stored grace that was chosen although it equals the default. */
  private static final String GRACE_CHOSEN = "grace-chosen";

  private static final Set<String> SCHEDULE_OPTIONS =
      Set.of("cron", "on-calendar", "tz", "interval", "grace", "max-run", "post-only");

  private static final String SET = "set";

  /** What is expected. */
  public enum Kind {
    CLIENT,
    GROUP,
    JOB,
    PROBE;

    /** Returns the word that the API uses. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public Expectation {
    id = min > 0 ? groupOf(id) : id;
    chosen = Set.copyOf(chosen);
    if (!ClientIds.isValid(id)) {
      throw new IllegalArgumentException("id " + ClientIds.problem(id));
    } else if (min > 0 && (id.endsWith("/") || id.endsWith("*"))) {
      throw new IllegalArgumentException(
          "a group must be a prefix such as shop/web or web-, was " + id);
    } else if (min < 0) {
      throw new IllegalArgumentException("min must be 0 or more, was " + min);
    } else if ((schedule != null || probe != null) && min > 0) {
      throw new IllegalArgumentException(
          "a group cannot have a " + (probe == null ? "schedule" : "url"));
    } else if (schedule != null && probe != null) {
      throw new IllegalArgumentException(
          "a probe takes none of cron, on-calendar, tz, grace, max-run and post-only");
    } else if (schedule != null
        && management == null
        && schedule.cron().isEmpty()
        && schedule.intervalNanos() == 0) {
      throw new IllegalArgumentException("a job needs cron, on-calendar or interval");
    }
  }

  /** Expects a client or a group without a schedule. */
  public Expectation(String id, int min) {
    this(id, min, null, null, "", false, AlertAnnotations.NONE, null, Set.of(), "");
  }

  /** Reads the {@link #options}, and ignores others. */
  public static Expectation of(String id, Map<String, String> options) {
    Expectation given = ofAccepted(id, options);
    if (given.schedule != null) {
      var _ = given.schedule.unambiguous();
    }
    return given;
  }

  /** As {@link #of}, for options that some version has accepted before. */
  static Expectation ofAccepted(String id, Map<String, String> options) {
    boolean isProbe = !Collections.disjoint(options.keySet(), ProbeTarget.OPTIONS);
    if (!isProbe && options.containsKey(ProbeSecrets.OPTION)) {
      throw new IllegalArgumentException("only a probe takes secrets");
    }
    boolean isJob =
        options.keySet().stream()
            .anyMatch(
                name -> SCHEDULE_OPTIONS.contains(name) && !(isProbe && name.equals("interval")));
    Schedule schedule =
        !isJob
            ? null
            : new Schedule(
                Calendars.expressionOf(options),
                options.getOrDefault("tz", ""),
                duration("interval", options, Duration.ZERO).toNanos(),
                duration("grace", options, Duration.ZERO).toNanos(),
                duration("max-run", options, Duration.ZERO).toNanos());
    return new Expectation(
        id,
        Integer.parseInt(options.getOrDefault("min", "0")),
        schedule,
        isProbe ? ProbeTarget.of(options) : null,
        "",
        ValueTypes.truth().parse(options.getOrDefault("post-only", "false")),
        AlertAnnotations.of(options),
        ControllerStatus.of(options),
        Stream.of(GRACE, TIMEOUT)
            .filter(name -> !duration(name, options, Duration.ZERO).isZero())
            .collect(Collectors.toSet()),
        options.getOrDefault(SET, ""));
  }

  /**
   * Reads the {@link #storedOptions}. Versions up to 0.3.0 stored the default grace like a chosen
   * one. So a grace that equals the default counts as the default, unless it is marked.
   */
  public static Expectation ofStored(String id, Map<String, String> stored) {
    Expectation read = ofAccepted(id, stored);
    if (stored.containsKey(GRACE_CHOSEN) || !read.hasChosenTheDefaultGrace()) {
      return read;
    }
    Map<String, String> options = read.options();
    options.remove(GRACE);
    return ofAccepted(id, options);
  }

  /** Returns the {@link #options} as the nodes store them. */
  public Map<String, String> storedOptions() {
    Map<String, String> options = options();
    if (hasChosenTheDefaultGrace()) {
      options.put(GRACE_CHOSEN, "true");
    }
    return options;
  }

  private boolean hasChosenTheDefaultGrace() {
    return schedule != null && chosen.contains(GRACE) && schedule.hasDefaultGrace();
  }

  static Duration duration(String name, Map<String, String> options, Duration ifAbsent) {
    String text = options.get(name);
    try {
      return text == null ? ifAbsent : Durations.parse(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          name
              + " must be a duration such as 90s or 2h30m, was "
              + ClientIds.printable(String.valueOf(text)),
          e);
    }
  }

  /**
   * Completes the options of a change with what it keeps. The annotations, a probe's URL and {@code
   * post-only} stay until they are given again. A schedule or a probe stays whole unless one of its
   * options is given. A probe's secrets stay while its origin does, or whoever may change the URL
   * could have them sent anywhere. A controller gives all options each time.
   */
  public Map<String, String> keptIn(Map<String, String> change) {
    if (change.containsKey(ControllerStatus.OPTION)) {
      return change;
    } else if (management != null) {
      Map<String, String> all = options();
      all.putAll(change);
      return all;
    }
    Map<String, String> all = new HashMap<>(notes.options());
    all.put(SET, set);
    boolean isUntouched =
        Collections.disjoint(change.keySet(), SCHEDULE_OPTIONS)
            && Collections.disjoint(change.keySet(), ProbeTarget.OPTIONS);
    if (change.getOrDefault("min", "0").equals("0")) {
      options()
          .forEach((name, value) -> {
            boolean stays =
                (name.equals("url") || name.equals(ProbeSecrets.OPTION))
                    ? !change.containsKey("cron") && !change.containsKey("on-calendar")
                    : name.equals("post-only") && !change.containsKey("url");
            if (!name.equals("min") && (isUntouched || stays)) {
              all.put(name, value);
            }
          });
    }
    return merged(all, change);
  }

  /**
   * Returns the options after a change that names only what differs. An empty value removes an
   * option. A probe's secrets stay as in {@link #keptIn}.
   */
  public Map<String, String> editedBy(Map<String, String> change) {
    Map<String, String> all = options();
    if (schedule != null && !Calendars.expressionOf(change).isEmpty()) {
      all.keySet().removeAll(Set.of("cron", "on-calendar", "interval"));
    } else if (schedule != null && !change.getOrDefault("interval", "").isEmpty()) {
      all.keySet().removeAll(Set.of("cron", "on-calendar", "tz"));
    }
    merged(all, change).values().removeIf(String::isEmpty);
    return all;
  }

  private Map<String, String> merged(Map<String, String> kept, Map<String, String> change) {
    String url = change.get("url");
    if (probe != null && url != null && !probe.hasOriginOf(url)) {
      kept.remove(ProbeSecrets.OPTION);
    }
    kept.putAll(change);
    return kept;
  }

  /**
   * Returns what was declared, without the id and the ping secret. It reveals the secrets of a
   * probe.
   */
  public Map<String, String> options() {
    Map<String, String> options = effectiveOptions();
    defaulted().forEach(options::remove);
    return withChosenTimeout(options);
  }

  /** Returns the names in the {@link #scheduleOptions} whose values nobody has chosen. */
  public List<String> defaulted() {
    boolean isDefault = schedule != null && schedule.graceNanos() > 0 && !chosen.contains(GRACE);
    return isDefault ? List.of(GRACE) : List.of();
  }

  /** Returns the probe with its secrets masked. Empty if there is none. */
  public Map<String, String> probeOptions() {
    return probe == null ? Map.of() : withChosenTimeout(probe.shownOptions());
  }

  private Map<String, String> withChosenTimeout(Map<String, String> options) {
    if (probe != null && chosen.contains(TIMEOUT)) {
      options.put(TIMEOUT, DurationText.exact(probe.timeout()));
    }
    return options;
  }

  /** As {@link #options}, but the same for two expectations that have the same effect. */
  public Map<String, String> effectiveOptions() {
    Map<String, String> options =
        new LinkedHashMap<>(probe == null ? scheduleOptions() : probe.options());
    options.put("min", Integer.toString(min));
    options.putAll(notes.options());
    options.putAll(management == null ? Map.of() : management.options());
    options.putAll(set.isEmpty() ? Map.of() : Map.of(SET, set));
    return options;
  }

  /** Returns what is expected. */
  public Kind kind() {
    if (isGroup()) {
      return Kind.GROUP;
    }
    return schedule != null ? Kind.JOB : probe != null ? Kind.PROBE : Kind.CLIENT;
  }

  /** Describes it for the log and the history, with every option but without secrets. */
  public String describe() {
    Map<String, String> shown = effectiveOptions();
    shown.remove("min");
    shown.putAll(probe == null ? Map.of() : probe.shownOptions());
    return text() + (shown.isEmpty() ? "" : " " + shown.toString().replace('\n', ','));
  }

  /** Returns whether both are the same but for what a controller has seen of the workload. */
  public boolean differsOnlyInObservations(Expectation other) {
    List<Map<String, String>> both = List.of(effectiveOptions(), other.effectiveOptions());
    both.forEach(it ->
        it.keySet()
            .removeAll(
                Set.of(
                    "live",
                    "fault",
                    "failing",
                    "critical",
                    "machine",
                    "ready",
                    "unready",
                    "replace-within",
                    "cursor")));
    return management != null && both.get(0).equals(both.get(1));
  }

  /** Returns the schedule in the words of the settings and the API. Empty if there is none. */
  public Map<String, String> scheduleOptions() {
    Map<String, String> options = new LinkedHashMap<>();
    if (schedule != null) {
      Calendars.putExpression(schedule.cron(), options);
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
    return new Expectation(
        id, min, schedule, probe, hash, isPostOnly, notes, management, chosen, set);
  }

  /** Returns a copy that belongs to another set. */
  public Expectation inSet(String name) {
    return new Expectation(
        id, min, schedule, probe, secretHash, isPostOnly, notes, management, chosen, name);
  }

  /** Returns a prefix without its final slashes, unless it would then select other groups. */
  public static String groupOf(String prefix) {
    return prefix.replaceFirst("(?<=[^-/_.:*])/+$", "");
  }

  /** Returns the id, and a group's minimum as in the settings. */
  public String text() {
    return isGroup() ? id + " min=" + min : id;
  }

  /** Returns whether the id is a prefix. */
  public boolean isGroup() {
    return min > 0;
  }

  /**
   * Returns a client's id, or a group's prefix. It selects the members, and a right or a mute must
   * cover it. So the group shop is {@code shop/}, and the client shop is no member.
   */
  public String scope() {
    return isGroup() ? scopeOfGroup(id) : id;
  }

  /** Returns the {@link #scope} that a group with this id has, or would have. */
  public static String scopeOfGroup(String id) {
    return ClientIds.hasPrefix(id + "x", id) ? id : id + "/";
  }
}
