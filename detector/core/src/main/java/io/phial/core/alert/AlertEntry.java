package io.phial.core.alert;

import io.phial.core.alert.Alert.Basis;
import io.phial.core.alert.Alert.Ending;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.Impact;
import io.phial.core.alert.AlertTable.SavedAlert;
import io.phial.core.alert.ScanResult.Explanation;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.PodIds;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One alert of the {@link AlertTable} while it is pending or open. Not thread-safe. */
final class AlertEntry {
  final String key;
  final Kind kind;
  final String subject;
  final String share;
  final Set<String> clients = new LinkedHashSet<>();
  List<String> examples = List.of();
  List<Alert.Member> members = List.of();
  List<String> blindNodes = List.of();
  Explanation why = new Explanation("");
  Basis basis = Basis.CONFIRMED;
  Ending ending = Ending.RECOVERED;
  boolean isWarning;

  /** That of its clients, or the lost one that covers it while it is pending. Null at first. */
  @Nullable String machine;

  int count;
  long openedAtMillis;
  long beganAtMillis;
  long dueAtMillis = Long.MAX_VALUE;
  long pendingMillis = Long.MAX_VALUE;
  long steadyAtMillis;
  long unlistedAtMillis;
  long doubtedAtMillis;
  long endedAtMillis;
  boolean isRetired;
  boolean isWitnessed;
  boolean hasRelapsed;
  boolean hasOtherCause;
  boolean hasJob;
  boolean hasBeenWell;
  @Nullable Incident incident;
  boolean mayGroup;
  boolean isRepeated;

  /** Whether the controller has said that its machine is lost. */
  boolean isKnownLost;

  /**
   * The start of the outage according to the history, or 0. The pending time does not count from
   * it.
   */
  long downSinceMillis;

  /** Whether its cause was found after its pending time had run out. */
  boolean hasLasted;

  long joinedAtMillis;

  /** When the open alert of its group last named its subject, or 0. */
  long namedAtMillis;

  // These are about the current step.
  boolean isFound;
  boolean isFailing;
  boolean hasNews;
  boolean isExplained;
  boolean isMilder;
  int unnamed;
  int expired;
  Impact impact = Impact.WARNING;
  Impact impactBefore = Impact.WARNING;

  AlertEntry(String key, Kind kind, String subject) {
    this.key = key;
    this.kind = kind;
    this.subject = subject;
    this.share = AlertGrouping.shareOf(subject);
    isWarning = kind == Kind.CERTIFICATE;
    machine = kind == Kind.MACHINE ? subject.substring(ClientIds.MACHINES.length()) : null;
  }

  AlertEntry(SavedAlert row) {
    this(row.alert().key(), row.alert().kind(), row.alert().subject());
    clients.addAll(row.clients());
    examples = row.alert().examples();
    members = row.alert().members();
    basis = row.alert().basis();
    ending = row.alert().ending();
    isWarning = row.alert().isWarning();
    why = new Explanation(row.alert().reason(), row.alert().details(), row.alert().zone(), "");
    machine = row.alert().machine();
    count = row.alert().count();
    openedAtMillis = row.alert().openedAtMillis();
    joinedAtMillis = openedAtMillis;
    dueAtMillis = row.dueAtMillis();
    steadyAtMillis = row.steadyAtMillis();
    unlistedAtMillis = row.unlistedAtMillis();
    isRetired = row.isRetired();
    beganAtMillis = row.beganAtMillis();
    doubtedAtMillis = row.doubtedAtMillis();
    isWitnessed = row.isWitnessed();
    endedAtMillis = row.endedAtMillis();
    hasRelapsed = row.hasRelapsed();
    hasOtherCause = row.hasOtherCause();
    hasJob = row.hasJob();
    hasBeenWell = row.steadyAtMillis() != 0;
    incident = row.incident();
  }

  boolean isPending() {
    return openedAtMillis == 0;
  }

  /** Returns whether the subject of a closed alert fails again, perhaps in a grouped alert. */
  boolean repeats(Set<String> closedKeys) {
    return closedKeys.contains(key)
        || clients.stream().anyMatch(id -> closedKeys.contains(AlertTable.key(Kind.CLIENT, id)));
  }

  /** Returns whether this alert about a dark machine already covers another one. */
  boolean explains(AlertEntry other) {
    if (other.kind == Kind.MACHINE || other.isWitnessed) {
      return false;
    } else if (other.subject.equals(subject)) {
      return other.isPending();
    }
    List<String> hit = members.stream().map(Alert.Member::id).toList();
    if (other.kind.isAboutPhial()) {
      // The node on the machine opens these while it is cut off, and brings them back with it.
      return hit.contains(other.subject)
          || (!other.blindNodes.isEmpty() && hit.containsAll(other.blindNodes));
    }
    if (other.kind == Kind.GROUP) {
      return other.mayBeCovered() && isNamed(other.impact.machine());
    }
    // A tenant can claim that a machine is lost. That must not hide the clients of others.
    return other.isPending()
        && Objects.equals(machine, other.machine)
        && (!key.startsWith(AlertTable.LOST) || other.subject.startsWith("_"));
  }

  /** Returns whether it is about the machine that clients give this name. */
  boolean isNamed(String name) {
    return kind == Kind.MACHINE
        && PodIds.shortened(Objects.requireNonNull(machine), ClientTraits.ZONE_CHARS_MAX)
            .equals(name);
  }

  /**
   * Returns whether another alert may still inhibit it. That includes the alerts that a node on a
   * dark machine has opened.
   */
  boolean mayBeCovered() {
    return isPending() || basis == Basis.UNCONFIRMED;
  }

  /** Returns whether it has been below its minimum for long enough to be critical. */
  boolean hasWaited(long nowMillis) {
    return !isWarning && (!isPending() || dueAtMillis <= nowMillis);
  }

  /**
   * Returns whether it also stands for the DEAD clients under its subject that it does not name.
   */
  boolean keepsItsClientsListed() {
    return kind == Kind.MANY && !isRetired;
  }

  boolean isProblem() {
    return key.startsWith(Alert.PROBLEM);
  }

  boolean isGraded() {
    return kind == Kind.GROUP || kind == Kind.MACHINE;
  }

  /**
   * Returns whether this warning would only repeat the alert of its group. It opens if the member
   * goes on failing without being named. A count can be a moment ahead of a member's health.
   */
  boolean isToldByGroup(long nowMillis) {
    boolean goesOn = isFailing && nowMillis - namedAtMillis > AlertTable.QUIET_MILLIS;
    return isPending() && isWarning && namedAtMillis != 0 && !goesOn;
  }

  /** Returns whether its one client has recovered, so that any failed check renews the wait. */
  boolean awaitsSteadyClient() {
    return kind == Kind.CLIENT
        && !isPending()
        && !isRetired
        && clients.isEmpty()
        && ending == Ending.RECOVERED
        && basis == Basis.CONFIRMED;
  }

  void add(Alert.Member member) {
    members = Stream.concat(Stream.of(member), members.stream()).toList();
  }

  void wentDownAt(long millis) {
    beganAtMillis = hasOtherCause ? Math.min(beganAtMillis, millis) : millis;
  }

  void open(long nowMillis) {
    openedAtMillis = nowMillis;
    dueAtMillis = isGraded() ? Long.MAX_VALUE : dueAtMillis;
    if (downSinceMillis != 0) {
      wentDownAt(downSinceMillis);
    }
  }

  void endsAs(Ending other) {
    ending = other.compareTo(ending) > 0 ? other : ending;
  }

  /**
   * Once its clients' machines differ, a grouped alert never names one again. Otherwise silencing
   * that machine would silence the others too.
   */
  AlertEntry joinedFrom(@Nullable String other) {
    if (machine == null) {
      machine = other;
    } else if (kind == Kind.MANY && !machine.equals(other)) {
      machine = "";
    }
    return this;
  }

  SavedAlert row(long closedAtMillis) {
    String prefix =
        kind == Kind.GROUP || kind == Kind.MANY ? subject : AlertGrouping.groupOf(subject);
    String group = kind.isAboutPhial() ? "" : prefix.replaceFirst("/$", "");
    var alert =
        new Alert(
            key,
            kind,
            subject,
            group,
            count,
            examples,
            why.reason(),
            why.details(),
            why.zone(),
            machine == null ? "" : machine,
            openedAtMillis,
            closedAtMillis,
            members,
            isWarning,
            basis,
            ending);
    List<String> own = closedAtMillis == 0 ? List.copyOf(clients) : List.of();
    return new SavedAlert(
        alert,
        own,
        dueAtMillis,
        steadyAtMillis,
        unlistedAtMillis,
        isRetired,
        beganAtMillis,
        doubtedAtMillis,
        isWitnessed && isPending(),
        endedAtMillis,
        hasRelapsed,
        hasOtherCause,
        hasJob,
        incident);
  }
}
