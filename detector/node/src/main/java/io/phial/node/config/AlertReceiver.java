package io.phial.node.config;

import io.phial.common.Secret;
import io.phial.protocol.ClientIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A server that receives alerts. {@link #toString} hides the secrets of its URL and headers.
 * Immutable.
 *
 * @param prefix of the ids that it hears about; empty for all, and for Phial's own problems
 * @param routingKey PagerDuty's; empty for other formats
 */
public record AlertReceiver(
    String name,
    Url url,
    Format format,
    String prefix,
    Map<String, Secret> headers,
    Secret routingKey) {
  private static final int COUNT_MAX = 16;
  private static final int HEADER_CHARS_MAX = 8_192;
  private static final Pattern HEADER = Pattern.compile("([\\w-]+): *([!-~][ -~]*)");

  private static final List<Field> FIELDS =
      List.of(
          new Field(
              "name",
              Field.Type.TEXT,
              "ops",
              "Names it in the history and the metrics. Default: its format."),
          new Field(
              "url",
              Field.Type.URL,
              "https://chat.example.com/hooks/SECRET",
              "Where the alerts go."),
          new Field(
              "format",
              Field.Type.WORD,
              "slack",
              "One of "
                  + String.join(", ", Format.words())
                  + ". Default: what the URL suggests, or else slack."),
          new Field(
              "prefix",
              Field.Type.TEXT,
              "shop/",
              "It is notified only of the ids with this prefix. Default: of all, and of Phial's own problems."),
          new Field("user", Field.Type.TEXT, "phial", "For basic authentication."),
          new Field("password", Field.Type.SECRET, "secret", "For basic authentication."),
          new Field(
              "routing-key",
              Field.Type.SECRET,
              "KEY",
              "PagerDuty's integration key, unless the URL has it."),
          new Field(
              "headers",
              Field.Type.HEADERS,
              "Authorization: Bearer SECRET",
              "Further headers of each request."));

  static final EntrySchema<AlertReceiver> SCHEMA =
      new EntrySchema<>(
          FIELDS,
          List.of("url"),
          COUNT_MAX,
          (place, options) -> of(options),
          AlertReceiver::named,
          AlertReceiver::name);

  static final EntrySchema<AlertReceiver> WATCHDOG_SCHEMA =
      new EntrySchema<>(
          FIELDS,
          List.of("url"),
          1,
          (place, options) -> of(options).withName("watchdog"),
          List::copyOf,
          AlertReceiver::name);

  /** What the receiver reads. */
  public enum Format {
    /** The JSON of Slack's and Mattermost's incoming webhooks. */
    SLACK,
    /** Plain text, as ntfy reads it. */
    TEXT,
    /** Alertmanager's API v2. */
    ALERTMANAGER,
    /** Discord's webhooks. */
    DISCORD,
    /** An Adaptive Card, for the workflows of Microsoft Teams. */
    TEAMS,
    /** The method {@code sendMessage} of Telegram's Bot API. */
    TELEGRAM,
    /** PagerDuty's Events API v2. */
    PAGERDUTY;

    /** Returns the {@link #word} of each format. */
    public static List<String> words() {
      return Stream.of(values()).map(Format::word).toList();
    }

    /** Returns the word that the settings use. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static AlertReceiver of(Map<String, String> options) {
    String name = options.getOrDefault("name", "");
    String prefix = options.getOrDefault("prefix", "");
    Url url = urlOf(options);
    String word = options.getOrDefault("format", ReceiverUrls.guess(url).word());
    if (!name.matches("[\\w.-]{0,64}")) {
      throw new IllegalArgumentException(
          "name must be at most 64 characters of A-Z a-z 0-9 . _ -, was " + Secret.MASK);
    } else if (!prefix.isEmpty() && !ClientIds.isValid(prefix)) {
      throw new IllegalArgumentException("prefix " + ClientIds.problem(prefix));
    } else if (!Format.words().contains(word)) {
      throw new IllegalArgumentException(
          "format must be " + ValueTypes.choice(Format.class).bound());
    }
    Format format = ValueTypes.choice(Format.class).parse(word);
    String key = options.getOrDefault("routing-key", ReceiverUrls.routingKeyIn(url));
    if (format == Format.PAGERDUTY && !key.matches("\\w{32}")) {
      throw new IllegalArgumentException(
          "routing-key must be the 32 characters of an integration key, was "
              + (key.isEmpty() ? "missing" : Secret.MASK));
    }
    return new AlertReceiver(
        name,
        ReceiverUrls.endpoint(url, format),
        format,
        prefix,
        headersOf(options.getOrDefault("headers", "")),
        Secret.of(key));
  }

  private static Url urlOf(Map<String, String> options) {
    Url url;
    try {
      url = Url.parseWithUser(options.getOrDefault("url", ""));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "url must be an http or https address of at most 2048 characters, was "
              + Secret.MASK
              + Url.hintWithoutSecret(e),
          e);
    }
    return options.containsKey("user") || options.containsKey("password")
        ? url.withUser(
            options.getOrDefault("user", "") + ":" + options.getOrDefault("password", ""))
        : url;
  }

  private static Map<String, Secret> headersOf(String lines) {
    Map<String, Secret> headers = new HashMap<>();
    for (String line : lines.lines().toList()) {
      Matcher header = HEADER.matcher(line);
      if (!header.matches() || lines.length() > HEADER_CHARS_MAX) {
        throw new IllegalArgumentException(
            "headers must each have a name and a value in ASCII, and at most "
                + HEADER_CHARS_MAX
                + " characters in all");
      }
      headers.put(header.group(1).toLowerCase(Locale.ROOT), Secret.of(header.group(2)));
    }
    return Map.copyOf(headers);
  }

  /** Names those that have no name by their format, and if that is taken, also by their place. */
  private static List<AlertReceiver> named(List<AlertReceiver> given) {
    Set<String> taken =
        given.stream().map(AlertReceiver::name).collect(Collectors.toCollection(HashSet::new));
    List<AlertReceiver> all = new ArrayList<>();
    for (AlertReceiver one : given) {
      String name = one.format.word();
      while (one.name.isEmpty() && !taken.add(name)) {
        name += "-" + (all.size() + 1);
      }
      all.add(one.name.isEmpty() ? one.withName(name) : one);
    }
    return List.copyOf(all);
  }

  private AlertReceiver withName(String other) {
    return new AlertReceiver(other, url, format, prefix, headers, routingKey);
  }

  /** Returns whether another receiver is an Alertmanager that gets the same alerts as this one. */
  public boolean isPeerOf(AlertReceiver other) {
    return format == Format.ALERTMANAGER
        && other.format == format
        && other.prefix.equals(prefix)
        && !other.name.equals(name);
  }

  /** Returns its secrets besides those of the URL. */
  public List<Secret> secrets() {
    return Stream.concat(headers.values().stream(), Stream.of(routingKey)).toList();
  }

  @Override
  public String toString() {
    return name
        + " "
        + url
        + (prefix.isEmpty() ? "" : " prefix=" + prefix)
        + (headers.isEmpty() ? "" : " header=" + Secret.MASK);
  }
}
