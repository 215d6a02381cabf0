package io.phial.node.cli;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints what the cluster expects, as a file for {@code phial apply}. */
@Command(
    name = "export",
    description = {
      "Print the expectations and recurring mutes as a file for 'phial apply'.",
      "Secrets are masked, and applying a mask keeps the stored secret. What a controller manages is left out."
    })
final class ExportCommand extends QueryCommand {
  @Option(names = "--set", paramLabel = "NAME", description = "Print only the entries of this set.")
  private String set = "";

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Print only the entries with this prefix, such as shop/.")
  private String prefix = "";

  @Override
  public Integer call() throws IOException {
    String query = ApiOptions.parameter("set", set) + ApiOptions.parameter("prefix", prefix);
    try (InputStream file =
        api.download("/v1/export" + query.replaceFirst("&", "?"), "application/yaml")) {
      output.printAsItIs(new String(file.readAllBytes(), StandardCharsets.UTF_8));
    }
    return Main.OK;
  }
}
