package io.phial.node.config;

import io.phial.common.DurationText;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.ClientTraitsText;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The status that a controller reports for an expectation that it keeps up to date.
 *
 * @param controller its id as a client
 * @param live a group's live members, if they send no beats themselves; otherwise -1
 * @param fault what is wrong with a group, whatever its count; empty if nothing is
 * @param failing how many members the fault is about
 * @param isCritical whether the fault keeps a group below its minimum, for long or again and again
 * @param machine the lost machine because of which a group lacks members, or empty
 * @param ready how many members get traffic, if they have sidecars; otherwise -1
 * @param unready short hashes of the names of members that get none, separated by commas
 * @param replaceWithin how long it may take to replace members that have left in order
 * @param cursor the controller's own note of how far it has reported a job's runs; may be empty
 */
public record ControllerStatus(
    String controller,
    int live,
    String fault,
    int failing,
    boolean isCritical,
    String machine,
    int ready,
    String unready,
    Duration replaceWithin,
    String cursor) {
  /** The option that makes an expectation a managed one. */
  public static final String OPTION = "managed-by";

  private static final List<String> OF_GROUP =
      List.of(
          "live", "fault", "failing", "critical", "machine", "ready", "unready", "replace-within");
  private static final Duration USUAL_REPLACE = Duration.ofMinutes(2);

  /** Throws {@link IllegalArgumentException} with a message for the user if a value is invalid. */
  public ControllerStatus {
    if (!ClientIds.isValid(controller)) {
      throw new IllegalArgumentException(OPTION + " " + ClientIds.problem(controller));
    } else if (!fault.matches("\\P{Cntrl}{0,240}")) {
      throw new IllegalArgumentException("fault must be one line of at most 240 characters");
    } else if (!machine.isEmpty() && !ClientTraits.isZone(machine)) {
      throw new IllegalArgumentException(ClientTraitsText.bound("machine"));
    } else if (!unready.matches("[\\w.,-]{0,300}")) {
      throw new IllegalArgumentException(
          "unready must be at most 300 characters of hashes and commas");
    } else if (!cursor.matches("\\w{0,32}")) {
      throw new IllegalArgumentException("cursor must be at most 32 letters and digits");
    }
  }

  /** Reads the {@link #options}. Returns null if they name no controller. */
  static @Nullable ControllerStatus of(Map<String, String> options) {
    String controller = options.get(OPTION);
    String ofGroup = OF_GROUP.stream().filter(options::containsKey).findFirst().orElse(null);
    if (controller == null && (ofGroup != null || options.containsKey("cursor"))) {
      throw new IllegalArgumentException(
          (ofGroup == null ? "cursor" : ofGroup) + " needs " + OPTION);
    } else if (ofGroup != null && options.getOrDefault("min", "0").equals("0")) {
      throw new IllegalArgumentException(ofGroup + " needs min");
    }
    return controller == null
        ? null
        : new ControllerStatus(
            controller,
            Integer.parseInt(options.getOrDefault("live", "-1")),
            options.getOrDefault("fault", ""),
            Integer.parseInt(options.getOrDefault("failing", "0")),
            Boolean.parseBoolean(options.get("critical")),
            options.getOrDefault("machine", ""),
            Integer.parseInt(options.getOrDefault("ready", "-1")),
            options.getOrDefault("unready", ""),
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
    options.put("critical", isCritical ? "true" : "");
    options.put("machine", machine);
    options.put("ready", ready < 0 ? "" : Integer.toString(ready));
    options.put("unready", unready);
    options.put(
        "replace-within",
        replaceWithin.equals(USUAL_REPLACE) ? "" : DurationText.exact(replaceWithin));
    options.put("cursor", cursor);
    options.values().removeIf(String::isEmpty);
    return options;
  }
}
