package io.phial.node.alert;

import io.phial.core.alert.Alert;
import io.phial.core.alert.Alert.Ending;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.NotificationScheduler.Notification;
import io.phial.core.alert.NotificationScheduler.Update;
import io.phial.node.config.AlertAnnotations;
import io.phial.protocol.ClientIds;
import java.nio.charset.StandardCharsets;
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
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Lays out the text of a chat message.
 *
 * @param sizeMax for the entries and the links. The line that counts the omitted alerts is extra.
 * @param size measures a text as the receiver does
 */
record ChatText(ReceiverMessages messages, Markup markup, int sizeMax, ToIntFunction<String> size) {
  /** With the last lines, a message stays below the 4096 bytes that ntfy shows as text. */
  static final int BYTES_MAX = 3_400;

  /** Encloses each text of a client, and occurs nowhere else. */
  static final String QUOTE = "`";

  private static final int DETAIL_LINES_MAX = 3;
  private static final int DETAILED_NOTIFICATIONS_MAX = 3;

  enum Markup {
    NONE,
    /** The texts of clients stand between {@link ChatText#QUOTE}s. */
    QUOTES,
    /** So they do, and links stand in angle brackets. */
    BRACKETED_LINKS
  }

  record Link(String url, String label) {}

  /** Returns the entries, and then the links. */
  String of(List<Notification> notifications, Function<Link, String> written, String separator) {
    String links =
        links(notifications).stream().map(written).collect(Collectors.joining(separator));
    return (entries(notifications, links) + links).stripTrailing();
  }

  /** A message about a few alerts links to each subject, and a longer one to the overview. */
  List<Link> links(List<Notification> notifications) {
    if (messages.isShort()) {
      return List.of();
    }
    List<Link> each =
        notifications.stream()
            .limit(DETAILED_NOTIFICATIONS_MAX)
            .map(it -> new Link(messages.link(it.alert()), "Open " + label(it.alert())))
            .distinct()
            .toList();
    boolean fits =
        each.stream().mapToInt(it -> size.applyAsInt(it.url + it.label)).sum() < sizeMax / 2;
    return fits && notifications.size() <= DETAILED_NOTIFICATIONS_MAX
        ? each
        : List.of(new Link(messages.page() + "/", "Open Phial"));
  }

  /** A label with a client's own punctuation could look like another link. */
  private static String label(Alert alert) {
    return alert.kind().isAboutPhial()
        ? "Phial"
        : ReceiverMessages.title(alert).replaceAll("[^\\p{L}\\p{M}\\p{N}_/-]", "_");
  }

  /**
   * One piece of a notification's entry: 0 is its name, 1 its reason, and each further one a line.
   */
  private record Piece(int notification, int number, String text) {}

  /** The pieces of one tenant that are still to be placed. */
  private static final class Share {
    final List<Piece> pieces = new ArrayList<>();
    int next;
    int used;
  }

  /**
   * Gives the room to the tenant that has had the least so far, piece by piece. Each places the
   * names of all its alerts first, then their reasons, and then the rest.
   */
  String entries(List<Notification> unsorted, String links) {
    List<Notification> notifications =
        unsorted.stream().sorted(Comparator.comparing(it -> it.news() == Update.REPEATED)).toList();
    PriorityQueue<Share> turns =
        new PriorityQueue<>(
            Comparator.<Share>comparingInt(it -> it.used)
                .thenComparingInt(it -> it.pieces.get(it.next).notification));
    turns.addAll(shares(notifications));
    SortedMap<Integer, String> entries = new TreeMap<>();
    int room = sizeMax - size.applyAsInt(links);
    for (Share share = turns.poll(); share != null; share = turns.poll()) {
      Piece piece = share.pieces.get(share.next++);
      int needed = size.applyAsInt(piece.number == 0 ? piece.text + "\n" : piece.text);
      if (needed <= room) {
        entries.merge(piece.notification, piece.text, String::concat);
        room -= needed;
        share.used += needed;
        if (share.next < share.pieces.size()) {
          turns.add(share);
        }
      }
    }
    int rest = notifications.size() - entries.size();
    return entries.values().stream().map(entry -> entry + "\n").collect(Collectors.joining())
        + (rest == 0 ? "" : "… and " + rest + " more\n");
  }

  private Collection<Share> shares(List<Notification> notifications) {
    Map<String, Share> byTenant = new HashMap<>();
    for (int i = 0; i < notifications.size(); i++) {
      Notification notification = notifications.get(i);
      Alert alert = notification.alert();
      String tenant = alert.kind().isAboutPhial() ? "/" : ClientIds.tenant(alert.subject());
      List<Piece> own = byTenant.computeIfAbsent(tenant, first -> new Share()).pieces;
      own.add(new Piece(i, 0, head(notification)));
      if (messages.isShort()) {
        continue;
      }
      String rest =
          why(notification, notifications.size() <= DETAILED_NOTIFICATIONS_MAX)
              + (alert.isOpen() ? notes(alert) : "");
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

  private String notes(Alert alert) {
    AlertAnnotations own = messages.notes().apply(alert);
    String url = messages.runbook(alert);
    String runbook = markup == Markup.BRACKETED_LINKS ? "<" + url + ">" : url;
    return (own.description().isEmpty() ? "" : "\n    about: " + quoted(own.description(), 200))
        + (url.isEmpty() ? "" : "\n    runbook: " + runbook);
  }

  static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  private String head(Notification notification) {
    Alert alert = notification.alert();
    String age = messages.lengths().apply(alert);
    String words =
        switch (notification.news()) {
          case MISSED -> "OPENED AND " + closed(alert) + " within " + age;
          case EASED -> "NO LONGER CRITICAL after " + age;
          case REPEATED -> "STILL OPEN after " + age;
          case CLOSED -> closed(alert) + " after " + age;
          default ->
              messages
                  .notes()
                  .apply(alert)
                  .severityOf(alert.isWarning())
                  .replace("critical", "alert")
                  .toUpperCase(Locale.ROOT);
        };
    return words + ": " + quoted(ReceiverMessages.title(alert), 140);
  }

  private static String closed(Alert alert) {
    return switch (alert.ending()) {
      case RECOVERED -> "RESOLVED";
      case GIVEN_UP -> "GIVEN UP";
      default -> "CLOSED";
    };
  }

  private String members(Alert alert) {
    if (alert.kind() == Alert.Kind.BLIND && !alert.members().isEmpty()) {
      return overdue(alert);
    } else if (alert.kind() == Alert.Kind.MACHINE && !alert.members().isEmpty()) {
      String below = workloads(alert, one -> one.reason().equals(AlertTable.BELOW_MINIMUM));
      return (below.isEmpty() ? "" : "\n    below the minimum: " + quoted(below, 1_000))
          + ("\n    it ran " + quoted(workloads(alert, one -> true), 1_500));
    }
    return alert.members().stream()
        .map(one -> "\n    " + quoted(one.id(), 140) + ": " + quoted(one.reason(), 120))
        .collect(Collectors.joining());
  }

  private static String workloads(Alert machine, Predicate<Alert.Member> isWanted) {
    return machine.members().stream()
        .filter(isWanted)
        .map(one -> one.id().replaceFirst("/$", ""))
        .collect(Collectors.joining(", "));
  }

  /** Long ids get half of a message at most. */
  private String overdue(Alert alert) {
    StringJoiner names = new StringJoiner(", ", "\n    overdue: ", "");
    int rest = alert.count();
    for (Alert.Member one : alert.members()) {
      if (size.applyAsInt(names.toString()) < sizeMax / 2) {
        names.add(quoted(one.id(), 140));
        rest--;
      }
    }
    return names + (rest > 0 ? " and " + rest + " more" : "");
  }

  private String why(Notification notification, boolean hasRoom) {
    Alert alert = notification.alert();
    if (notification.news() == Update.CLOSED) {
      return alert.ending() == Ending.RECOVERED
          ? ""
          : ": " + ReceiverMessages.ending(alert) + members(alert);
    }
    StringBuilder text = new StringBuilder(": " + quoted(alert.reason(), 300));
    text.append(members(alert));
    if (!alert.machine().isEmpty() && alert.kind() != Alert.Kind.MACHINE) {
      text.append(", on machine ").append(quoted(alert.machine(), 64));
    }
    if (hasRoom) {
      List<String> lines = alert.details().lines().filter(line -> !line.isBlank()).toList();
      lines.stream()
          .skip(Math.max(0, lines.size() - DETAIL_LINES_MAX))
          .forEach(line -> text.append("\n    ").append(quoted(line, 100)));
      if (!alert.examples().isEmpty()) {
        text.append("\n    such as ").append(quoted(String.join(", ", alert.examples()), 100));
      }
    }
    return text.toString();
  }

  private String quoted(String text, int charactersMax) {
    return ReceiverMessages.quoted(text, markup == Markup.NONE ? "" : QUOTE, charactersMax);
  }
}
