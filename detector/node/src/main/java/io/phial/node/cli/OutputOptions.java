package io.phial.node.cli;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints a command's result in the format that {@code --output} selects. */
final class OutputOptions {
  /** In lower case, as users type them and shells complete them. */
  enum Format {
    table,
    json,
    yaml
  }

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "Output format: table (default), json or yaml.")
  private Format format = Format.table;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  private @Nullable Terminal terminal;

  /** Prints the data, or the text for people. */
  void print(JsonFields data, Function<Terminal, String> text) {
    print(data, text, false);
  }

  private void print(JsonFields data, Function<Terminal, String> text, boolean isStream) {
    if (terminal == null) {
      terminal = Terminal.of(Terminal.isAttached(), System.getenv());
    }
    String printed =
        switch (format) {
          case table -> text.apply(terminal);
          case json -> escapeLines(data.toJson(!isStream && Terminal.isAttached()));
          case yaml -> YamlWriter.write(data, isStream);
        };
    spec.commandLine().getOut().print(printed);
    spec.commandLine().getOut().flush();
  }

  /** Prints a file that has a format of its own. */
  void printAsItIs(String file) {
    spec.commandLine().getOut().print(file);
    spec.commandLine().getOut().flush();
  }

  /** Prints one of many results, as one line of JSON or one YAML document. */
  void printNext(JsonFields data, Function<Terminal, String> text) {
    print(data, text, true);
  }

  // JSON itself allows C1 controls and direction overrides in strings.
  private static String escapeLines(String json) {
    return String.join("\n", json.lines().map(Terminal::escape).toList()) + "\n";
  }

  /** A separate class, so that other formats do not load SnakeYAML. */
  private static final class YamlWriter {
    static String write(JsonFields data, boolean isStream) {
      DumperOptions options = new DumperOptions();
      options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
      options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
      options.setAllowUnicode(false);
      options.setSplitLines(false);
      options.setExplicitStart(isStream);
      return new Yaml(options).dump(data.values());
    }
  }
}
