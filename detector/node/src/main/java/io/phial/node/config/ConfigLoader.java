package io.phial.node.config;

import io.phial.common.AddressCharacterException;
import io.phial.common.DurationText;
import io.phial.common.Secret;
import io.phial.node.config.YamlValue.Absent;
import io.phial.node.config.YamlValue.Mapping;
import io.phial.node.config.YamlValue.Scalar;
import io.phial.node.config.YamlValue.Sequence;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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
  private final Map<String, ConfigRules.Origin> origins = new HashMap<>();
  private final Set<String> refused = new HashSet<>();
  private final Map<String, String> environment;

  private record Given(YamlValue value, String source) {}

  private ConfigLoader(Map<String, String> environment) {
    this.environment = environment;
  }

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
    return new ConfigLoader(environment).run(file, flags, /* needsSecrets= */ true);
  }

  /** As {@link #load}, but a file with secrets may be missing. No node can run with the result. */
  public static Loaded loadWithoutSecrets(
      @Nullable Path file, Map<String, String> environment, Map<String, String> flags)
      throws ConfigException {
    return new ConfigLoader(environment).run(file, flags, /* needsSecrets= */ false);
  }

  private Loaded run(@Nullable Path file, Map<String, String> flags, boolean needsSecrets)
      throws ConfigException {
    OutboundSettings.VARIABLES.forEach(this::putCommon);
    if (file != null) {
      SettingsFile.read(file, problems)
          .forEach((name, value) -> given.put(name, new Given(value, "file " + file)));
    }
    List<String> profiles = profiles(flags);
    List<Setting<?>> options = Settings.with(profiles);
    new TreeMap<>(environment).forEach((name, text) -> putVariable(options, name, text));
    flags.forEach(this::putFlag);
    requireListed(profiles);
    boolean isComplete = problems.isEmpty();
    Map<String, Object> values = new HashMap<>();
    List<EffectiveSetting> settings = new ArrayList<>();
    options.forEach(option -> settings.add(parse(option, values)));
    resolveDataDir(values, settings);

    List<String> broken = new ArrayList<>();
    var rules = new ConfigRules(values, origins, environment, needsSecrets, broken, warnings);
    NodeConfig effective = rules.checkAndBuild();
    // A rule may only seem broken, because a setting has its default instead of the wrong value.
    broken.stream()
        .filter(problem -> refused.stream().noneMatch(problem::contains))
        .filter(problem -> isComplete || (file != null && problem.startsWith(file.toString())))
        .forEach(problems::add);
    if (effective == null || !problems.isEmpty()) {
      throw new ConfigException(problems);
    }
    return new Loaded(effective, List.copyOf(settings), List.copyOf(warnings));
  }

  /** Afterwards, the value is a directory, or empty if the node has none. */
  private void resolveDataDir(Map<String, Object> values, List<EffectiveSetting> settings) {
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
  private List<String> profiles(Map<String, String> flags) {
    Setting<List<String>> list = Settings.PROFILES_CUSTOM;
    String text = flags.getOrDefault(list.name(), environment.get(list.environmentName()));
    Given inFile = given.get(list.name());
    try {
      return list.kind()
          .parse(text != null ? text : inFile == null ? "" : textOf(list, inFile.value));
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
    Place place = source.equals(FLAG) ? Place.FLAG : new Place(source, 0);
    given.put(name, new Given(new Scalar(place, text), source));
  }

  /** Reads a variable that other programs know too. As for curl, the one in lower case wins. */
  private void putCommon(Setting<?> option, String name) {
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

  /**
   * Records the parsed value, or else a problem and the default. Returns the setting with secrets
   * masked.
   */
  private EffectiveSetting parse(Setting<?> option, Map<String, Object> values) {
    String name = option.name();
    Given found =
        given.getOrDefault(name, new Given(new Scalar(Place.FLAG, option.defaultText()), DEFAULT));
    EntrySchema<?> entries = option.kind().entries();
    int problemsBefore = problems.size();
    Object value =
        entries == null
            ? parse(option, found.value)
            : new EntryListReader<>(entries, problems).read(name, found.value);
    values.put(name, value);
    if (problems.size() > problemsBefore) {
      refused.add(name);
    }
    String shown = refused.contains(name) ? "" : show(option, found.value, value);
    var setting = new EffectiveSetting(name, shown, found.source());
    if (found.source().equals(FLAG) && setting.value().contains(Secret.MASK)) {
      refuseFlag(option);
    }
    origins.put(
        name,
        new ConfigRules.Origin(
            found.value.place(), mayBePassword(setting) ? Secret.MASK : setting.value()));
    return setting;
  }

  /** A password is easily put where the name of its file belongs. */
  private static boolean mayBePassword(EffectiveSetting setting) {
    return setting.name().matches(".*(password|secret|keys)-file")
        && !setting.source().equals(FLAG)
        && !setting.value().isEmpty()
        && !new File(setting.value().replaceFirst("(?<=[^/])/.*", "")).exists();
  }

  private Object parse(Setting<?> option, YamlValue value) {
    try {
      return option.kind().parse(textOf(option, value));
    } catch (IllegalArgumentException e) {
      List<String> ofItems = new ArrayList<>();
      if (value instanceof Sequence list && takesList(option)) {
        list.items().forEach(item -> checkItem(option, item, ofItems));
      }
      problems.addAll(ofItems.isEmpty() ? List.of(refusal(option, value, e)) : ofItems);
      return option.kind().parse(option.defaultText());
    }
  }

  private void checkItem(Setting<?> option, YamlValue item, List<String> found) {
    try {
      if (item instanceof Scalar) {
        option.kind().parse(textOf(option, item));
      } else if (!(item instanceof Absent)) {
        String problem =
            " must be a list of single values, but has %s; put a value in quotes if it contains ': '";
        found.add(
            item.place().describe(option + String.format(Locale.ROOT, problem, item.shape())));
      }
    } catch (IllegalArgumentException e) {
      found.add(refusal(option, item, e));
    }
  }

  private static boolean takesList(Setting<?> option) {
    return option.bound().contains("separated by commas")
        || option.kind().parse(option.defaultText()) instanceof List;
  }

  /** Returns a value as a flag would give it. Throws if it has another shape. */
  private String textOf(Setting<?> option, YamlValue value) {
    return switch (value) {
      case Absent _ -> "";
      case Scalar one when option.kind().holdsSecrets() -> one.text().strip();
      case Scalar one -> PrivateFiles.expandHome(one.text().strip(), environment);
      case Sequence list when takesList(option) ->
          list.items().stream().map(item -> textOf(option, item)).collect(Collectors.joining(","));
      case Sequence _, Mapping _ -> throw new IllegalArgumentException("wrong shape");
    };
  }

  private String show(Setting<?> option, YamlValue typed, Object value) {
    if (option.kind().holdsSecrets()) {
      List<?> items = value instanceof List<?> list ? list : List.of(value);
      return String.join(
          option.kind().entries() == null ? "," : "\n",
          items.stream().map(String::valueOf).toList());
    }
    return switch (value) {
      case Duration time -> DurationText.exact(time);
      case Boolean truth -> truth.toString();
      default -> textOf(option, typed);
    };
  }

  private static String refusal(Setting<?> option, YamlValue value, IllegalArgumentException e) {
    String wrong = value instanceof Scalar one ? one.text().strip() : value.shape();
    String hint = AddressCharacterException.hint(e);
    if (option.kind().holdsSecrets() && value instanceof Scalar) {
      wrong =
          Secret.MASK
              + (e instanceof InvalidListItemException item ? " (item " + item.number() + ")" : "");
      hint = Url.hintWithoutSecret(e);
    } else if (e instanceof InvalidListItemException item) {
      wrong = item.part();
    }
    return value
        .place()
        .describe(new Violation(option.name(), option.bound(), wrong).message() + hint);
  }
}
