package io.phial.node.cli;

import io.phial.client.access.GivenNodes;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** Where a command finds the nodes. {@link GivenNodes} reads the addresses. */
final class NodeOption {
  static final String VARIABLE = "PHIAL_NODE";

  private String given;
  private String source = VARIABLE;
  private @Nullable GivenNodes nodes;

  NodeOption(Map<String, String> environment) {
    given = environment.getOrDefault(VARIABLE, "");
  }

  @Option(
      names = {"--node", "--nodes"},
      paramLabel = "ADDRESS",
      description = {
        "A URL such as https://example.com/phial, or HOST[:PORT]. Separate several with commas.",
        "Default: " + VARIABLE + " or 127.0.0.1"
      })
  void node(String addresses) {
    given = addresses;
    source = "--node";
    nodes = null;
  }

  /** Returns the option or the variable that a message should name. */
  String source() {
    return source;
  }

  /**
   * Returns the nodes.
   *
   * @throws IllegalArgumentException with a message that can follow {@link #source}
   */
  GivenNodes nodes() {
    if (nodes == null) {
      nodes = GivenNodes.parse(given.isBlank() ? "127.0.0.1" : given);
    }
    return nodes;
  }

  /** Returns the URLs of the APIs. A wrong address is a usage error. */
  List<String> apis(CommandLine command) {
    try {
      return nodes().apis();
    } catch (IllegalArgumentException e) {
      throw misuse(command, e);
    }
  }

  /** Words the refusal of an address, or of a list of them. */
  ParameterException misuse(CommandLine command, IllegalArgumentException refusal) {
    String problem = String.valueOf(refusal.getMessage()).replaceFirst("^nodes ", "");
    return new ParameterException(command, source + " " + problem, refusal);
  }
}
