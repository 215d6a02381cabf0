package io.phial.node.config;

import io.phial.common.DurationText;
import io.phial.protocol.ClientIds;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a controller says about an expectation that it keeps up to date.
 *
 * @param controller its id as a client
 * @param live a group's live members, if they send no beats themselves; otherwise -1
 * @param fault what is wrong with a group, whatever its count; empty if nothing is
 * @param failing how many members the fault is about
 * @param replaceWithin how long it may take to replace members that have left in order
 * @param cursor the controller's own note of how far it has reported a job's runs; may be empty
 */
public record Management(
    String controller, int live, String fault, int failing, Duration replaceWithin, String cursor) {
  /** The option that makes an expectation a managed one. */
  public static final String OPTION = "managed-by";

  private static final Duration USUAL_REPLACE = Duration.ofMinutes(2);

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public Management {
    if (!ClientIds.isValid(controller)) {
      throw new IllegalArgumentException(OPTION + " " + ClientIds.problem(controller));
    } else if (!fault.matches("\\P{Cntrl}{0,240}")) {
      throw new IllegalArgumentException("fault must be one line of at most 240 characters");
    } else if (!cursor.matches("\\w{0,32}")) {
      throw new IllegalArgumentException("cursor must be at most 32 letters and digits");
    }
  }

  /** Reads the {@link #options}. Returns null if they name no controller. */
  static @Nullable Management of(Map<String, String> options) {
    String controller = options.get(OPTION);
    boolean isAboutGroup =
        Stream.of("live", "fault", "failing", "replace-within").anyMatch(options::containsKey);
    if (controller == null && (isAboutGroup || options.containsKey("cursor"))) {
      throw new IllegalArgumentException(
          "live, fault, failing, replace-within and cursor need " + OPTION);
    } else if (isAboutGroup && options.getOrDefault("min", "0").equals("0")) {
      throw new IllegalArgumentException("live, fault, failing and replace-within need min");
    }
    return controller == null
        ? null
        : new Management(
            controller,
            Integer.parseInt(options.getOrDefault("live", "-1")),
            options.getOrDefault("fault", ""),
            Integer.parseInt(options.getOrDefault("failing", "0")),
            Expectation.duration("replace-within", options, USUAL_REPLACE),
            options.getOrDefault("cursor", ""));
  }

  /** Returns what differs from the defaults, in the words of the API. */
  public Map<String, String> options() {
    Map<String, String> options = new TreeMap<>();
    options.put(OPTION, controller);
    options.put("live", live < 0 ? "" : Integer.toString(live));
    options.put("fault", fault);
    options.put("failing", failing == 0 ? "" : Integer.toString(failing));
    options.put(
        "replace-within",
        replaceWithin.equals(USUAL_REPLACE) ? "" : DurationText.exact(replaceWithin));
    options.put("cursor", cursor);
    options.values().removeIf(String::isEmpty);
    return options;
  }
}
