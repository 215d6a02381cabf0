package io.phial.node.cli;

import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.Setting;
import io.phial.node.config.Settings;
import io.phial.node.config.SettingsSource;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.ISetter;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The flags that configure a node. Values stay strings until {@link ConfigLoader} validates them.
 */
@Command(abbreviateSynopsis = true)
final class ConfigFlags {
  private final Map<String, String> flags = new LinkedHashMap<>();

  @Option(names = "--config", paramLabel = "FILE", description = "YAML file of settings.")
  private @Nullable Path file;

  /** Adds a flag for each declared setting. That of a secret exists only to be refused. */
  @Spec
  void addFlags(CommandSpec command) {
    for (var setting : Settings.general()) {
      if (command.findOption(setting.flags().get(0)) == null) {
        command.addOption(flag(setting));
      }
    }
  }

  private OptionSpec flag(Setting<?> setting) {
    String value = setting.defaultText();
    boolean isSwitch = value.equals("true") || value.equals("false");
    ISetter store =
        new ISetter() {
          @Override
          public <T> T set(T text) {
            if (text != null) {
              flags.put(setting.name(), text.toString());
            }
            return text;
          }
        };
    return OptionSpec.builder(setting.flags().toArray(String[]::new))
        .type(String.class)
        .paramLabel(isSwitch ? "BOOLEAN" : "VALUE")
        .arity(isSwitch ? "0..1" : "1")
        .fallbackValue("true")
        .description(
            setting.help().replace("`", "") + (value.isEmpty() ? "" : " Default: " + value))
        .hidden(setting.isSecret())
        .setter(store)
        .build();
  }

  @Option(
      names = "--set",
      paramLabel = "OPTION=VALUE",
      description = "Any setting by its name, such as --set profiles.iot.dead-phi=9.")
  void set(Map<String, String> values) {
    flags.putAll(values);
  }

  /** As {@link #load}, for a node that follows the changes of its files. */
  SettingsSource source(Map<String, String> environment) throws ConfigException {
    return new SettingsSource(file, environment, flags);
  }

  /** Loads the configuration from the file, the environment and these flags. */
  ConfigLoader.Loaded load(Map<String, String> environment, boolean mayLackSecrets)
      throws ConfigException {
    return mayLackSecrets
        ? ConfigLoader.loadWithoutSecrets(file, environment, flags)
        : ConfigLoader.load(file, environment, flags);
  }
}
