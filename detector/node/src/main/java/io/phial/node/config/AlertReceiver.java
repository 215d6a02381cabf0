package io.phial.node.config;

import io.phial.common.Secret;
import io.phial.protocol.ClientIds;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A server that receives alerts. {@link #toString} hides the secrets of its URL and headers.
 * Immutable.
 *
 * @param prefix of the ids that it hears about; empty for all, and for Phial's own problems
 */
public record AlertReceiver(
    String name, Url url, Format format, String prefix, Map<String, Secret> headers) {
  static final int COUNT_MAX = 16;

  private static final String NAME = "[\\w.-]{1,64}";
  private static final Pattern NEXT = Pattern.compile("[,\\n]\\s*(?=(" + NAME + " +)?\\w+://)");
  private static final Pattern WORD = Pattern.compile("(?:[^\\s\"]++|\"[^\"]*+\")++");
  private static final Pattern HEADER = Pattern.compile("([\\w-]+): *([!-~][ -~]*)");

  /** What the receiver reads. */
  public enum Format {
    /** The JSON of Slack's and Mattermost's incoming webhooks. */
    SLACK(true, false),
    /** Plain text, as ntfy reads it. */
    TEXT(false, false),
    /** Alertmanager's API v2. */
    ALERTMANAGER(true, true);

    /** Whether the body is JSON, and not plain text. */
    public final boolean isJson;

    /**
     * Whether the receiver keeps its own list of open alerts, which needs repeats. A chat does not.
     */
    public final boolean isMirror;

    Format(boolean isJson, boolean isMirror) {
      this.isJson = isJson;
      this.isMirror = isMirror;
    }

    /** Returns the {@link #word} of each format. */
    public static List<String> words() {
      return Stream.of(values()).map(Format::word).toList();
    }

    /** Returns the word that the settings use. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Parses receivers that are separated by commas or line breaks. */
  static List<AlertReceiver> parseAll(String text, int countMax) {
    List<AlertReceiver> all = new ArrayList<>();
    for (String item : NEXT.split(text.replaceAll("(?m)^\\s*#.*", "").strip(), -1)) {
      try {
        if (!item.isBlank()) {
          ValueTypes.require(all.size() < countMax);
          all.add(parse(item.replaceFirst(",\\s*$", ""), all));
        }
      } catch (IllegalArgumentException e) {
        throw new InvalidListItemException(Secret.MASK, all.size() + 1, e);
      }
    }
    return List.copyOf(all);
  }

  private static AlertReceiver parse(String text, List<AlertReceiver> earlier) {
    List<String> words = new ArrayList<>();
    WORD.matcher(text).results().forEach(word -> words.add(word.group().replace("\"", "")));
    String name = words.size() > 1 && words.get(0).matches(NAME) ? words.remove(0) : "";
    ValueTypes.require(!words.isEmpty() && text.length() <= 8192);
    Map<String, String> options = new HashMap<>();
    Map<String, Secret> headers = new HashMap<>();
    Url url = Url.parseWithUser(words.remove(0));
    for (String word : words) {
      String[] pair = word.split("=", 2);
      ValueTypes.require(word.matches("(format|prefix|user|password|header)=.+"));
      if (pair[0].equals("header")) {
        Matcher header = HEADER.matcher(pair[1]);
        ValueTypes.require(header.matches());
        headers.put(header.group(1).toLowerCase(Locale.ROOT), Secret.of(header.group(2)));
      } else {
        options.put(pair[0], pair[1]);
      }
    }
    if (options.containsKey("user") || options.containsKey("password")) {
      url =
          url.withUser(
              options.getOrDefault("user", "") + ":" + options.getOrDefault("password", ""));
    }
    Format format =
        ValueTypes.choice(Format.class).parse(options.getOrDefault("format", guess(url).word()));
    String address = url.uri().toString();
    if (format == Format.ALERTMANAGER && !address.contains(Url.ALERTMANAGER_PATH)) {
      address = address.replaceFirst("/*(?=\\?|$)", Url.ALERTMANAGER_PATH);
      url = new Url(URI.create(address), url.host(), url.port(), url.authorization());
    }
    if (name.isEmpty()) {
      name = format.word() + (isTaken(format.word(), earlier) ? "-" + (earlier.size() + 1) : "");
    }
    String prefix = options.getOrDefault("prefix", "");
    ValueTypes.require(!isTaken(name, earlier) && (prefix.isEmpty() || ClientIds.isValid(prefix)));
    return new AlertReceiver(name, url, format, prefix, Map.copyOf(headers));
  }

  private static boolean isTaken(String name, List<AlertReceiver> earlier) {
    return earlier.stream().anyMatch(other -> other.name().equals(name));
  }

  private static Format guess(Url url) {
    if (url.port() == 9093 || url.uri().getRawPath().endsWith(Url.ALERTMANAGER_PATH)) {
      return Format.ALERTMANAGER;
    }
    return url.host().startsWith("ntfy") ? Format.TEXT : Format.SLACK;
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
