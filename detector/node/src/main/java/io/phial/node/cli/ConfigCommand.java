package io.phial.node.cli;

import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.EffectiveSetting;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Validates and prints the effective configuration. */
@Command(
    name = "config",
    description = "Check and print the effective configuration with the source of each value.")
final class ConfigCommand implements Callable<Integer> {
  private final Map<String, String> environment;

  @Mixin private ConfigFlags flags = new ConfigFlags();

  @Option(
      names = "--no-secrets",
      description =
          "Accept that files with secrets are missing, as on a machine that only checks the settings.")
  private boolean mayLackSecrets;

  @Mixin private OutputOptions output = new OutputOptions();

  @Spec private CommandSpec spec;

  ConfigCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws ConfigException {
    ConfigLoader.Loaded loaded = flags.load(environment, mayLackSecrets);
    loaded.warnings().forEach(warning -> spec.commandLine().getErr().println("WARN " + warning));
    output.print(data(loaded), table(loaded)::render);
    return Main.OK;
  }

  private static TextTable table(ConfigLoader.Loaded loaded) {
    TextTable table = new TextTable("OPTION", "VALUE", "SOURCE");
    for (EffectiveSetting setting : loaded.settings()) {
      for (String entry : setting.value().split("\n", -1)) {
        table.row(setting.name(), entry, setting.source());
      }
    }
    return table;
  }

  private static JsonFields data(ConfigLoader.Loaded loaded) {
    JsonFields all = JsonFields.empty();
    for (EffectiveSetting setting : loaded.settings()) {
      JsonFields entry =
          JsonFields.empty().with("value", setting.value()).with("source", setting.source());
      all = all.with(setting.name(), entry.values());
    }
    return all;
  }
}
