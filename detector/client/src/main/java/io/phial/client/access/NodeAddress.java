package io.phial.client.access;

import io.phial.Endpoint;
import io.phial.common.AddressCharacterException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One address of a node, as a user gives it to a command or the agent. Immutable.
 *
 * @param beats where heartbeats go, as the SDK takes it
 * @param api the URL of the HTTP API; empty for {@code tls://HOST:PORT}, which names none
 * @param eitherPort for {@code HOST:PORT}, which may be either port; otherwise null
 */
public record NodeAddress(String beats, String api, @Nullable Endpoint eitherPort) {
  private static final int TCP_PORT = 7070;
  private static final int HTTP_PORT = 8080;

  private static final Pattern FORM =
      Pattern.compile(
          "(?<scheme>https?://|tls://|)(?<host>\\[[0-9A-Fa-f:.]+(?:%[\\w.-]+)?]|[\\w.-]{1,253})"
              + "(?::(?<port>\\d{1,5})(?::(?<second>\\d{1,5}))?)?(?<path>/[^?]*|)");

  /**
   * Reads a URL, {@code HOST[:PORT]}, {@code [tls://]HOST:TCP-PORT:HTTP-PORT} or {@code
   * tls://HOST:PORT}.
   *
   * @throws IllegalArgumentException with a message that can follow the name of an option
   */
  public static NodeAddress parse(String text) {
    // An address copied from the dashboard ends in a fragment.
    String address = text.strip().replaceFirst("(?s)#.*", "").replaceFirst("(?<!/)/+$", "");
    try {
      return read(address);
    } catch (IllegalArgumentException e) {
      String hint =
          address.matches(".*[@?].*")
              ? "; pass a token with --token-file or PHIAL_TOKEN"
              : address.matches("[0-9A-Fa-f:]*::[0-9A-Fa-f:.]+")
                  ? "; put an IPv6 address in brackets"
                  : "";
      throw new IllegalArgumentException(
          "must be a URL or host:port, was "
              + (address.isEmpty() ? "empty" : address)
              + AddressCharacterException.hint(e)
              + hint,
          e);
    }
  }

  private static NodeAddress read(String address) {
    AddressCharacterException.checkHost(
        address.replaceFirst("^\\w+://", "").replaceFirst("(?s)[/?].*", ""));
    Matcher form = FORM.matcher(address);
    require(form.matches());
    String scheme = form.group("scheme");
    String host = form.group("host");
    String port = form.group("port");
    String second = form.group("second");
    Endpoint first = Endpoint.parse(host + ":" + (port == null ? TCP_PORT : port));
    if (scheme.startsWith("http") || !form.group("path").isEmpty()) {
      require(second == null && !scheme.equals("tls://"));
      String url = checked(scheme.isEmpty() ? "http://" + address : address);
      return new NodeAddress(url, url, null);
    } else if (second != null) {
      String api =
          (scheme.isEmpty() ? "http://" : "https://") + Endpoint.parse(host + ":" + second);
      return new NodeAddress(scheme + first, checked(api), null);
    } else if (!scheme.isEmpty()) {
      // TLS ports have no defaults.
      require(port != null);
      return new NodeAddress(scheme + first, "", null);
    }
    return port == null
        ? new NodeAddress(first.toString(), checked(usualApi(first)), null)
        : new NodeAddress(first.toString(), checked("http://" + first), first);
  }

  /** Returns the URL of the API of a node of which only the port for heartbeats is given. */
  static String usualApi(Endpoint beats) {
    return "http://" + new Endpoint(beats.host(), HTTP_PORT);
  }

  private static String checked(String url) {
    try {
      return new URI(url).toString();
    } catch (URISyntaxException e) {
      throw e.getIndex() >= 0 && e.getIndex() < url.length()
          ? new AddressCharacterException(url, e.getIndex())
          : new IllegalArgumentException(e.getReason());
    }
  }

  private static void require(boolean holds) {
    if (!holds) {
      throw new IllegalArgumentException("malformed node address");
    }
  }
}
