package io.phial.harness;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** An HTML page of timelines, with a lane for each subject. It works offline. Not thread-safe. */
public final class TimelinePage {
  private static final int VERDICTS_MAX = 2_000;
  private static final int PER_SUBJECT_MAX = 200;

  private final String heading;
  private final List<String> timelines = new ArrayList<>();

  /** Creates an empty page. */
  public TimelinePage(String heading) {
    this.heading = heading;
  }

  /** Adds a timeline with all faults, and the first 200 other events per subject, up to 2,000. */
  public void add(String title, List<Event> events) {
    List<Event> shown = new ArrayList<>(events.stream().filter(TimelinePage::isFault).toList());
    Map<String, Integer> counts = new HashMap<>();
    events.stream()
        .filter(e -> !isFault(e) && counts.merge(e.subject(), 1, Integer::sum) <= PER_SUBJECT_MAX)
        .limit(VERDICTS_MAX)
        .forEach(shown::add);
    List<?> fields =
        shown.stream()
            .map(e -> List.<Object>of(e.atMillis(), e.kind(), e.subject(), e.text()))
            .toList();
    timelines.add(json(List.of(title, fields, events.size() - shown.size())));
  }

  private static boolean isFault(Event event) {
    return event.kind() == Event.Kind.FAULT || event.kind() == Event.Kind.HEALED;
  }

  /**
   * Writes the page.
   *
   * @param rows a table with its header first, or empty; a row is red unless its last cell is "yes"
   */
  public void write(Path file, String summary, List<List<String>> rows) throws IOException {
    try (InputStream in = TimelinePage.class.getResourceAsStream("timeline.html")) {
      String page = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      String data = "[" + json(List.of(heading, summary, rows)) + "," + timelines + "]";
      Files.writeString(file, page.replace("DATA", data));
    }
  }

  private static String json(Object value) {
    if (value instanceof List<?> list) {
      return list.stream().map(TimelinePage::json).toList().toString();
    }
    if (value instanceof Number) {
      return value.toString();
    }
    StringBuilder quoted = new StringBuilder("\"");
    String text = value.toString();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      // No text may end the string or the script element.
      boolean isPlain = c >= ' ' && c <= '~' && "\"\\<".indexOf(c) < 0;
      quoted.append(isPlain ? String.valueOf(c) : "\\u" + HexFormat.of().toHexDigits(c));
    }
    return quoted + "\"";
  }
}
