package io.phial.core.alert;

import java.util.List;

/**
 * Something that is wrong, or was until it closed. Unknown texts are empty.
 *
 * @param key stays the same while the alert is open; with {@code openedAtMillis} it names one
 *     episode
 * @param subject a client's id, the prefix of all ids that the alert stands for, or a node's id
 * @param group the prefix of the group that the subject belongs to
 * @param count how many clients the alert stands for
 * @param examples a few of their ids, if the subject is a prefix
 * @param details the client's last payload, such as the end of a job's log
 * @param machine the one that all of its clients run on
 * @param closedAtMillis 0 while the alert is open
 */
public record Alert(
    String key,
    Kind kind,
    String subject,
    String group,
    int count,
    List<String> examples,
    String reason,
    String details,
    String zone,
    String machine,
    long openedAtMillis,
    long closedAtMillis) {

  /** The reason of an alert that closed although its subject was never seen well again. */
  public static final String GIVEN_UP = "has not come back in 7 days";

  /** What an alert is about. */
  public enum Kind {
    /** One named client is DEAD or keeps restarting. */
    CLIENT,
    /** A group has fewer live members than its minimum. */
    GROUP,
    /** Many clients are DEAD or keep restarting. */
    MANY,
    /** A Kubernetes machine is dark. The reason says what Phial did about its pods. */
    MACHINE,
    /** Phial itself has a problem. */
    PHIAL;

    /** Returns whether such an alert stands for failing clients. */
    public boolean isAboutClients() {
      return this == CLIENT || this == MANY;
    }
  }

  /** Copies the examples. */
  public Alert {
    examples = List.copyOf(examples);
  }

  /** Returns a fold as if it had only these clients. It tells nothing about the others. */
  public Alert partOf(List<String> ids) {
    List<String> few = ids.stream().limit(AlertTable.EXAMPLES_MAX).toList();
    String why =
        ids.isEmpty()
            ? "many clients have failed, perhaps also yours"
            : AlertTable.foldReason(ids.size());
    return new Alert(
        key,
        kind,
        subject,
        group,
        ids.size(),
        few,
        why,
        "",
        "",
        "",
        openedAtMillis,
        closedAtMillis);
  }

  /** Returns whether the alert has not closed yet. */
  public boolean isOpen() {
    return closedAtMillis == 0;
  }
}
