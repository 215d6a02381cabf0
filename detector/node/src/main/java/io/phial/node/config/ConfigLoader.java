package io.phial.node.config;

import io.phial.common.AddressCharacterException;
import io.phial.common.DurationText;
import io.phial.common.Secret;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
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
  private final Map<String, Given> given = new HashMap<>();
  private final Map<String, String> quoted = new HashMap<>();

  /** A text from a file or the environment may be a password in the wrong setting. */
  private record Given(Secret text, String source) {
    /** Whether an error may show this part: a flag, a number, or a path whose start exists. */
    boolean mayQuote(String part) {
      return source.equals(FLAG)
          || source.equals(DEFAULT)
          || part.matches("|-?[0-9.:]{1,10}[a-z]{0,2}")
          || new File(part.replaceFirst("(?<=[^/])/.*", "")).exists();
    }
  }

  private ConfigLoader() {}

  /**
   * A validated configuration.
   *
   * @param config the settings
   * @param settings every option with its value and source, in the order of the documentation
   * @param warnings messages to log once logging is set up; they contain no secrets
   */
  public record Loaded(NodeConfig config, List<EffectiveSetting> settings, List<String> warnings) {
    /** Returns whether no file, variable or flag has given this setting a value. */
    public boolean isDefault(Setting<?> option) {
      return settings.stream()
          .anyMatch(it -> it.name().equals(option.name()) && it.source().equals(DEFAULT));
    }
  }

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
    OutboundSettings.VARIABLES.forEach((option, name) -> putCommon(option, name, environment));
    inFile.forEach((name, text) -> put(name, text, "file " + file));
    new TreeMap<>(environment).forEach((name, text) -> putVariable(options, name, text));
    flags.forEach(this::putFlag);
    requireListed(profiles);
    Map<String, Object> values = new HashMap<>();
    List<EffectiveSetting> settings = new ArrayList<>();
    options.forEach(option -> settings.add(parse(option, values)));
    if (problems.isEmpty()) {
      resolveDataDir(environment, values, settings);
    }
    ConfigRules rules = new ConfigRules(values, quoted, problems, warnings);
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

  /** Afterwards, the value is a directory, or empty if the node has none. */
  private void resolveDataDir(
      Map<String, String> environment,
      Map<String, Object> values,
      List<EffectiveSetting> settings) {
    String name = Settings.NODE_DATA_DIR.name();
    if ("".equals(values.get(name))) {
      String cluster = String.valueOf(values.get(Settings.CLUSTER_NAME.name()));
      UnaryOperator<String> ofNode =
          node -> StateDirectory.of(environment, System.getProperty("os.name"), cluster, node);
      String id = String.valueOf(values.get(Settings.NODE_ID.name()));
      if (!given.containsKey(Settings.NODE_ID.name())) {
        id = StateDirectory.earlierId(Path.of(ofNode.apply(id)), id).orElse(id);
        putDefault(Settings.NODE_ID.name(), id, values, settings);
        warnings.addAll(StateDirectory.warnings(Path.of(ofNode.apply(id)), id));
      }
      putDefault(name, ofNode.apply(id), values, settings);
    }
    values.replace(name, StateDirectory.NONE, "");
  }

  private static void putDefault(
      String name, String value, Map<String, Object> values, List<EffectiveSetting> settings) {
    values.put(name, value);
    settings.replaceAll(
        it -> it.name().equals(name) ? new EffectiveSetting(name, value, DEFAULT) : it);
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
        .map(name ->
            "profiles.custom must list %s because profiles.%s is configured".formatted(name, name))
        .forEach(problems::add);
  }

  private void put(String name, String text, String source) {
    given.put(name, new Given(Secret.of(text.strip()), source));
  }

  /** Reads a variable that other programs know too. As for curl, the one in lower case wins. */
  private void putCommon(Setting<?> option, String name, Map<String, String> environment) {
    for (String spelling : List.of(name, name.toLowerCase(Locale.ROOT))) {
      String text = environment.getOrDefault(spelling, "");
      if (!text.isBlank()) {
        put(option.name(), text, "environment " + spelling);
      }
    }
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
    if (Settings.byName(name).isEmpty()) {
      problems.add("unknown option " + Secret.quote(name) + Settings.advice(name, Setting::name));
    } else {
      put(name, text, FLAG);
    }
  }

  private void refuseFlag(Setting<?> option) {
    String file = Settings.byName(option + "-file").isPresent() ? ", " + option + "-file" : "";
    String why = " must be given by a file or the environment, because other users can read flags";
    problems.add(option + why + "; use " + option.environmentName() + file + " or --config");
  }

  /** Records the parsed value or a problem. Returns the setting with secrets masked. */
  private EffectiveSetting parse(Setting<?> option, Map<String, Object> values) {
    String name = option.name();
    Given found = given.getOrDefault(name, new Given(Secret.of(option.defaultText()), DEFAULT));
    try {
      values.put(name, option.kind().parse(found.text().text()));
    } catch (IllegalArgumentException e) {
      problems.add(refusal(option, found, e));
      return new EffectiveSetting(name, "", found.source());
    }
    var setting = new EffectiveSetting(name, show(option, found, values.get(name)), found.source());
    if (found.source().equals(FLAG) && setting.value().contains(Secret.MASK)) {
      refuseFlag(option);
    }
    boolean isText = values.get(name) instanceof String || values.get(name) instanceof List;
    boolean isSafe = !isText || option.kind().holdsSecrets() || found.mayQuote(setting.value());
    quoted.put(name, isSafe ? setting.value() : Secret.MASK);
    return setting;
  }

  private static String show(Setting<?> option, Given found, Object value) {
    if (option.kind().holdsSecrets()) {
      List<?> items = value instanceof List<?> list ? list : List.of(value);
      return String.join(",", items.stream().map(String::valueOf).toList());
    }
    return value instanceof Duration time ? DurationText.exact(time) : found.text().text();
  }

  private static String refusal(Setting<?> option, Given found, IllegalArgumentException e) {
    String wrong = e instanceof InvalidListItemException item ? item.part() : found.text().text();
    String hint =
        option.equals(Settings.EXPECT_IDS) && e.getCause() != null
            ? ": " + Secret.quote(String.valueOf(e.getCause().getMessage()))
            : AddressCharacterException.hint(e);
    if (option.kind().holdsSecrets() || !found.mayQuote(wrong)) {
      String at = e instanceof InvalidListItemException item ? " (item " + item.number() + ")" : "";
      wrong = Secret.MASK + at;
      hint = hint.replaceFirst("(?s)( at position |, was |: \").*", "");
    }
    String from = found.source().equals(FLAG) ? "" : " (" + found.source() + ")";
    return new Violation(option.name(), option.bound(), wrong).message() + hint + from;
  }
}
