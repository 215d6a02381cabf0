package io.phial.node.config;

import io.phial.core.DurationText;
import io.phial.core.wire.AddressCharacterException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Loads the configuration from defaults, the file, the environment and flags. Later sources
 * override earlier ones. This class and {@link ConfigRules} validate all settings before anything
 * starts.
 */
public final class ConfigLoader {
  private static final String DEFAULT = "default";
  private static final String FLAG = "flag";

  /**
   * The variables of the command line and the agent, and those that Kubernetes injects for a
   * service named phial-something.
   */
  private static final Pattern FOREIGN_VARIABLE =
      Pattern.compile(
          "PHIAL_NODE|PHIAL_JAVA_OPTS|PHIAL_TOKEN(_FILE)?|PHIAL_CA_FILE|PHIAL_AGENT_.*"
              + "|.*_SERVICE_(HOST|PORT(_.+)?)|.*_PORT_[0-9]+_(TCP|UDP|SCTP)(_.+)?");

  private final List<String> problems = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private final Map<String, EffectiveSetting> given = new HashMap<>();

  private ConfigLoader() {}

  /**
   * A validated configuration.
   *
   * @param config the settings
   * @param settings every option with its value and source, in the order of the documentation
   * @param warnings messages to log once logging is set up; they contain no secrets
   */
  public record Loaded(NodeConfig config, List<EffectiveSetting> settings, List<String> warnings) {}

  /**
   * Loads and validates the configuration.
   *
   * @param file a YAML file, or null for none
   * @param environment the process environment
   * @param flags values by option name
   * @throws ConfigException listing all problems
   */
  public static Loaded load(
      @Nullable Path file, Map<String, String> environment, Map<String, String> flags)
      throws ConfigException {
    return new ConfigLoader().run(file, environment, flags);
  }

  private Loaded run(
      @Nullable Path file, Map<String, String> environment, Map<String, String> flags)
      throws ConfigException {
    Map<String, String> inFile = file == null ? Map.of() : YamlFile.read(file, problems);
    List<String> profiles = profiles(inFile, environment, flags);
    List<Setting<?>> options = Settings.with(profiles);
    inFile.forEach((name, text) -> put(name, text, "file " + file));
    new TreeMap<>(environment).forEach((name, text) -> putVariable(options, name, text));
    flags.forEach(this::putFlag);
    requireListed(profiles);
    Map<String, Object> values = new HashMap<>();
    List<EffectiveSetting> settings = new ArrayList<>();
    options.forEach(option -> settings.add(parse(option, values)));
    ConfigRules rules = new ConfigRules(values, settings, problems, warnings);
    if (problems.isEmpty()) {
      rules.check();
    }
    if (problems.isEmpty()) {
      NodeConfig effective = rules.build();
      // Reading a secret file can still fail.
      if (problems.isEmpty()) {
        return new Loaded(effective, List.copyOf(settings), List.copyOf(warnings));
      }
    }
    throw new ConfigException(problems);
  }

  /** Reads the custom profile names, which determine what other settings exist. */
  private static List<String> profiles(
      Map<String, String> file, Map<String, String> environment, Map<String, String> flags) {
    Setting<List<String>> list = Settings.PROFILES_CUSTOM;
    String text = file.getOrDefault(list.name(), list.defaultText());
    text = environment.getOrDefault(list.environmentName(), text);
    text = flags.getOrDefault(list.name(), text);
    try {
      return list.kind().parse(text);
    } catch (IllegalArgumentException e) {
      // Reported later, when all values are parsed.
      return List.of();
    }
  }

  private void requireListed(List<String> profiles) {
    given.keySet().stream()
        .map(ProfileSettings::profileOf)
        .filter(name -> ProfileSettings.isCustom(name) && !profiles.contains(name))
        .distinct()
        .map(
            name ->
                "profiles.custom must list %s because profiles.%s is configured"
                    .formatted(name, name))
        .forEach(problems::add);
  }

  private void put(String name, String text, String source) {
    given.put(name, new EffectiveSetting(name, text.strip(), source));
  }

  private void putVariable(List<Setting<?>> options, String name, String text) {
    if (!name.startsWith(Settings.ENVIRONMENT_PREFIX)) {
      return;
    }
    Optional<Setting<?>> option =
        options.stream().filter(known -> known.environmentName().equals(name)).findFirst();
    // For a service named phial-http, Kubernetes sets PHIAL_HTTP_PORT=tcp://10.0.0.1:8080.
    if (name.endsWith("_PORT") && text.matches("(tcp|udp|sctp)://.*")) {
      if (option.isPresent()) {
        warnings.add(name + " is ignored: it looks like a Kubernetes service link (" + text + ")");
      }
    } else if (option.isPresent()) {
      put(option.get().name(), text, "environment " + name);
    } else if (name.startsWith("PHIAL_PROFILES_")) {
      problems.add(
          name
              + " is not a setting; check its spelling, and list a new profile in profiles.custom");
    } else if (!FOREIGN_VARIABLE.matcher(name).matches()) {
      problems.add(name + " is not a setting" + Settings.advice(name, Setting::environmentName));
    }
  }

  private void putFlag(String name, String text) {
    Optional<Setting<?>> option = Settings.byName(name);
    if (option.isEmpty()) {
      problems.add("unknown option " + name + Settings.advice(name, Setting::name));
    } else if (option.get().isSecret()) {
      problems.add(
          name
              + " must be given by a file or the environment, was given as a flag"
              + " (every user of this machine can read flags)");
    } else {
      put(name, text, FLAG);
    }
  }

  /** Records the parsed value or a problem. Returns the setting with secrets masked. */
  private EffectiveSetting parse(Setting<?> option, Map<String, Object> values) {
    String name = option.name();
    EffectiveSetting found =
        given.getOrDefault(name, new EffectiveSetting(name, option.defaultText(), DEFAULT));
    String source = found.source();
    String shown = option.isSecret() && !found.value().isEmpty() ? Secret.MASK : found.value();
    try {
      values.put(name, option.kind().parse(found.value()));
    } catch (IllegalArgumentException e) {
      String wrong = e instanceof InvalidListItemException list ? list.part() : shown;
      String from = source.equals(FLAG) || source.equals(DEFAULT) ? "" : " (" + source + ")";
      String hint =
          option.equals(Settings.EXPECT_IDS) && e.getCause() != null
              ? ": " + e.getCause().getMessage()
              : AddressCharacterException.hint(e);
      problems.add(new Violation(name, option.bound(), wrong).message() + hint + from);
    }
    if (values.get(name) instanceof Duration duration) {
      shown = DurationText.exact(duration);
    } else if (values.get(name) instanceof List<?> urls
        && urls.stream().anyMatch(url -> url instanceof SecretUrl || url instanceof Receiver)) {
      shown = String.join(",", urls.stream().map(String::valueOf).toList());
    }
    return new EffectiveSetting(name, shown, source);
  }
}
