package io.phial.chaos.checker;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.chaos.checker.Notification.News;
import io.phial.chaos.checker.Notification.Reader;
import io.phial.core.alert.Alert.Kind;
import io.phial.node.config.Durations;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** An Alertmanager and a chat. They read the nodes' requests into the history. Thread-safe. */
public final class Receivers {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String CHAT = "/chat";

  private static final Map<String, Kind> KINDS =
      Map.of(
          "PhialClientDead", Kind.CLIENT,
          "PhialGroupBelowMinimum", Kind.GROUP,
          "PhialGroupDegraded", Kind.GROUP,
          "PhialManyClientsDead", Kind.MANY,
          "PhialMachineDark", Kind.MACHINE,
          "PhialProblem", Kind.PHIAL,
          "PhialCannotTell", Kind.BLIND);

  private static final Pattern LINE = Pattern.compile("([A-Z]+)[^:]*: (.*?)(?:: (.*))?");
  private static final Pattern RESOLVED =
      Pattern.compile("(?:OPENED AND )?RESOLVED (?:after|within) ([^ :]+)");
  private static final Pattern GROUPED = Pattern.compile("([0-9]+) clients? ha(?:s|ve) failed");

  private final History history;
  private final Set<String> openGrouped = ConcurrentHashMap.newKeySet();
  private final Map<JsonNode, JsonNode> latestPages = new ConcurrentHashMap<>();

  /** From now on, the history's rules demand that both are told of all that fails. */
  public Receivers(History history) {
    this.history = history;
    history.listen(Reader.PAGER, Reader.CHAT);
  }

  /** Returns the entries of {@code alerts.receivers}, given the start of their URLs. */
  public static List<String> at(String url) {
    return List.of("pager " + url + "/api/v2/alerts", "chat " + url + CHAT + " format=text");
  }

  /** Takes a request. */
  public void onRequest(String path, String body, long atMillis) {
    try {
      if (path.equals(CHAT)) {
        body.lines().forEach(line -> readChat(line, atMillis));
      } else {
        JSON.readTree(body).forEach(alert -> readPage(alert, atMillis));
      }
    } catch (IOException | RuntimeException e) {
      history.couldNotCheck("a receiver could not read a message: " + e);
    }
  }

  /**
   * Nodes repeat an end for five minutes, which changes nothing for an Alertmanager. A repeat that
   * follows other news of its alert would, so that one counts.
   */
  private void readPage(JsonNode alert, long atMillis) {
    Notification notice = paged(alert, atMillis);
    boolean isRepeat = alert.equals(latestPages.put(alert.path("labels"), alert));
    if (notice.isOpen() || !isRepeat) {
      history.add(notice);
    }
  }

  private static Notification paged(JsonNode alert, long atMillis) {
    JsonNode labels = alert.path("labels");
    JsonNode notes = alert.path("annotations");
    News news = News.OPEN;
    if (notes.has("closed")) {
      Instant end = Instant.parse(alert.path("endsAt").asText());
      news = end.isAfter(Instant.parse(notes.path("closed").asText())) ? News.MISSED : News.CLOSED;
    }
    String reason = notes.path("reason").asText();
    Kind kind = Objects.requireNonNull(KINDS.get(labels.path("alertname").asText()), "alertname");
    String names = notes.path(kind == Kind.BLIND ? "members" : "examples").asText();
    return new Notification(
        Reader.PAGER,
        atMillis,
        news,
        labels.path("key").asText(),
        kind,
        labels.path("id").asText(),
        count(reason),
        Arrays.stream(names.split(", |: is overdue(; )?")).filter(id -> !id.isEmpty()).toList(),
        reason);
  }

  /** Reads a line as a person does. All problems of one node have the same title. */
  private void readChat(String line, long atMillis) {
    Matcher parts = LINE.matcher(line);
    if (line.startsWith("… and ")) {
      history.chatWasCut(atMillis);
    }
    if (!parts.matches()) {
      return;
    }
    News news =
        switch (parts.group(1)) {
          case "ALERT", "WARNING", "STILL", "NO" -> News.OPEN;
          case "OPENED" -> News.MISSED;
          default -> News.CLOSED;
        };
    String title = parts.group(2);
    String reason = Objects.requireNonNullElse(parts.group(3), "");
    // A grouped alert about a group's members has the same title as the group, and closes without a
    // count.
    boolean isGrouped = count(reason) > 0 || (news == News.CLOSED && openGrouped.remove(title));
    if (isGrouped && news == News.OPEN) {
      openGrouped.add(title);
    }
    Kind kind = isGrouped ? Kind.MANY : kindOf(title);
    String subject = title.replaceFirst("^(clients$|Phial )", "");
    Matcher resolved = RESOLVED.matcher(line);
    if (resolved.lookingAt() && (kind == Kind.CLIENT || kind == Kind.GROUP)) {
      long millis = Durations.parse(resolved.group(1)).toMillis();
      history.add(new ReportedAvailability.Length("the chat", subject, atMillis, millis));
    }
    String key = kind == Kind.PHIAL ? "" : kind + " " + title;
    history.add(
        new Notification(
            Reader.CHAT, atMillis, news, key, kind, subject, count(reason), List.of(), reason));
  }

  private Kind kindOf(String title) {
    if (title.startsWith("Phial ")) {
      return title.matches("Phial n[0-9]") ? Kind.PHIAL : Kind.BLIND;
    } else if (title.endsWith("/") && history.groups().contains(Story.groupOf(title))) {
      return Kind.GROUP;
    }
    return title.equals("clients") || title.endsWith("/") ? Kind.MANY : Kind.CLIENT;
  }

  private static int count(String reason) {
    Matcher grouped = GROUPED.matcher(reason);
    return grouped.lookingAt() ? Integer.parseInt(grouped.group(1)) : 0;
  }
}
