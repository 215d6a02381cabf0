package io.phial.node.config;

import io.phial.phi.model.PhiModel;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT topic filter with three more wildcards. <code>{id}</code> is one level that names the
 * client, <code>{id...}</code> is one or more such levels, and {@code ...} is one or more levels
 * that name nothing. Immutable.
 *
 * @param filter the filter to subscribe to, which may match more topics
 * @param topics matches a topic after a leading slash; its group is the id
 * @param interval the longest pause between messages, or zero to learn it
 * @param grace how late a message may be, or zero to let phi decide
 * @param payload the text of a last will; empty for other patterns
 * @param online the text that ends a last will; empty if any message does
 */
public record TopicPattern(
    String filter,
    Pattern topics,
    Duration interval,
    Duration grace,
    String payload,
    String online) {
  /** What the messages on a pattern's topics mean. */
  enum Kind {
    BEATS(
        "one {id} or {id...}, each with interval=10s [grace=1h] of 100ms to 7d (a grace up to 31d), or with interval=learn"),
    WILLS("one {id} or {id...}, each with [payload=offline] [online=online]"),
    IGNORED("no {id} and at most one level ...");

    final String rule;

    Kind(String rule) {
      this.rule = rule;
    }
  }

  /** Parses a pattern and its options. */
  static TopicPattern parse(String text, Kind kind) {
    String[] words = text.split("\\s+(?=\\S+=)", -1);
    ValueType<Duration> durations = ValueTypes.duration("100ms", "31d");
    Duration interval = Duration.ZERO;
    boolean hasInterval = false;
    Duration grace = Duration.ZERO;
    String payload = kind == Kind.WILLS ? "offline" : "";
    String online = "";
    for (int i = 1; i < words.length; i++) {
      String[] option = words[i].split("=", 2);
      ValueTypes.require(!option[1].isEmpty());
      switch (kind + " " + option[0]) {
        case "BEATS interval" -> {
          hasInterval = true;
          interval = option[1].equals("learn") ? Duration.ZERO : durations.parse(option[1]);
        }
        case "BEATS grace" -> grace = durations.parse(option[1]);
        case "WILLS payload" -> payload = option[1];
        case "WILLS online" -> online = option[1];
        default -> ValueTypes.require(false);
      }
    }
    // Learning can take a day to miss a new device, so the operator must ask for it.
    ValueTypes.require(hasInterval || kind != Kind.BEATS);
    ValueTypes.require(online.isEmpty() || !online.equalsIgnoreCase(payload));
    ValueTypes.require(interval.compareTo(Duration.ofNanos(PhiModel.INTERVAL_NANOS_MAX)) <= 0);
    ValueTypes.require(grace.isZero() || !interval.isZero());
    // Messages of a shared subscription arrive without this prefix and would never match.
    ValueTypes.require(text.length() <= 1024 && !text.startsWith("$share/"));
    Pattern topics = compile(List.of(words[0].split("/", -1)));
    ValueTypes.require(topics.matcher("").groupCount() == (kind == Kind.IGNORED ? 0 : 1));
    String filter =
        words[0].replaceFirst("(?<![^/])(\\{id\\.{3}}|\\.{3})(/.*)?$", "#").replace("{id}", "+");
    return new TopicPattern(filter, topics, interval, grace, payload, online);
  }

  private static Pattern compile(List<String> levels) {
    // With a second such wildcard, a long topic would take quadratic time to match.
    ValueTypes.require(levels.stream().filter(Set.of("...", "{id...}")::contains).count() <= 1);
    ValueTypes.require(!levels.subList(0, levels.size() - 1).contains("#"));
    StringBuilder regex = new StringBuilder();
    for (String level : levels) {
      regex.append(
          switch (level) {
            case "{id}" -> "/([^/]+)";
            case "{id...}" -> "/(.+)";
            case "..." -> "/.*";
            case "+" -> "/[^/]*";
            case "#" -> "(?:/.*)?";
            default -> {
              ValueTypes.require(level.matches("[^+#{}\\p{Cntrl}]*"));
              yield "/" + Pattern.quote(level);
            }
          });
    }
    return Pattern.compile(regex.toString(), Pattern.DOTALL);
  }

  /** Returns the id in a topic, which is empty if the pattern has none, or null for no match. */
  public @Nullable String idIn(String topic) {
    Matcher match = topics.matcher("/" + topic);
    return !match.matches() ? null : match.groupCount() == 0 ? "" : match.group(1);
  }
}
