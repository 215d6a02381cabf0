package io.phial.node.cli;

import io.phial.node.config.JsonSchemas;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Prints a JSON Schema for editors. */
@Command(
    name = "schema",
    description = "Print the JSON Schema of the files for 'phial apply', for your editor.")
final class SchemaCommand implements Callable<Integer> {
  @Option(names = "--settings", description = "Print that of a node's settings instead.")
  private boolean isOfSettings;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() {
    var schema = isOfSettings ? JsonSchemas.ofSettings() : JsonSchemas.ofDeclarations();
    spec.commandLine().getOut().println(new JsonFields(schema).toJson(true));
    return Main.OK;
  }
}
