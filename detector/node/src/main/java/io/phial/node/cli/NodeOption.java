package io.phial.node.cli;

import io.phial.client.access.NodeList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/**
 * Where a command finds the nodes. A URL, a host and {@code HOST:TCP-PORT:HTTP-PORT} work for every
 * command. In {@code HOST:PORT}, the port is the one that the command uses.
 */
final class NodeOption {
  static final String VARIABLE = "PHIAL_NODE";

  private static final Pattern HOST_AND_PORTS =
      Pattern.compile("(tls://)?(\\[[^\\]]+]|[^:/]+)(?::(\\d+):(\\d+))?");

  private String given;
  private String source = VARIABLE;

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
  }

  /** Returns the option or the variable that a message should name. */
  String source() {
    return source;
  }

  private Stream<String> addresses() {
    // An address copied from the live page ends in a fragment.
    return Stream.of((given.isBlank() ? "127.0.0.1" : given).split(",", -1))
        .map(address -> address.strip().replaceFirst("/*(#.*)?$", ""));
  }

  /** Returns the URLs of the APIs. They are not checked yet. */
  List<String> apis() {
    return addresses().map(NodeOption::api).toList();
  }

  private static String api(String address) {
    Matcher parts = HOST_AND_PORTS.matcher(address);
    if (parts.matches() && (parts.group(1) == null || parts.group(4) != null)) {
      String port = Objects.requireNonNullElse(parts.group(4), "8080");
      return (parts.group(1) == null ? "http://" : "https://") + parts.group(2) + ":" + port;
    }
    return address.contains("://") ? address : "http://" + address;
  }

  /** Returns where beats go, as the SDK takes it. The addresses are not checked yet. */
  List<String> beats() {
    return addresses()
        .map(address -> address.replaceFirst("^((?:tls://)?(?:\\[.+]|[^:/]+):\\d+):\\d+$", "$1"))
        .map(address -> address.replaceFirst("^(\\[.+]|[^:]+)$", "$0:7070"))
        .toList();
  }

  /** Returns whether a client can use HTTP. An address with one port names only that of TCP. */
  boolean hasApis() {
    return addresses()
        .allMatch(one -> NodeList.isUrl(one) || HOST_AND_PORTS.matcher(one).matches());
  }
}
