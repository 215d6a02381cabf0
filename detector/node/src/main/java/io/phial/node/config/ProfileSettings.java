package io.phial.node.config;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.Profile;
import io.phial.phi.model.SilenceLimits;
import io.phial.protocol.ClientIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Declares the {@code profiles.<name>.<key>} settings for the four built-in profiles and those in
 * {@code profiles.custom}. Custom profiles start with the defaults of {@code service}.
 */
final class ProfileSettings {
  static final String PREFIX = "profiles.";
  static final String MODEL = "service";

  /** Names of the built-in profiles, numbered from 1. */
  static final List<String> NAMES = List.of("game", MODEL, "im", "iot");

  static final int CUSTOM_MAX = ClientSpec.PROFILE_MAX - NAMES.size();

  private static final int IDS_MAX = 32;

  /** One key: its kind, and its default in each of {@link #NAMES}. */
  record Key<T>(String name, ValueType<T> kind, List<String> defaults, String help) {}

  /** All keys in the order of their declaration. */
  static final List<Key<?>> KEYS = new ArrayList<>();

  static final Key<Duration> INTERVAL_MIN =
      key(
          "interval-min",
          ValueTypes.duration("10ms", "1d"),
          List.of("250ms", "500ms", "20s", "1m"),
          "Shortest interval that a node assigns to a client, never below "
              + DurationText.exact(DerivedLimits.INTERVAL_MIN)
              + ". Longer: "
              + "less load. Shorter: faster detection.");
  static final Key<Duration> INTERVAL_MAX =
      key(
          "interval-max",
          ValueTypes.duration("10ms", "1d"),
          List.of("2s", "10s", "5m", "1h"),
          "Longest interval that a node assigns to a client in the foreground. Longer: "
              + "saves battery. Shorter: faster detection.");
  static final Key<Duration> DETECTION_TARGET =
      key(
          "detection-target",
          ValueTypes.duration("100ms", "7d"),
          List.of("4s", "6s", "4m", "20m"),
          "Desired time from the last heartbeat to DEAD. The node derives from it the interval"
              + " of clients that declare none.");
  static final Key<Double> SUSPECT_PHI =
      key(
          "suspect-phi",
          ValueTypes.decimal(1, 16),
          List.of("3", "4", "4", "4"),
          "Replaces `clients.suspect-phi`.");
  static final Key<Double> DEAD_PHI =
      key(
          "dead-phi",
          ValueTypes.decimal(1, 1000),
          List.of("8", "8", "8", "8"),
          "Replaces `clients.dead-phi`.");
  static final Key<Double> MISSED_MIN =
      key(
          "missed-beats-min",
          ValueTypes.decimal(1, 1000),
          List.of("3", "4", "3", "3"),
          "Replaces `clients.grace-intervals`.");
  static final Key<Double> MISSED_MAX =
      key(
          "missed-beats-max",
          ValueTypes.decimal(1, 1000),
          List.of("30", "30", "30", "100"),
          "A client is DEAD after this many silent intervals, or "
              + DurationText.exact(SilenceLimits.CEILING_NANOS_MIN)
              + " if that is longer, "
              + "even if its phi is still low.");
  static final Key<Duration> SILENCE_MIN =
      key(
          "silence-min",
          ValueTypes.duration("0s", "1d"),
          List.of("1s", "2s", "10s", "10s"),
          "Replaces `clients.grace-min`.");
  static final Key<Duration> SILENCE_MAX =
      key(
          "silence-max",
          ValueTypes.duration("0s", DurationText.exact(Profile.SILENCE_NANOS_MAX)),
          List.of("0s", "0s", "0s", "0s"),
          "Unless 0s, replaces `clients.silence-max` and `missed-beats-max`, also for "
              + "jobs. A value above `clients.silence-max` applies only to the profile's `ids`.");
  static final Key<Duration> BACKGROUND =
      key(
          "background-interval",
          ValueTypes.duration("0s", "1d"),
          List.of("30s", "0s", "4m", "0s"),
          "Interval of an app in the background, 0s for no change. Longer: saves battery."
              + " Shorter: faster detection.");
  static final Key<Integer> PAYLOAD_MAX =
      key(
          "payload-bytes-max",
          ValueTypes.integer(0, 4096),
          List.of("64", "256", "256", "256"),
          "Longest payload that a heartbeat may carry.");
  static final Key<Integer> LOAD_PRIORITY =
      key(
          "load-priority",
          ValueTypes.integer(0, 7),
          List.of("2", "1", "0", "0"),
          "An overloaded node assigns longer intervals, first to the profiles with the "
              + "lowest priority.");
  static final Key<List<String>> IDS =
      key(
          "ids",
          ValueTypes.prefixes(IDS_MAX),
          List.of("", "", "", ""),
          "Prefixes such as `shop/web`, `pump-` or `ESP*`. A client whose id matches gets"
              + " this profile, even if it asks for another. If a custom profile has prefixes, "
              + "no other client can use it.");

  private ProfileSettings() {}

  private static <T> Key<T> key(
      String name, ValueType<T> kind, List<String> defaults, String help) {
    Key<T> key = new Key<>(name, kind, defaults, help);
    KEYS.add(key);
    return key;
  }

  /** The options of one profile. */
  static List<Setting<?>> of(String profile) {
    return KEYS.stream().<Setting<?>>map(key -> option(profile, key)).toList();
  }

  static <T> Setting<T> option(String profile, Key<T> key) {
    int known = NAMES.indexOf(profile);
    String defaultText = key.defaults().get(known < 0 ? NAMES.indexOf(MODEL) : known);
    return new Setting<>(PREFIX + profile + "." + key.name(), key.kind(), defaultText);
  }

  /** Looks up a profile setting, even if {@code profiles.custom} does not list the profile. */
  static Optional<Setting<?>> byName(String name) {
    String profile = profileOf(name);
    if (!Profile.isName(profile)) {
      return Optional.empty();
    }
    return of(profile).stream().filter(option -> option.name().equals(name)).findFirst();
  }

  /** Returns the profile part of a setting's name, or an empty string. */
  static String profileOf(String name) {
    int dot = name.lastIndexOf('.');
    return name.startsWith(PREFIX) && dot > PREFIX.length()
        ? name.substring(PREFIX.length(), dot)
        : "";
  }

  /** Returns whether this is a valid name for a custom profile. */
  static boolean isCustom(String profile) {
    return Profile.isName(profile)
        && !NAMES.contains(profile)
        && !profile.equals(Profile.DEFAULT_NAME)
        && !profile.equals("custom");
  }

  /** Builds a profile from validated values. */
  static Profile read(String name, ConfigRules values) {
    Duration ceiling = values.of(option(name, SILENCE_MAX));
    List<String> ids = values.of(option(name, IDS));
    Duration silence = ceiling.isZero() ? values.of(Settings.CLIENTS_SILENCE_MAX) : ceiling;
    Duration background = values.of(option(name, BACKGROUND));
    return new Profile(
        name,
        intervalNanos(values.of(option(name, INTERVAL_MIN)), silence),
        intervalNanos(values.of(option(name, INTERVAL_MAX)), silence),
        values.of(option(name, DETECTION_TARGET)).toNanos(),
        values.of(option(name, SUSPECT_PHI)),
        values.of(option(name, DEAD_PHI)),
        values.of(option(name, MISSED_MIN)),
        values.of(option(name, MISSED_MAX)),
        values.of(option(name, SILENCE_MIN)).toNanos(),
        background.isZero() ? 0 : intervalNanos(background, silence),
        values.of(option(name, PAYLOAD_MAX)),
        values.of(option(name, LOAD_PRIORITY)),
        ids,
        silence.toNanos(),
        !ceiling.isZero(),
        isCustom(name) && !ids.isEmpty());
  }

  /** Keeps an interval within the global bounds, and short enough that one beat may be lost. */
  private static long intervalNanos(Duration wanted, Duration silenceMax) {
    long longest = Math.min(ClientIds.INTERVAL_MILLIS_MAX * Nanos.MILLI, silenceMax.toNanos() / 2);
    return Math.max(DerivedLimits.INTERVAL_MIN.toNanos(), Math.min(wanted.toNanos(), longest));
  }
}
