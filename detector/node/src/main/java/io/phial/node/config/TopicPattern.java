package io.phial.node.config;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT topic filter in which one level, <code>{id}</code>, names the client. Immutable.
 *
 * @param levels the parts between the slashes
 * @param interval the longest pause between messages, or zero to learn it
 * @param grace how late a message may be, or zero to let phi decide
 * @param payload the text of a last will; empty for a pattern of beats
 */
public record TopicPattern(List<String> levels, Duration interval, Duration grace, String payload) {
  private static final String ID = "{id}";

  /**
   * Parses {@code PATTERN [interval=10s] [grace=1h]}, or {@code PATTERN [payload=x]} for a will.
   */
  static TopicPattern parse(String text, boolean will) {
    String[] words = text.split("\\s+(?=\\S+=)", -1);
    ValueType<Duration> durations = ValueTypes.duration("100ms", "31d");
    Duration interval = Duration.ZERO;
    Duration grace = Duration.ZERO;
    String payload = will ? "offline" : "";
    for (int i = 1; i < words.length; i++) {
      String value = words[i].substring(words[i].indexOf('=') + 1);
      if (words[i].startsWith("interval=") && !will) {
        interval = durations.parse(value);
      } else if (words[i].startsWith("grace=") && !will) {
        grace = durations.parse(value);
      } else {
        ValueTypes.require(will && words[i].startsWith("payload=") && !value.isEmpty());
        payload = value;
      }
    }
    List<String> levels = List.of(words[0].split("/", -1));
    ValueTypes.require(Collections.frequency(levels, ID) == 1 && text.length() <= 1024);
    ValueTypes.require(
        grace.isZero() ? interval.compareTo(Duration.ofDays(1)) <= 0 : !interval.isZero());
    // Messages of a shared subscription arrive without this prefix and would never match.
    ValueTypes.require(!levels.get(0).equals("$share"));
    for (int i = 0; i < levels.size(); i++) {
      String level = levels.get(i);
      ValueTypes.require(
          level.equals("#")
              ? i == levels.size() - 1
              : level.equals(ID) || level.matches("\\+|[^+#{}\\p{Cntrl}]*"));
    }
    return new TopicPattern(levels, interval, grace, payload);
  }

  /** Returns the filter to subscribe to. */
  public String filter() {
    return String.join("/", levels).replace(ID, "+");
  }

  /** Returns the id in a topic, given as its levels, or null if the topic does not match. */
  public @Nullable String idIn(String[] topic) {
    boolean open = levels.get(levels.size() - 1).equals("#");
    int fixed = levels.size() - (open ? 1 : 0);
    if (open ? topic.length < fixed : topic.length != fixed) {
      return null;
    }
    for (int i = 0; i < fixed; i++) {
      String level = levels.get(i);
      if (!level.equals(ID) && !level.equals("+") && !level.equals(topic[i])) {
        return null;
      }
    }
    return topic[levels.indexOf(ID)];
  }
}
