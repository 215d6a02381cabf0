package io.phial.node.importer;

import io.phial.common.DurationText;
import io.phial.common.Secret;
import io.phial.node.config.ForeignYaml;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Translates the call that a Gatus endpoint makes. */
final class GatusProbe {
  private static final Duration USUAL_INTERVAL = Duration.ofMinutes(1);
  private static final Duration USUAL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration INTERVAL_MAX = Duration.ofDays(1);
  private static final Duration TIMEOUT_MAX = Duration.ofMinutes(1);

  /** The scheme, the user, the host with its port, and the rest without a fragment. */
  private static final Pattern URL =
      Pattern.compile("(?s)([A-Za-z]++)://(?:([^/?#]*)@)?([^/?#]*+)([^#]*+).*");

  private static final Pattern SECRET_QUERY =
      Pattern.compile(
          "(?i)(token|key|secret|pass(word|wd)?|pwd|auth|sig(nature)?|credentials?|jwt)=");

  private GatusProbe() {}

  /** Throws {@link IllegalArgumentException} if no probe of Phial would check the same thing. */
  static void read(Draft draft, ForeignYaml endpoint) {
    if (!endpoint.get("dns").isAbsent()) {
      throw new IllegalArgumentException("Phial has no DNS probe");
    }
    Matcher url = URL.matcher(GatusValues.known(endpoint, "url"));
    if (!url.matches()) {
      throw new IllegalArgumentException("url must begin with a scheme such as https://");
    }
    String scheme = url.group(1).toLowerCase(Locale.ROOT);
    String address = url.group(3);
    switch (scheme) {
      case "http", "https" -> readHttp(draft, endpoint, scheme, url);
      case "tcp", "grpc", "grpcs" -> draft.options.put("url", scheme + "://" + address);
      case "tls", "starttls" -> onlyConnects(draft, scheme, address, "");
      case "ssh" -> onlyConnects(draft, scheme, address, ":22");
      case "ws" -> onlyConnects(draft, scheme, address, ":80");
      case "wss" -> onlyConnects(draft, scheme, address, ":443");
      default -> throw new IllegalArgumentException("Phial has no probe for " + scheme + "://");
    }
    if (scheme.equals("tcp") && !endpoint.get("body").text().isEmpty()) {
      draft.weaker("Phial sends no body to a TCP port");
    }
    ForeignYaml client = endpoint.get("client");
    var conditions = new GatusConditions(draft, scheme);
    endpoint.get("conditions").items().forEach(condition -> conditions.add(condition.text()));
    conditions.finish(GatusValues.truth(client, "ignore-redirect", false));
    readClient(draft, client, scheme);
    readTimes(
        draft, endpoint, conditions.limit(GatusValues.duration(client, "timeout", USUAL_TIMEOUT)));
  }

  private static void onlyConnects(Draft draft, String scheme, String address, String usualPort) {
    draft.options.put("url", "tcp://" + address + (address.matches(".*:\\d+") ? "" : usualPort));
    draft.weaker(
        "Phial has no probe for "
            + scheme
            + "://, and checks only that the port accepts a connection");
  }

  private static void readHttp(Draft draft, ForeignYaml endpoint, String scheme, Matcher url) {
    String method = GatusValues.known(endpoint, "method").toUpperCase(Locale.ROOT);
    if (!method.matches("|GET|HEAD")) {
      throw new IllegalArgumentException("a probe sends only GET, and this needs " + method);
    } else if (!endpoint.get("body").text().isEmpty()
        || GatusValues.truth(endpoint, "graphql", false)) {
      throw new IllegalArgumentException("a probe sends no body");
    } else if (SECRET_QUERY.matcher(url.group(4)).find()) {
      throw new IllegalArgumentException(
          "the query of its URL seems to hold a secret, which must not go into the file; send it as a header, or add the probe with 'phial expect'");
    } else if (method.equals("HEAD")) {
      draft.note("the probe sends GET, not HEAD");
    }
    draft.options.put("url", scheme + "://" + url.group(3) + url.group(4).replace(" ", "%20"));
    List<String> lines = new ArrayList<>();
    if (url.group(2) != null) {
      lines.add("user=" + decoded(url.group(2)) + (url.group(2).contains(":") ? "" : ":"));
    }
    endpoint
        .get("headers")
        .pairs()
        .forEach((name, value) -> {
          if (value.text().isBlank() || name.matches("(?i)connection|content-length")) {
            draft.note("the header " + name + " is not sent");
          } else {
            lines.add(name + ": " + value.text().strip());
          }
        });
    if (lines.stream().anyMatch(line -> line.lines().count() > 1)) {
      throw new IllegalArgumentException("a header must be one line");
    }
    String text = String.join("\n", lines);
    GatusValues.variables(text)
        .forEach(name ->
            draft.note(
                "a header has the environment variable "
                    + name
                    + "; put its value into the entry's secret file"));
    draft.secret = Secret.of(GatusValues.unmarked(text));
  }

  private static String decoded(String user) {
    try {
      return URLDecoder.decode(user.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException _) {
      // The decoder's own words quote the password.
      throw new IllegalArgumentException("the user in url must be percent-encoded");
    }
  }

  private static void readClient(Draft draft, ForeignYaml client, String scheme) {
    boolean isHttp = scheme.startsWith("http");
    client
        .pairs()
        .forEach((key, value) -> {
          switch (value.isAbsent() ? "timeout" : key) {
            case "timeout", "ignore-redirect" -> {}
            case "oauth2", "identity-aware-proxy", "tunnel" ->
                throw new IllegalArgumentException("a probe cannot use client." + key);
            case "tls" -> {
              if (!value.get("certificate-file").isAbsent()) {
                throw new IllegalArgumentException("a probe has no client certificate");
              }
            }
            case "insecure" -> {
              if ((isHttp || scheme.equals("grpcs")) && GatusValues.truth(client, key, false)) {
                draft.note(
                    "Phial always verifies certificates; add this one's CA to outbound.ca-file");
              }
            }
            case "proxy-url" -> {
              if (isHttp) {
                draft.options.put("proxy", "true");
                draft.note(
                    "the probe goes through the nodes' proxy, not client.proxy-url; set that proxy in their settings");
              }
            }
            case "store-cookies" -> draft.note("a probe keeps cookies only until its call ends");
            default -> draft.weaker("a probe cannot use client." + GatusValues.unmarked(key));
          }
        });
  }

  private static void readTimes(Draft draft, ForeignYaml endpoint, Duration timeout) {
    Duration interval = GatusValues.duration(endpoint, "interval", USUAL_INTERVAL);
    if (interval.compareTo(INTERVAL_MAX) > 0) {
      interval = INTERVAL_MAX;
      draft.note("the interval is cut to 24h, the most that Phial takes");
    }
    Duration allowed = Collections.min(List.of(timeout, interval, TIMEOUT_MAX));
    if (!allowed.equals(timeout)) {
      draft.note(
          "the timeout is cut to "
              + DurationText.exact(allowed)
              + ", because it must fit into the interval and into 60s");
    }
    draft.put("interval", interval);
    draft.put("timeout", allowed);
  }
}
