package io.phial.node.cli;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Words the answer to {@code phial apply}, with one line for each change. */
final class ChangeList {
  private static final Map<String, String> SIGNS = Map.of("add", "+", "change", "~", "remove", "-");

  private ChangeList() {}

  static String of(JsonFields answer, boolean isDryRun) {
    List<JsonFields> changes = answer.objects("changes");
    StringBuilder text = new StringBuilder();
    changes.forEach(change -> text.append(Terminal.escape(line(change))).append('\n'));
    String summary =
        isDryRun
            ? "%s to add, %s to change, %s to remove, %s unchanged. This was a dry run.\n"
            : "%s added, %s changed, %s removed, %s unchanged.\n";
    return text
        + String.format(
            Locale.ROOT,
            summary,
            count(changes, "add"),
            count(changes, "change"),
            count(changes, "remove"),
            answer.text("unchanged"));
  }

  private static long count(List<JsonFields> changes, String action) {
    return changes.stream().filter(change -> change.text("action").equals(action)).count();
  }

  private static String line(JsonFields change) {
    String action = change.text("action");
    JsonFields options = change.object("options");
    String details =
        options.values().keySet().stream()
            .map(name -> name + ": " + difference(options.object(name.toString()), action))
            .collect(Collectors.joining("; "));
    return SIGNS.get(action)
        + " "
        + change.text("kind")
        + " "
        + change.text("id")
        + (details.isEmpty() ? "" : "  (" + details + ")");
  }

  private static String difference(JsonFields option, String action) {
    String from = option.text("from").replace("\n", ", ");
    String to = option.text("to").replace("\n", ", ");
    if (!action.equals("change")) {
      return from + to;
    }
    return from.equals(to)
        ? "another secret"
        : (from.isEmpty() ? "none" : from) + " -> " + (to.isEmpty() ? "none" : to);
  }
}
