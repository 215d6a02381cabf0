package io.phial.agent;

import io.phial.Endpoint;
import io.phial.client.access.NodeList;
import io.phial.common.AddressCharacterException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of a node, or of all nodes behind a DNS name, as the SDK takes them.
 *
 * @param beats where beats go
 * @param api the HTTP API
 */
record NodeAddress(String beats, String api) {
  static final int TCP_PORT_DEFAULT = 7070;
  static final int HTTP_PORT_DEFAULT = 8080;
  private static final String TLS = "tls://";
  private static final int NODES_MAX = 64;
  private static final Pattern FORM =
      Pattern.compile("(\\[[0-9A-Fa-f:.]+]|[A-Za-z0-9._-]{1,253})(?::(\\d{1,5})(?::(\\d{1,5}))?)?");

  @Override
  public String toString() {
    return beats;
  }

  /**
   * Parses a comma-separated list.
   *
   * @throws IllegalArgumentException if the list is malformed
   */
  static List<NodeAddress> parse(String text) {
    List<String> all = Stream.of(text.split(",", -1)).map(String::strip).toList();
    if (all.stream().allMatch(NodeList::isUrl)
        && NodeList.ofApis(all).endpoints().size() <= NODES_MAX) {
      return all.stream().map(url -> new NodeAddress(url, url)).toList();
    }
    List<NodeAddress> found = new ArrayList<>();
    boolean tls = text.contains(TLS);
    for (String part : all) {
      String address = part.replaceFirst("^" + TLS, "");
      AddressCharacterException.checkHost(address);
      Matcher form = FORM.matcher(address);
      // TLS ports have no defaults, and a failover must not drop the encryption.
      if (!form.matches() || (tls && (form.group(3) == null || !part.contains(TLS)))) {
        throw new IllegalArgumentException("malformed node address");
      }
      Endpoint beats = endpoint(form.group(1), form.group(2), TCP_PORT_DEFAULT);
      Endpoint api = endpoint(form.group(1), form.group(3), HTTP_PORT_DEFAULT);
      found.add(new NodeAddress((tls ? TLS : "") + beats, (tls ? "https://" : "") + api));
    }
    if (found.size() > NODES_MAX) {
      throw new IllegalArgumentException("too many nodes");
    }
    return List.copyOf(found);
  }

  private static Endpoint endpoint(String host, @Nullable String port, int whenAbsent) {
    return Endpoint.parse(host + ":" + (port == null ? String.valueOf(whenAbsent) : port));
  }
}
