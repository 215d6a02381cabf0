package io.phial.node.config;

import io.phial.common.Secret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Loads a running node's settings again once their files have changed. Thread-safe. */
public final class SettingsSource {
  /** The settings that take effect without a restart. */
  private static final Set<String> RELOADED =
      Stream.of(
              Settings.EXPECTATIONS,
              Settings.MUTES,
              Settings.EXPECT_IDS,
              Settings.PROBE_TARGETS,
              Settings.ALERTS_RECEIVERS,
              Settings.ALERTS_RECEIVERS_FILE,
              Settings.ALERTS_WATCHDOG_URL)
          .map(Setting::name)
          .collect(Collectors.toSet());

  /**
   * The files with secrets that only a start reads. Keys and certificates have their own reloads.
   */
  private static final List<Setting<String>> READ_AT_START =
      List.of(
          Settings.BROKER_PASSWORD_FILE,
          Settings.WEBHOOKS_SECRET_FILE,
          Settings.AUTH_SIGN_IN_SECRET_FILE);

  private final Map<String, Secret> secretsAtStart;
  private volatile Map<String, Secret> latestSecrets;
  private final @Nullable Path file;
  private final Map<String, String> environment;
  private final Map<String, String> flags;
  private final ConfigLoader.Loaded first;
  private volatile ConfigLoader.Loaded latest;
  private volatile boolean isAsked;
  private volatile @Nullable ConfigException failure;
  private List<String> loadedStamps;
  private List<String> seenStamps = List.of();

  /** Loads the settings for the first time; see {@link ConfigLoader#load}. */
  public SettingsSource(
      @Nullable Path file, Map<String, String> environment, Map<String, String> flags)
      throws ConfigException {
    this.file = file;
    this.environment = environment;
    this.flags = flags;
    first = ConfigLoader.load(file, environment, flags);
    latest = first;
    secretsAtStart = secretsOf(first);
    latestSecrets = secretsAtStart;
    // A file may have changed since it was read, so the first poll that finds any reads it again.
    loadedStamps = List.of();
  }

  /** Returns the settings that were last loaded without an error. */
  public ConfigLoader.Loaded latest() {
    return latest;
  }

  /** Returns the settings that are in effect. */
  public List<EffectiveSetting> effective() {
    Map<String, EffectiveSetting> now = byName(latest);
    return first.settings().stream()
        .map(one -> RELOADED.contains(one.name()) ? now.getOrDefault(one.name(), one) : one)
        .toList();
  }

  /** Returns the names of the settings whose new values wait for a restart. */
  public List<String> awaitingRestart() {
    Map<String, EffectiveSetting> now = byName(latest);
    return first.settings().stream()
        .filter(one -> !RELOADED.contains(one.name()))
        .filter(one ->
            !now.getOrDefault(one.name(), one).value().equals(one.value())
                || !Objects.equals(secretsAtStart.get(one.name()), latestSecrets.get(one.name())))
        .map(EffectiveSetting::name)
        .toList();
  }

  private static Map<String, Secret> secretsOf(ConfigLoader.Loaded loaded) {
    return READ_AT_START.stream()
        .collect(Collectors.toMap(Setting::name, it -> PrivateFiles.read(loaded.config().get(it))));
  }

  private static Map<String, EffectiveSetting> byName(ConfigLoader.Loaded loaded) {
    return loaded.settings().stream().collect(Collectors.toMap(EffectiveSetting::name, one -> one));
  }

  /** Makes the next poll load the settings, even if only a file that they name has changed. */
  public void ask() {
    isAsked = true;
  }

  /**
   * Returns whether it has loaded the settings again. A changed file must be the same in two polls,
   * because an editor may have written only half of it. Blocks.
   *
   * @throws ConfigException for as long as the files are wrong
   */
  public synchronized boolean poll() throws ConfigException {
    List<String> stamps = stamps();
    boolean isSteady = stamps.equals(seenStamps);
    seenStamps = stamps;
    if (isSteady && (isAsked || failure != null || !stamps.equals(loadedStamps))) {
      isAsked = false;
      try {
        ConfigLoader.Loaded loaded = ConfigLoader.load(file, environment, flags);
        if (stamps.equals(stamps())) {
          latest = loaded;
          latestSecrets = secretsOf(loaded);
          loadedStamps = stamps;
          failure = null;
          return true;
        }
      } catch (ConfigException e) {
        failure = e;
      }
    }
    ConfigException wrong = failure;
    if (wrong != null) {
      throw wrong;
    }
    return false;
  }

  private List<String> stamps() {
    NodeConfig config = latest.config();
    Stream<String> ofEntries =
        Stream.of(Settings.EXPECTATIONS, Settings.EXPECT_IDS, Settings.PROBE_TARGETS)
            .flatMap(list -> config.get(list).stream())
            .map(one -> PrivateFiles.expandHome(one.secretFile(), environment));
    return Stream.of(
            Stream.of(Objects.toString(file, ""), config.get(Settings.ALERTS_RECEIVERS_FILE)),
            READ_AT_START.stream().map(config::get),
            ofEntries)
        .flatMap(names -> names)
        .filter(name -> !name.isEmpty())
        .map(SettingsSource::stamp)
        .toList();
  }

  private static String stamp(String name) {
    try {
      var attributes = Files.readAttributes(Path.of(name), BasicFileAttributes.class);
      return attributes.fileKey() + " " + attributes.lastModifiedTime() + " " + attributes.size();
    } catch (IOException e) {
      return "unreadable";
    }
  }
}
