package io.phial.chaos.checker;

import io.phial.core.alert.Alert;
import java.util.List;
import java.util.Locale;

/**
 * One notification about an alert, as a person reads it.
 *
 * @param key the same for all notifications of one alert; empty if the message does not tell which
 *     it is
 * @param count how many clients the alert stands for, or 0 if the message does not tell
 */
public record Notification(
    Reader reader,
    long atMillis,
    News news,
    String key,
    Alert.Kind kind,
    String subject,
    int count,
    List<String> examples,
    String reason) {

  /** How long the subject of an alert must be well before the nodes of a run close it. */
  public static final long CLOSE_AFTER_MILLIS = 3_000;

  private static final long GATHER_MILLIS = 15_000;

  /** Where the person reads it. */
  public enum Reader {
    /** An Alertmanager. A new alert waits up to 15 s for others, and 5 s for further news. */
    PAGER(25_000),
    /** A chat, whose messages are also 30 s apart. */
    CHAT(55_000),
    /** {@code /v1/alerts} at the end of the run. */
    LIST(25_000);

    /** How long a verdict may take to get here, while no node fails. */
    final long boundMillis;

    Reader(long boundMillis) {
      this.boundMillis = boundMillis;
    }

    /** How long the end of an alert may take to get here. It waits for no other. */
    long closeMillis() {
      return boundMillis - GATHER_MILLIS;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** What it says. */
  public enum News {
    /** The alert is open. */
    OPEN,
    /** It has closed. */
    CLOSED,
    /** It opened and closed before the reader heard of it. */
    MISSED
  }

  /** Returns the notice about an alert as a node has it. */
  public static Notification of(Reader reader, long atMillis, News news, Alert alert) {
    return new Notification(
        reader,
        atMillis,
        news,
        alert.key(),
        alert.kind(),
        alert.subject(),
        alert.count(),
        alert.examples(),
        alert.reason());
  }

  Notification at(long millis) {
    return new Notification(reader, millis, news, key, kind, subject, count, examples, reason);
  }

  Notification withoutNumbers() {
    return new Notification(reader, atMillis, news, key, kind, subject, 0, List.of(), reason);
  }

  boolean isOpen() {
    return news == News.OPEN;
  }

  @Override
  public String toString() {
    String why = news == News.CLOSED || reason.isEmpty() ? "" : ": " + reason;
    return news + " " + kind + " " + (subject.isEmpty() ? "*" : subject) + why;
  }

  /** Returns whether it is a problem that stays for ten minutes after its cause. */
  public boolean isAboutThePast() {
    return kind == Alert.Kind.PHIAL && reason.startsWith("in the last 10 minutes");
  }
}
