package io.phial.core.alert;

import io.phial.core.blind.BlindCause;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Something that is wrong, or was until it closed. Unknown texts are empty. Times are those of the
 * {@link AlertClock}.
 *
 * @param key stays the same while the alert is open; with {@code openedAtMillis} it names one
 *     episode
 * @param subject a client's id, the prefix of all ids that the alert stands for, a node's id, or a
 *     cause of blind time
 * @param group the prefix of the group that the subject belongs to
 * @param count how many clients or problems the alert stands for
 * @param examples a few of their ids, if it is a grouped alert
 * @param details the client's last payload, such as the end of a job's log
 * @param machine the one that all of its clients run on
 * @param closedAtMillis 0 while the alert is open
 * @param members a few failing members, if it is about a group's minimum; the workloads and nodes
 *     on a dark machine; or the latest clients that blind time has left overdue
 * @param isWarning true if it can wait, as while all groups concerned have their minimum. It may
 *     change while the alert is open. An alert of the kind PHIAL is a warning whatever this says
 * @param ending how it has ended, or would end if nothing else went wrong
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
    long closedAtMillis,
    List<Member> members,
    boolean isWarning,
    Basis basis,
    Ending ending) {

  /** Begins the key of the alert about a lost node. */
  public static final String NODE = "node:";

  // The beginnings of other keys.
  static final String GROUP = "group:";
  static final String PROBLEM = "problem:";
  static final String BLINDNESS = "blind:";

  /** What an alert is about. */
  public enum Kind {
    /** One named client is failing. */
    CLIENT,
    /** A group has fewer live members than its minimum, or its controller reports trouble. */
    GROUP,
    /** Many clients are failing. */
    MANY,
    /** A Kubernetes machine is dark or lost. The reason says what Phial did about its pods. */
    MACHINE,
    /** Phial itself has a problem. */
    PHIAL,
    /** Phial cannot tell whether some clients are alive. */
    BLIND,
    /** The certificate of a probe's target expires soon. Always a warning. */
    CERTIFICATE;

    /** Returns whether such an alert stands for failing clients. */
    public boolean isAboutClients() {
      return this == CLIENT || this == MANY;
    }

    /** Returns whether such an alert is about Phial, so that its subject is no client's id. */
    public boolean isAboutPhial() {
      return this == PHIAL || this == BLIND;
    }
  }

  /** How far an alert can be trusted. */
  public enum Basis {
    /** A majority has seen it, or no other node can know better. */
    CONFIRMED,
    /** A node in a minority has seen it, and is still cut off. */
    CUT_OFF,
    /** That node is back, and the whole cluster has not confirmed it. No receiver is notified. */
    UNCONFIRMED
  }

  /** How an alert ends. If its clients end in different ways, the later of these counts. */
  public enum Ending {
    /** All that it stood for is well again. */
    RECOVERED,
    /** A client was not seen well again, but has said goodbye. */
    LEFT,
    /** A group has its minimum again, while some members are still failing. */
    MINIMUM_MET,
    /** A client has not come back, and nobody waits for it because its group has a minimum. */
    LEFT_TO_MINIMUM,
    /** The machine no longer exists. */
    MACHINE_REMOVED,
    /** The node that had the problem no longer answers. */
    NODE_LOST,
    /** An operator has given up on it, or has removed the expectation. */
    FORGOTTEN,
    /** All its clients have been past their retention for seven days. */
    GIVEN_UP,
    /** It had closed before, but a node that was cut off has told a receiver that it is open. */
    OUTDATED
  }

  /** Something that an alert names, and what is wrong with it. */
  public record Member(String id, String reason) {}

  /** Rejects missing values, since an alert may come from another node. */
  public Alert {
    examples = List.copyOf(examples);
    members = List.copyOf(members);
    Objects.requireNonNull(basis, "basis");
    Objects.requireNonNull(ending, "ending");
  }

  /** Creates a confirmed alert that says nothing but its reason. */
  public static Alert of(
      String key,
      Kind kind,
      String subject,
      int count,
      String reason,
      long openedAtMillis,
      long closedAtMillis) {
    return new Alert(
        key,
        kind,
        subject,
        "",
        count,
        List.of(),
        reason,
        "",
        "",
        "",
        openedAtMillis,
        closedAtMillis,
        List.of(),
        false,
        Basis.CONFIRMED,
        Ending.RECOVERED);
  }

  /** Returns a grouped alert as if it had only these clients. It tells nothing about the others. */
  public Alert partOf(List<String> ids) {
    List<String> few = ids.stream().limit(AlertTable.EXAMPLES_MAX).toList();
    String why =
        ids.isEmpty()
            ? "many clients have failed, perhaps also yours"
            : AlertTable.groupedReason(ids.size());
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
        closedAtMillis,
        List.of(),
        isWarning,
        basis,
        ending);
  }

  /** Returns a copy that names only the members with these ids. */
  public Alert withMembers(Predicate<String> mayRead) {
    return with(
        closedAtMillis, members.stream().filter(member -> mayRead.test(member.id)).toList());
  }

  Alert with(long closed, List<Member> named) {
    return new Alert(
        key,
        kind,
        subject,
        group,
        count,
        examples,
        reason,
        details,
        zone,
        machine,
        openedAtMillis,
        closed,
        named,
        isWarning,
        basis,
        ending);
  }

  /** Returns whether it is about a dark machine that ran a workload with such a prefix. */
  public boolean hasHit(Predicate<String> isOwn) {
    return kind == Kind.MACHINE && members.stream().map(Member::id).anyMatch(isOwn);
  }

  /** Returns whether the alert has not closed yet. */
  public boolean isOpen() {
    return closedAtMillis == 0;
  }

  /**
   * Returns the name of its {@link NodeProblem.Cause} or {@link BlindCause}, or "" if it is not
   * about Phial. A lost node has {@code NODE_LOST}.
   */
  public String ownCause() {
    if (key.startsWith(PROBLEM) || key.startsWith(BLINDNESS)) {
      return key.substring(key.lastIndexOf(':') + 1);
    }
    return key.startsWith(NODE) ? BlindCause.NODE_LOST.name() : "";
  }

  /** Returns whether it is a node's report about itself, which holds on any side of a partition. */
  boolean isSelfReport() {
    return kind.isAboutPhial() && !key.startsWith(NODE);
  }
}
