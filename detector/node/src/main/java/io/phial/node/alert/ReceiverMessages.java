package io.phial.node.alert;

import io.phial.common.DurationText;
import io.phial.core.alert.Alert;
import io.phial.core.alert.Alert.Ending;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.Incident;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Update;
import io.phial.node.api.Runbook;
import io.phial.node.config.AlertAnnotations;
import io.phial.node.config.AlertReceiver.Format;
import io.phial.protocol.ClientIds;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the request bodies for all receiver formats. Clients choose their ids, reasons and
 * payloads, so a chat must treat those as plain characters.
 *
 * @param page the URL of the live page, without a final slash
 * @param toEpochMillis what turns a time of the alerts into one of the wall clock
 * @param notes finds the annotations of an alert's expectation
 * @param lengths finds the {@link #length} of an alert's incident
 */
record ReceiverMessages(
    String cluster,
    String page,
    long toEpochMillis,
    Function<Alert, AlertAnnotations> notes,
    Function<Alert, String> lengths) {
  /** With the last lines, a message stays below the 4096 bytes that ntfy shows as text. */
  private static final int CHAT_BYTES_MAX = 3_400;

  private static final int DETAIL_LINES_MAX = 3;
  private static final int DETAILED_NOTIFICATIONS_MAX = 3;

  /** Alertmanager ends an alert that is not repeated. This outlasts a restart of all nodes. */
  private static final long OPEN_MILLIS = 900_000;

  /**
   * Alertmanager tells nobody of an alert that arrives closed. So a missed one fires for longer
   * than the default {@code group_interval} of five minutes.
   */
  private static final long MISSED_MILLIS = 360_000;

  /** Alertmanager ignores an earlier end if that is still in the future by its own clock. */
  private static final long SKEW_MILLIS = 60_000;

  /** Shows as nothing, but keeps a chat from recognizing a mention or a link. */
  private static final String BREAK = "\u200b";

  /** Creates messages without annotations, in which an outage lasts as long as its alert. */
  ReceiverMessages(String cluster, String page, long toEpochMillis) {
    this(
        cluster,
        page,
        toEpochMillis,
        alert -> AlertAnnotations.NONE,
        alert -> seconds(alert.closedAtMillis() - alert.openedAtMillis()));
  }

  /** Says how long an incident has lasted, and how much of that was down if it was not all. */
  static String length(AlertTable.SavedAlert row, long nowMillis) {
    Alert alert = row.alert();
    long endMillis =
        alert.isOpen() && row.steadyAtMillis() == 0 ? nowMillis : row.recoveredAtMillis();
    String whole =
        seconds(
            endMillis - (row.beganAtMillis() == 0 ? alert.openedAtMillis() : row.beganAtMillis()));
    Incident incident = row.incident();
    if (incident != null && incident.downMillis() == 0) {
      return whole + " (unknown for " + seconds(incident.unknownMillis()) + ")";
    } else if (incident == null
        || (incident.outages() <= 1 && whole.equals(seconds(incident.downMillis())))) {
      return whole;
    }
    return whole
        + " (down for "
        + seconds(incident.downMillis())
        + (incident.outages() > 1 ? " in " + incident.outages() + " outages" : "")
        + (incident.unknownMillis() >= 1_000
            ? ", unknown for " + seconds(incident.unknownMillis())
            : "")
        + ")";
  }

  private static String seconds(long millis) {
    return DurationText.rounded(
        TimeUnit.SECONDS.toNanos(Math.max(1, Math.round(millis / 1_000.0))));
  }

  String of(Format format, List<Notification> notifications, long nowMillis) {
    return switch (format) {
      case ALERTMANAGER ->
          new JsonArray(notifications.stream().flatMap(one -> mirrored(one, nowMillis)).toList())
              .encode();
      case TEXT -> chat(notifications, "", links(notifications, (url, label) -> url, "\n"));
      case SLACK ->
          new JsonObject()
              .put(
                  "text",
                  chat(
                      notifications,
                      "`",
                      links(notifications, (url, label) -> "<" + url + "|" + label + ">", " · ")))
              .put("parse", "none")
              .put("unfurl_links", false)
              .encode();
    };
  }

  /** A message about a few alerts links to each subject, and a longer one to the overview. */
  private String links(
      List<Notification> notifications, BinaryOperator<String> markup, String separator) {
    if (notifications.size() > DETAILED_NOTIFICATIONS_MAX) {
      return markup.apply(page + "/", "Open Phial");
    }
    return notifications.stream()
        .map(Notification::alert)
        // A label with a client's own characters could look like another link.
        .map(alert ->
            markup.apply(
                link(alert),
                "Open "
                    + (alert.kind().isAboutPhial()
                        ? "Phial"
                        : title(alert).replaceAll("[^\\w/-]", "_"))))
        .distinct()
        .collect(Collectors.joining(separator));
  }

  private String link(Alert alert) {
    String view =
        switch (alert.kind()) {
          case CLIENT, MACHINE, CERTIFICATE -> "#/clients/";
          case GROUP, MANY -> alert.subject().isEmpty() ? "" : "#/groups/";
          case PHIAL, BLIND -> "";
        };
    String id = URLEncoder.encode(alert.subject(), StandardCharsets.UTF_8).replace("+", "%20");
    return page + "/" + (view.isEmpty() ? "" : view + id);
  }

  String test(Format format, long nowMillis) {
    String reason = "this is a test message";
    Alert test = Alert.of("test", Alert.Kind.PHIAL, "test", 0, reason, nowMillis, 0);
    // A missed alert ends by itself.
    Update news = format.isMirror ? Update.MISSED : Update.OPENED;
    return of(format, List.of(new Notification(news, test)), nowMillis);
  }

  /** Alertmanager knows an alert by its labels, so one with the earlier severity must end. */
  private Stream<JsonObject> mirrored(Notification notification, long nowMillis) {
    Alert alert = notification.alert();
    JsonObject present = mirrored(notification.news(), alert, alert.isWarning(), nowMillis);
    if (!notification.isRegraded()) {
      return Stream.of(present);
    }
    JsonObject earlier = mirrored(Update.MUTED, alert, !alert.isWarning(), nowMillis);
    // An expectation's own severity can make both the same.
    return earlier.getValue("labels").equals(present.getValue("labels"))
        ? Stream.of(present)
        : Stream.of(earlier, present);
  }

  private JsonObject mirrored(Update news, Alert alert, boolean isWarning, long nowMillis) {
    String name =
        switch (alert.kind()) {
          case CLIENT -> "PhialClientDead";
          case GROUP -> isWarning ? "PhialGroupDegraded" : "PhialGroupBelowMinimum";
          case MANY -> "PhialManyClientsDead";
          case MACHINE -> "PhialMachineDark";
          case PHIAL -> "PhialProblem";
          case BLIND -> "PhialCannotTell";
          case CERTIFICATE -> "PhialCertificateExpires";
        };
    long endMillis =
        switch (news) {
          case OPENED, EASED, REPEATED -> nowMillis + OPEN_MILLIS;
          case MISSED -> nowMillis + MISSED_MILLIS;
          case CLOSED -> Math.min(alert.closedAtMillis(), nowMillis - SKEW_MILLIS);
          case MUTED -> nowMillis - SKEW_MILLIS;
        };
    String link = link(alert);
    JsonObject labels =
        JsonObject.of("alertname", name, "phial_cluster", cluster, "key", alert.key())
            .put(
                "severity",
                notes.apply(alert).severityOf(alert.kind() == Alert.Kind.PHIAL || isWarning))
            .put("id", alert.subject())
            .put("group", alert.group())
            .put("namespace", namespace(alert))
            .put("zone", alert.zone())
            .put("machine", alert.machine());
    notes.apply(alert).labels().forEach(labels::put);
    String members =
        alert.members().stream()
            .map(member -> "; " + member.id() + ": " + member.reason())
            .collect(Collectors.joining());
    // Alertmanager's templates pass annotations on to chats as they are.
    JsonObject annotations =
        JsonObject.of(
                "summary", inert(title(alert) + ": " + alert.reason() + members), "link", link)
            .put("reason", inert(alert.reason()))
            .put("description", inert(notes.apply(alert).description()))
            .put("runbook_url", runbook(alert))
            .put("details", inert(alert.details()))
            .put("examples", inert(String.join(", ", alert.examples())))
            .put("members", inert(members.replaceFirst("; ", "")))
            .put("ending", alert.isOpen() ? "" : ending(alert))
            .put("closed", alert.isOpen() ? "" : time(alert.closedAtMillis()));
    List.of(labels, annotations).forEach(all -> all.getMap().values().removeIf(""::equals));
    return JsonObject.of("labels", labels, "annotations", annotations, "generatorURL", link)
        // Another node's clock may have set the start, and it must not be after the end.
        .put("startsAt", time(Math.min(alert.openedAtMillis(), endMillis)))
        .put("endsAt", time(endMillis));
  }

  /** In Kubernetes, the first part of an id is a namespace. No namespace begins with "_". */
  private static String namespace(Alert alert) {
    return alert.kind().isAboutPhial()
        ? ""
        : alert.subject().replaceFirst("(?s)^(?:([a-z0-9-]+)/)?.*", "$1");
  }

  private String time(long millis) {
    return Instant.ofEpochMilli(millis + toEpochMillis).toString();
  }

  /**
   * One piece of a notification's entry: 0 is its name, 1 its reason, and each further one a line.
   */
  private record Piece(int notification, int number, String text) {}

  /** The pieces of one tenant that are still to be placed. */
  private static final class Share {
    final List<Piece> pieces = new ArrayList<>();
    int next;
    int bytes;
  }

  /**
   * Gives the room to the tenant that has had the least so far, piece by piece. Each places the
   * names of all its alerts first, then their reasons, and then the rest.
   */
  private String chat(List<Notification> unsorted, String quote, String links) {
    List<Notification> notifications =
        unsorted.stream().sorted(Comparator.comparing(it -> it.news() == Update.REPEATED)).toList();
    PriorityQueue<Share> turns =
        new PriorityQueue<>(
            Comparator.<Share>comparingInt(it -> it.bytes)
                .thenComparingInt(it -> it.pieces.get(it.next).notification));
    turns.addAll(shares(notifications, quote));
    SortedMap<Integer, String> entries = new TreeMap<>();
    int room = CHAT_BYTES_MAX - bytes(links);
    for (Share share = turns.poll(); share != null; share = turns.poll()) {
      Piece piece = share.pieces.get(share.next++);
      int bytes = bytes(piece.text) + (piece.number == 0 ? 1 : 0);
      if (bytes <= room) {
        entries.merge(piece.notification, piece.text, String::concat);
        room -= bytes;
        share.bytes += bytes;
        if (share.next < share.pieces.size()) {
          turns.add(share);
        }
      }
    }
    int rest = notifications.size() - entries.size();
    return entries.values().stream().map(entry -> entry + "\n").collect(Collectors.joining())
        + (rest == 0 ? "" : "… and " + rest + " more\n")
        + links;
  }

  private Collection<Share> shares(List<Notification> notifications, String quote) {
    Map<String, Share> byTenant = new HashMap<>();
    for (int i = 0; i < notifications.size(); i++) {
      Notification notification = notifications.get(i);
      Alert alert = notification.alert();
      String tenant = alert.kind().isAboutPhial() ? "/" : ClientIds.tenant(alert.subject());
      List<Piece> own = byTenant.computeIfAbsent(tenant, first -> new Share()).pieces;
      own.add(new Piece(i, 0, head(notification, quote)));
      String rest =
          why(notification, quote, notifications.size() <= DETAILED_NOTIFICATIONS_MAX)
              + (alert.isOpen() ? notes(alert, quote) : "");
      int number = 1;
      for (String line : rest.split("(?=\n)", -1)) {
        own.add(new Piece(i, number++, line));
      }
    }
    byTenant
        .values()
        .forEach(it -> it.pieces.sort(Comparator.comparingInt(one -> Math.min(2, one.number))));
    return byTenant.values();
  }

  private String notes(Alert alert, String quote) {
    AlertAnnotations own = notes.apply(alert);
    String url = runbook(alert);
    String runbook = quote.isEmpty() ? url : "<" + url + ">";
    return (own.description().isEmpty()
            ? ""
            : "\n    about: " + quoted(own.description(), quote, 200))
        + (url.isEmpty() ? "" : "\n    runbook: " + runbook);
  }

  private static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** A browser reads these escapes like the characters, but a chat finds no mention or link. */
  private String runbook(Alert alert) {
    return Runbook.link(alert, notes.apply(alert), page)
        .replace("@", "%40")
        .replace("(", "%28")
        .replace(")", "%29");
  }

  private String head(Notification notification, String quote) {
    Alert alert = notification.alert();
    String age = lengths.apply(alert);
    String words =
        switch (notification.news()) {
          case MISSED -> "OPENED AND " + closed(alert) + " within " + age;
          case EASED -> "NO LONGER CRITICAL after " + age;
          case REPEATED -> "STILL OPEN after " + age;
          case CLOSED -> closed(alert) + " after " + age;
          default ->
              notes
                  .apply(alert)
                  .severityOf(alert.isWarning())
                  .replace("critical", "alert")
                  .toUpperCase(Locale.ROOT);
        };
    return words + ": " + quoted(title(alert), quote, 140);
  }

  private static String closed(Alert alert) {
    return switch (alert.ending()) {
      case RECOVERED -> "RESOLVED";
      case GIVEN_UP -> "GIVEN UP";
      default -> "CLOSED";
    };
  }

  /** Says why an alert has closed without a recovery. */
  private static String ending(Alert alert) {
    String who = alert.kind() == Alert.Kind.MANY ? "at least one client " : "";
    return switch (alert.ending()) {
      case RECOVERED -> "";
      case LEFT -> who + "has shut down gracefully without recovering";
      case MINIMUM_MET -> "has its minimum again, but some members are still failing";
      case LEFT_TO_MINIMUM -> who + "has not come back; only the minimum of its group counts now";
      case MACHINE_REMOVED -> who + "has not come back, and its machine no longer exists";
      case NODE_LOST -> "the node no longer answers, so nobody knows whether this is solved";
      case FORGOTTEN -> who + "has not recovered, but is no longer expected";
      case GIVEN_UP ->
          who
              + "has not come back in "
              + Duration.ofMillis(AlertTable.UNLISTED_MILLIS_MAX).toDays()
              + " days";
      case OUTDATED -> "had already closed, but a node that was cut off went on reporting it";
    };
  }

  private static String members(Alert alert, String quote) {
    if (alert.kind() == Alert.Kind.BLIND && !alert.members().isEmpty()) {
      return overdue(alert, quote);
    } else if (alert.kind() == Alert.Kind.MACHINE && !alert.members().isEmpty()) {
      String below = workloads(alert, one -> one.reason().equals(AlertTable.BELOW_MINIMUM));
      return (below.isEmpty() ? "" : "\n    below the minimum: " + quoted(below, quote, 1_000))
          + ("\n    it ran " + quoted(workloads(alert, one -> true), quote, 1_500));
    }
    return alert.members().stream()
        .map(one ->
            "\n    " + quoted(one.id(), quote, 140) + ": " + quoted(one.reason(), quote, 120))
        .collect(Collectors.joining());
  }

  private static String workloads(Alert machine, Predicate<Alert.Member> isWanted) {
    return machine.members().stream()
        .filter(isWanted)
        .map(one -> one.id().replaceFirst("/$", ""))
        .collect(Collectors.joining(", "));
  }

  /** Long ids get half of a message at most. */
  private static String overdue(Alert alert, String quote) {
    StringJoiner names = new StringJoiner(", ", "\n    overdue: ", "");
    int rest = alert.count();
    for (Alert.Member one : alert.members()) {
      if (bytes(names.toString()) < CHAT_BYTES_MAX / 2) {
        names.add(quoted(one.id(), quote, 140));
        rest--;
      }
    }
    return names + (rest > 0 ? " and " + rest + " more" : "");
  }

  private static String why(Notification notification, String quote, boolean hasRoom) {
    Alert alert = notification.alert();
    if (notification.news() == Update.CLOSED) {
      return alert.ending() == Ending.RECOVERED ? "" : ": " + ending(alert) + members(alert, quote);
    }
    StringBuilder text = new StringBuilder(": " + quoted(alert.reason(), quote, 300));
    text.append(members(alert, quote));
    if (!alert.machine().isEmpty() && alert.kind() != Alert.Kind.MACHINE) {
      text.append(", on machine ").append(quoted(alert.machine(), quote, 64));
    }
    if (hasRoom) {
      List<String> lines = alert.details().lines().filter(line -> !line.isBlank()).toList();
      lines.stream()
          .skip(Math.max(0, lines.size() - DETAIL_LINES_MAX))
          .forEach(line -> text.append("\n    ").append(quoted(line, quote, 100)));
      if (!alert.examples().isEmpty()) {
        text.append("\n    such as ")
            .append(quoted(String.join(", ", alert.examples()), quote, 100));
      }
    }
    return text.toString();
  }

  private static String title(Alert alert) {
    if (alert.kind().isAboutPhial()) {
      return ("Phial " + alert.subject()).strip();
    }
    return alert.subject().isEmpty() ? "clients" : alert.subject();
  }

  /** Makes one short line. With a backtick as the quote, a chat reads no markup in it. */
  private static String quoted(String text, String quote, int charactersMax) {
    String line = ClientIds.printable(text.replaceAll("\\s+", " ").replace('`', '\'')).strip();
    if (line.codePointCount(0, line.length()) > charactersMax) {
      line = line.substring(0, line.offsetByCodePoints(0, charactersMax)) + "…";
    }
    return line.isEmpty() ? "" : quote + inert(line) + quote;
  }

  /**
   * Breaks mentions and links. Slack reads angle brackets even in code, and Mattermost would show
   * their HTML entities, so they become similar characters.
   */
  private static String inert(String text) {
    return text.replace('<', '‹')
        .replace('>', '›')
        .replaceAll("@|:(?=//)|](?=\\()|(?i)www(?=\\.)", "$0" + BREAK);
  }
}
