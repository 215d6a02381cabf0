package io.phial.node.config;

import io.phial.common.DurationText;
import io.phial.common.Secret;
import io.phial.protocol.CheckResults;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a node calls to check a service that sends no heartbeats. Immutable.
 *
 * @param url with a scheme of one {@link Kind}. Its query may hold a secret.
 * @param interval between two probes, 100 ms to 24 h
 * @param timeout of one probe, at most the interval
 * @param failures how many failed calls in a row make the client DEAD, 1 to 60
 * @param status the HTTP status of a success, 100 to 599, or 0 for any 2xx
 * @param text what an HTTP answer must contain; may be empty
 * @param secrets the headers that an HTTP probe sends to the origin of its URL, and to no other
 * @param warnBefore how long before its expiry a certificate raises a warning; zero for never
 * @param usesProxy whether an HTTP probe goes through the proxy of the settings
 */
public record ProbeTarget(
    Url url,
    Duration interval,
    Duration timeout,
    int failures,
    int status,
    String text,
    ProbeSecrets secrets,
    Duration warnBefore,
    boolean usesProxy) {
  /** The options that only probes have. */
  static final Set<String> OPTIONS =
      Set.of("url", "timeout", "failures", "status", "text", "warn-before", "proxy");

  private static final Duration INTERVAL_MIN = Duration.ofMillis(100);
  private static final Duration INTERVAL_MAX = Duration.ofHours(24);
  private static final Duration TIMEOUT_MAX = Duration.ofSeconds(60);

  /** The default interval and timeout. */
  public static final Duration USUAL = Duration.ofSeconds(5);

  private static final Duration USUAL_WARNING = Duration.ofDays(14);
  private static final int URL_CHARS_MAX = 1_024;
  private static final int TEXT_CHARS_MAX = 128;
  private static final String URL_RULE =
      "url must be http://HOST, https://HOST, tcp://HOST:PORT, grpc://HOST:PORT or grpcs://HOST:PORT, without a user or a fragment";

  /** The probe protocol, with the schemes of its URLs. */
  public enum Kind {
    /** Succeeds if a GET returns the status and the text, maybe after redirects. */
    HTTP("https", "http"),
    /** Succeeds if the target accepts a connection and does not close it at once. */
    TCP("tcp"),
    /** Succeeds if the health check returns SERVING. */
    GRPC("grpc", "grpcs");

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> schemes;

    Kind(String... schemes) {
      this.schemes = List.of(schemes);
    }

    static List<String> allSchemes() {
      return Stream.of(values()).flatMap(kind -> kind.schemes.stream()).toList();
    }

    private static Kind of(Url url) {
      return Stream.of(values())
          .filter(kind -> kind.schemes.contains(String.valueOf(url.uri().getScheme())))
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException(URL_RULE));
    }
  }

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public ProbeTarget {
    require(
        (Kind.of(url) == Kind.HTTP || url.port() > 0) && url.uri().getFragment() == null, URL_RULE);
    require(
        url.uri().toString().length() <= URL_CHARS_MAX,
        "url must be at most " + URL_CHARS_MAX + " characters");
    require(
        interval.compareTo(INTERVAL_MIN) >= 0 && interval.compareTo(INTERVAL_MAX) <= 0,
        "interval of a probe must be 100ms to 24h");
    require(
        timeout.toMillis() > 0 && timeout.compareTo(shorter(interval, TIMEOUT_MAX)) <= 0,
        "timeout must be 1ms to 60s, and at most the interval");
    require(
        failures >= 1 && failures <= CheckResults.FAILURES_MAX,
        "failures must be 1 to " + CheckResults.FAILURES_MAX);
    require(status == 0 || (status >= 100 && status <= 599), "status must be 100 to 599");
    require(
        text.matches("\\P{Cntrl}{0," + TEXT_CHARS_MAX + "}"),
        "text must be one line of at most " + TEXT_CHARS_MAX + " characters");
    require(
        url.isHttp() || ((status == 0 || status == 200) && text.isEmpty() && !usesProxy),
        "status, text and proxy need an http or https URL");
    require(url.isHttp() || secrets.headers().isEmpty(), "secrets need an http or https URL");
  }

  /** Reads the {@link #options}, and ignores others. */
  static ProbeTarget of(Map<String, String> options) {
    require(options.containsKey("url"), "a probe needs a url");
    Url url;
    try {
      url = Url.parse(options.getOrDefault("url", ""));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(URL_RULE, e);
    }
    Duration interval = Expectation.duration("interval", options, USUAL);
    String failures = options.getOrDefault("failures", "" + CheckResults.FAILURES);
    String status = options.getOrDefault("status", "");
    return new ProbeTarget(
        url,
        interval,
        Expectation.duration("timeout", options, shorter(interval, USUAL)),
        failures.matches("[0-9]{1,2}") ? Integer.parseInt(failures) : 0,
        status.isEmpty() ? 0 : status.matches("[1-9][0-9]{2}") ? Integer.parseInt(status) : -1,
        options.getOrDefault("text", ""),
        ProbeSecrets.parse(options.getOrDefault(ProbeSecrets.OPTION, "")),
        Expectation.duration("warn-before", options, USUAL_WARNING),
        ValueTypes.truth().parse(options.getOrDefault("proxy", "false")));
  }

  private static void require(boolean holds, String rule) {
    if (!holds) {
      throw new IllegalArgumentException(rule);
    }
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  /** Returns the protocol. */
  public Kind kind() {
    return Kind.of(url);
  }

  /** Returns whether an HTTP status is that of a success. */
  public boolean accepts(int answered) {
    return status == 0 ? answered / 100 == 2 : answered == status;
  }

  /** Returns whether a URL has the same origin, so that the secrets may go there. */
  boolean hasOriginOf(String other) {
    try {
      return Url.parse(other).origin().equals(url.origin());
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Returns a URL that somebody has sent, with the query that its mask stands for. People copy the
   * masked URL to edit it. The query may be a secret, so it goes to no other origin.
   *
   * @param before the probe that this URL changes, or null
   * @throws IllegalArgumentException if the mask stands for nothing that this URL may have
   */
  public static String unmasked(String url, @Nullable ProbeTarget before) {
    String[] parts = url.split("\\?", 2);
    if (parts.length == 1 || !parts[1].contains(Secret.MASK)) {
      return url;
    }
    String query =
        before != null && before.hasOriginOf(parts[0]) ? before.url.uri().getRawQuery() : null;
    require(
        query != null && parts[1].equals(Secret.MASK),
        "url has the mask "
            + Secret.MASK
            + " in its query; give the real query, which is kept only whole and for the same scheme, host and port");
    return parts[0] + "?" + query;
  }

  /** Returns the host and the port. */
  public String address() {
    return url.host() + ":" + url.usedPort();
  }

  /** Returns this target in the words of the settings and the API, with all that is secret. */
  Map<String, String> options() {
    Map<String, String> options = new LinkedHashMap<>();
    options.put("url", url.uri().toString());
    options.put("interval", DurationText.exact(interval));
    options.put(
        "timeout", timeout.equals(shorter(interval, USUAL)) ? "" : DurationText.exact(timeout));
    options.put("failures", failures == CheckResults.FAILURES ? "" : Integer.toString(failures));
    options.put("status", status == 0 ? "" : Integer.toString(status));
    options.put("text", text);
    options.put(ProbeSecrets.OPTION, secrets.text());
    options.put(
        "warn-before", warnBefore.equals(USUAL_WARNING) ? "" : DurationText.exact(warnBefore));
    options.put("proxy", usesProxy ? "true" : "");
    options.values().removeIf(String::isEmpty);
    return options;
  }

  /** As {@link #options}, with the URL's query and the secrets masked. */
  public Map<String, String> shownOptions() {
    Map<String, String> options = options();
    options.put("url", url.uri().toString().replaceFirst("\\?.*", "?" + Secret.MASK));
    options.replace(ProbeSecrets.OPTION, Secret.MASK);
    return options;
  }

  @Override
  public String toString() {
    return shownOptions().toString();
  }
}
