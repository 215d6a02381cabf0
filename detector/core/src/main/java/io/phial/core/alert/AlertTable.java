package io.phial.core.alert;

import io.phial.common.FairShares;
import io.phial.common.Nanos;
import io.phial.common.UsageCounts;
import io.phial.core.alert.Alert.Basis;
import io.phial.core.alert.Alert.Ending;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.ScanResult.Explanation;
import io.phial.core.health.Health;
import io.phial.protocol.ClientIds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Opens and closes alerts from the present state of the cluster. Not thread-safe.
 *
 * <p>An alert remembers its failing clients until it sees each of them well, so the end of their
 * retention closes nothing. New alerts stay pending while further failures arrive. Clients that
 * fail together thus open together, and those of one group share one alert. Times are those of the
 * {@link AlertClock}.
 */
public final class AlertTable {
  /** This many clients of one group that fail together get one alert. */
  static final int GROUPED_MIN = 10;

  /** New alerts open after this time without a further one, or after the longest wait. */
  static final long QUIET_MILLIS = 3_000;

  static final long GATHER_MILLIS_MAX = 15_000;

  /** An alert closes after this much health, unless its subject has relapsed. */
  public static final long FIRST_STEADY_MILLIS = 30_000;

  /** A time moves by up to this much when it is converted to Unix time and back. */
  public static final long CLOCK_NOISE_MILLIS = 5;

  /**
   * A client joins a grouped alert only this soon after the previous one. Later, it is a separate
   * failure.
   */
  private static final long JOIN_MILLIS_MAX = 60_000;

  /** An alert ends if all its clients have been past their retention for this long. */
  public static final long UNLISTED_MILLIS_MAX = 7 * Nanos.DAY / Nanos.MILLI;

  static final long CLOSED_MILLIS_MAX = Nanos.DAY / Nanos.MILLI;
  static final int CLOSED_MAX = 250;

  /** Further failures of a tenant share one alert. */
  static final int PER_TENANT_MAX = 50;

  /** Above this, a tenant gets only one more alert and its overflow. */
  static final int OPEN_MAX = 250;

  /** Above this, the failures of further tenants share one alert. */
  static final int OPEN_WITH_RESERVE_MAX = 400;

  private static final int WATCHED_PER_TENANT_MAX = 1_000;
  private static final int WATCHED_MAX = 4_000;
  static final int EXAMPLES_MAX = 3;

  /** The step that finds a failing client has not asked for its reason yet. */
  private static final String UNEXPLAINED = "is failing";

  /** Further groups below their minimum name no members, so that the alerts fit into a message. */
  static final int NAMING_GROUPS_MAX = 100;

  /** After a partition, the nodes get this long to correct each other's verdicts. */
  static final long CONFIRM_MILLIS = 10_000;

  /** An alert waits no longer for the confirmation of a cluster that does not become whole. */
  static final long CONFIRM_MILLIS_MAX = 30_000;

  /** Begins the key of a machine that is known as lost only from its groups. */
  static final String LOST = "lost:";

  /** Begins the key of a dark machine on which the nodes have acted. */
  public static final String ACTION = "action:";

  /** The usual limit of pods on a machine. */
  public static final int ON_MACHINE_MAX = 110;

  /** This many outages within {@link #OUTAGES_MILLIS} open an alert, however short each was. */
  public static final int OUTAGES_MIN = 3;

  /** See {@link #OUTAGES_MIN}. */
  public static final long OUTAGES_MILLIS = 600_000;

  /** Begins the reason of such an alert. */
  public static final String AGAIN = "again and again: ";

  /** What the alert about a machine says of a group that lacks its minimum at the moment. */
  public static final String BELOW_MINIMUM = "is below its minimum";

  /**
   * How severe the condition of a group or a machine is, and where it comes from.
   *
   * @param hung how many members of a group hang, unless a lost machine explains that
   * @param machine the one on which a group has lost all that it lacks, or empty
   * @param isMachineLost true if that is known, and false if only its members are silent
   */
  public record Impact(boolean isWarning, int hung, String machine, boolean isMachineLost) {
    /** Somebody must act now. */
    public static final Impact CRITICAL = new Impact(false, 0, "", false);

    /** Nothing that Phial knows of has stopped working. */
    public static final Impact WARNING = new Impact(true, 0, "", false);
  }

  /**
   * A group below its minimum, a dark machine, a problem of Phial, or blind time. Their sources
   * bound their number.
   *
   * @param blindNodes for blind time, the nodes that have it
   * @param pendingMillis how long it must last before its alert opens
   * @param beganAgoMillis when its cause began; 0 if that is known only from finding it
   * @param endedAgoMillis when its cause ended; 0 while that goes on
   */
  public record Condition(
      String key,
      Kind kind,
      String subject,
      int count,
      String reason,
      List<Alert.Member> members,
      List<String> blindNodes,
      long pendingMillis,
      long beganAgoMillis,
      long endedAgoMillis,
      Impact impact) {
    /** Takes one without an impact for critical, since it may come from another node. */
    public Condition {
      impact = Objects.requireNonNullElse(impact, Impact.CRITICAL);
    }

    /** Creates a condition that lasts for as long as it is found. */
    public Condition(
        String key,
        Kind kind,
        String subject,
        int count,
        String reason,
        List<Alert.Member> members,
        long pendingMillis) {
      this(
          key,
          kind,
          subject,
          count,
          reason,
          members,
          List.of(),
          pendingMillis,
          0,
          0,
          Impact.CRITICAL);
    }

    Condition dated(long beganMillis, long endedMillis) {
      return with(beganMillis, endedMillis, impact);
    }

    /** Returns a copy with this impact. */
    public Condition with(Impact other) {
      return with(beganAgoMillis, endedAgoMillis, other);
    }

    private Condition with(long beganMillis, long endedMillis, Impact other) {
      return new Condition(
          key,
          kind,
          subject,
          count,
          reason,
          members,
          blindNodes,
          pendingMillis,
          beganMillis,
          endedMillis,
          other);
    }

    /** Creates a condition that names no members. */
    public Condition(
        String key, Kind kind, String subject, int count, String reason, long pendingMillis) {
      this(key, kind, subject, count, reason, List.of(), pendingMillis);
    }

    /** Returns the condition of a lost node. Its alert stays until the node is seen well. */
    public static Condition lostNode(String id, String reason, long pendingMillis) {
      return new Condition(Alert.NODE + id, Kind.PHIAL, id, 0, reason, pendingMillis);
    }
  }

  /**
   * The present state of the cluster.
   *
   * @param metGroups the groups that have their minimum
   * @param doubtedGroups the keys of the groups that reach it only with a member that is in doubt
   * @param wellNodes the nodes that are alive or have left in order
   * @param silentNodes the live nodes that have not answered
   * @param hasMinimum whether a group with a minimum covers an id
   * @param isRemoved whether an id is that of a machine that no longer exists
   */
  public record Input(
      ScanResult clients,
      List<Condition> conditions,
      List<Condition> metGroups,
      Set<String> doubtedGroups,
      Set<String> wellNodes,
      List<String> silentNodes,
      Predicate<String> hasMinimum,
      Predicate<String> isRemoved,
      Coverage coverage) {
    /** Returns whether something that is wrong may be missing. */
    public boolean isPartial() {
      return coverage != Coverage.WHOLE;
    }
  }

  /**
   * What the next step needs to know.
   *
   * @param watched the clients whose health it needs
   * @param toExplain those of them whose explanation it needs
   * @param groups the groups whose failing members it needs
   * @param grouped the subjects of the grouped alerts, whose DEAD clients must stay listed
   */
  public record ScanRequest(
      Set<String> watched, Set<String> toExplain, Set<String> groups, Set<String> grouped) {
    /** Rejects missing values, since it may come from another node. */
    public ScanRequest {
      Objects.requireNonNull(watched, "watched");
      Objects.requireNonNull(toExplain, "toExplain");
      Objects.requireNonNull(groups, "groups");
      grouped = Objects.requireNonNullElse(grouped, Set.of());
    }
  }

  /**
   * An alert with all that another node needs to continue it. A time is 0 if it does not apply.
   *
   * @param alert its {@link Alert#openedAtMillis} is 0 while it is pending
   * @param clients those that have not been seen well since they failed
   * @param dueAtMillis when a pending alert may open, or an open one changes its severity
   * @param isRetired true if somebody gave up on what is no longer registered
   * @param beganAtMillis when its subject first missed a beat, or else was first found failing
   * @param doubtedAtMillis since when it waits for the cluster to confirm it
   * @param isWitnessed true if it is pending, and no other node can refute it
   * @param endedAtMillis when the cause of an alert about Phial ended, unless it is found again
   * @param hasRelapsed true if its subject has failed again soon after a recovery
   * @param hasOtherCause true if its subject has also failed without being down, as in a crash loop
   * @param hasJob true if one of its clients is a job, for which no minimum stands in
   * @param incident null unless it has been measured since its subject was last found well
   */
  public record SavedAlert(
      Alert alert,
      List<String> clients,
      long dueAtMillis,
      long steadyAtMillis,
      long unlistedAtMillis,
      boolean isRetired,
      long beganAtMillis,
      long doubtedAtMillis,
      boolean isWitnessed,
      long endedAtMillis,
      boolean hasRelapsed,
      boolean hasOtherCause,
      boolean hasJob,
      @Nullable Incident incident) {
    /** Returns when its subject recovered, or else when it closed; 0 if neither has happened. */
    public long recoveredAtMillis() {
      if (incident != null && (!hasOtherCause || incident.toMillis() > steadyAtMillis)) {
        return incident.toMillis();
      }
      return steadyAtMillis == 0 ? alert.closedAtMillis() : steadyAtMillis;
    }

    /** Returns when it will close if its subject stays well, given the wait after a relapse. */
    public long closesAtMillis(long steadyMillis) {
      return steadyAtMillis + waitMillis(hasRelapsed, steadyMillis);
    }

    /** Returns whether the receivers must hear of it, however soon it ends. */
    public boolean isCertain() {
      return isWitnessed || (alert.openedAtMillis() != 0 && alert.basis() == Basis.CONFIRMED);
    }

    /**
     * Returns a copy that ends at once unless it is confirmed, because another node has closed it.
     */
    public SavedAlert outdated() {
      AlertEntry entry = new AlertEntry(this);
      entry.basis = Basis.UNCONFIRMED;
      entry.ending = Ending.OUTDATED;
      return entry.row(alert.closedAtMillis());
    }

    /** Returns a copy that is closed, and news only to a receiver that takes it for open. */
    public SavedAlert ended() {
      AlertEntry entry = new AlertEntry(outdated());
      entry.openedAtMillis = entry.isPending() ? beganAtMillis : entry.openedAtMillis;
      return entry.row(alert.isOpen() ? entry.openedAtMillis : alert.closedAtMillis());
    }

    /**
     * Returns whether it is open, unless only a node that was cut off has seen its clients fail.
     */
    public boolean isListed() {
      boolean isRefuted =
          alert.kind().isAboutClients() && alert.basis() == Basis.UNCONFIRMED && clients.isEmpty();
      return alert.isOpen() && alert.openedAtMillis() != 0 && !isRefuted;
    }
  }

  private final long steadyMillis;
  private final SeverityRules severities;
  private final boolean areTenantsApart;
  private final Map<String, AlertEntry> entries = new LinkedHashMap<>();
  private final UsageCounts alertsUsed = new UsageCounts();
  private final UsageCounts watchedUsed = new UsageCounts();

  /** When each tenant last had a new failure, for those that had one a moment ago. */
  private final Map<String, Long> newsAtMillis = new HashMap<>();

  private final List<SavedAlert> closed = new ArrayList<>();

  /** When the alerts closed that would count as a relapse if they opened again, by key. */
  private final Map<String, Long> closedAtMillis = new HashMap<>();

  /** When this table first saw the whole cluster since it was last in a minority, or 0. */
  private long wholeAtMillis;

  private boolean isLoading;

  /**
   * Continues from saved alerts.
   *
   * @param steadyMillis how long an alert's subject must be well before it closes, once it has
   *     relapsed. A new alert within this time of the last one is a relapse too.
   * @param areTenantsApart true if a new alert waits only for further ones of its own tenant
   */
  public AlertTable(long steadyMillis, boolean areTenantsApart, List<SavedAlert> rows) {
    this.areTenantsApart = areTenantsApart;
    this.steadyMillis = steadyMillis;
    this.severities = new SeverityRules(steadyMillis);
    for (SavedAlert row : rows) {
      if (row.alert.isOpen()) {
        AlertEntry entry = new AlertEntry(row);
        entries.put(entry.key, entry);
        use(entry, 1);
      } else {
        closed.add(row);
      }
    }
  }

  /** Returns the pending, open and closed alerts. */
  public List<SavedAlert> rows() {
    return Stream.concat(closed.stream(), entries.values().stream().map(e -> e.row(0))).toList();
  }

  /** Returns the open and the closed alerts. */
  public List<Alert> alerts() {
    return rows().stream()
        .map(SavedAlert::alert)
        .filter(alert -> alert.openedAtMillis() != 0)
        .toList();
  }

  private Set<String> watched() {
    Set<String> ids = new HashSet<>();
    entries.values().forEach(entry -> ids.addAll(entry.clients));
    return ids;
  }

  /** Returns what the next step needs to know. */
  public ScanRequest interest() {
    Set<String> toExplain = new HashSet<>();
    entries.values().forEach(entry -> entry.clients.stream().limit(1).forEach(toExplain::add));
    List<String> groups =
        entries.values().stream()
            .filter(entry -> entry.kind == Kind.GROUP)
            .map(entry -> entry.key.substring(Alert.GROUP.length()))
            .toList();
    Set<String> watched = watched();
    entries.values().stream()
        .filter(AlertEntry::awaitsSteadyClient)
        .forEach(entry -> watched.add(entry.subject));
    return new ScanRequest(
        watched,
        toExplain,
        new HashSet<>(FairShares.keep(groups, AlertGrouping::shareOf, NAMING_GROUPS_MAX)),
        entries.values().stream()
            .filter(AlertEntry::keepsItsClientsListed)
            .map(entry -> entry.subject)
            .collect(Collectors.toSet()));
  }

  /**
   * Stops waiting for clients, and lets alerts close as soon as none of their subjects is found
   * failing.
   */
  public void retire(Collection<String> keys, String client, long nowMillis) {
    for (AlertEntry entry : entries.values()) {
      if (keys.contains(entry.key) && !entry.isPending()) {
        entry.isRetired = true;
        // The goodbye that retires a DEAD client may have come first.
        entry.ending = entry.ending == Ending.LEFT ? Ending.FORGOTTEN : entry.ending;
        if (entry.key.startsWith(Alert.NODE)) {
          // Gossip lists a dead node for a day. The pending entry keeps its alert from reopening.
          entry.ending = entry.steadyAtMillis == 0 ? Ending.FORGOTTEN : Ending.RECOVERED;
          closed.add(entry.row(nowMillis));
          entry.openedAtMillis = 0;
        }
      }
      if (entry.clients.remove(client)) {
        entry.endsAs(Ending.FORGOTTEN);
        watchedUsed.add(entry.share, -1);
      }
    }
  }

  /**
   * Takes the incident that the history shows for a saved alert, unless the alert has changed
   * since.
   *
   * @param incident null if the history shows no downtime
   */
  public void onMeasured(SavedAlert row, @Nullable Incident incident) {
    AlertEntry entry = entries.get(row.alert.key());
    if (entry == null || entry.openedAtMillis != row.alert.openedAtMillis()) {
      return;
    }
    if (incident == null) {
      // A later row about a blind time can turn all that was measured into unknown time.
      entry.incident = null;
      return;
    }
    if (entry.isPending()) {
      entry.downSinceMillis = incident.fromMillis();
      return;
    }
    // The two clocks are compared anew each time. Each change of an alert is saved.
    long movedMillis = incident.fromMillis() - entry.beganAtMillis;
    Incident same =
        Math.abs(movedMillis) <= CLOCK_NOISE_MILLIS ? incident.plus(-movedMillis) : incident;
    entry.wentDownAt(same.fromMillis());
    // An unconfirmed alert no longer watches its client, so later failed checks are no part of it.
    boolean hasLaterFailures =
        entry.kind == Kind.CLIENT
            && entry.basis != Basis.CONFIRMED
            && same.toMillis() > entry.steadyAtMillis;
    if (entry.steadyAtMillis != 0
        && entry.steadyAtMillis == row.steadyAtMillis
        && !hasLaterFailures) {
      // A node that was cut off may have missed a whole outage. The wait counts from its end.
      if (entry.incident != null && same.outages() > entry.incident.outages()) {
        entry.steadyAtMillis = Math.max(entry.steadyAtMillis, same.toMillis());
      }
      entry.incident = same;
    }
  }

  private static long waitMillis(boolean hasRelapsed, long steadyMillis) {
    return hasRelapsed ? steadyMillis : Math.min(steadyMillis, FIRST_STEADY_MILLIS);
  }

  /** Drops the closed alerts that nobody needs to hear about any more. */
  public void dropClosed(Predicate<Alert> isSettled, long nowMillis) {
    closed.removeIf(row ->
        isSettled.test(row.alert)
            // Even after a long outage, the receivers get a day to hear of an end.
            || (wholeAtMillis != 0
                && nowMillis - Math.max(wholeAtMillis, row.alert.closedAtMillis())
                    > CLOSED_MILLIS_MAX));
  }

  /**
   * Sets whether the nodes have just started, and still miss members. No group then opens its
   * alert, since its pending time may have run out while no node ran.
   */
  public void loading(boolean value) {
    isLoading = value;
  }

  /** Applies the present state, as found for {@link #interest}. Call about once a second. */
  public void step(Input present, long nowMillis) {
    Map<String, Condition> metGroups = new HashMap<>();
    present.metGroups.forEach(met -> metGroups.put(met.key, met));
    noteCoverage(present, nowMillis);
    forEach(entry -> resume(entry, present, nowMillis));
    forEach(entry -> follow(entry, present));
    admit(present.clients.failing(), nowMillis);
    admitConditions(present, nowMillis);
    forEach(this::keepWhileAgentIsAway);
    admitLostMachines(nowMillis);
    inhibit(nowMillis);
    severities.grade(entries.values(), present, nowMillis);
    forEach(entry -> weigh(entry, present, nowMillis));
    forEach(entry -> describe(entry, present.clients, nowMillis));
    forEach(entry -> noteRelapse(entry, metGroups.containsKey(entry.key)));
    forEach(entry -> closeIfSteady(entry, present, metGroups.get(entry.key), nowMillis));
    forEach(entry -> dropIfPassed(entry, present, metGroups.containsKey(entry.key), nowMillis));
    openTogether(nowMillis);
    trimClosed(present);
    closedAtMillis.values().removeIf(atMillis -> Math.abs(nowMillis - atMillis) >= steadyMillis);
  }

  private void forEach(Consumer<AlertEntry> stage) {
    List.copyOf(entries.values()).forEach(stage);
  }

  private void noteCoverage(Input present, long nowMillis) {
    if (present.coverage == Coverage.MINORITY) {
      wholeAtMillis = 0;
    } else if (!present.isPartial()) {
      wholeAtMillis = orNow(wholeAtMillis, nowMillis);
    }
  }

  /** Gives each condition an alert, which opens only after the condition's pending time. */
  private void admitConditions(Input present, long nowMillis) {
    for (Condition condition : present.conditions) {
      AlertEntry entry = entry(condition.key, condition.kind, condition.subject);
      if (entry.kind == Kind.GROUP && entry.steadyAtMillis != 0 && present.isPartial()) {
        // Nodes that are still loading miss members. The alert cannot close meanwhile.
        continue;
      }
      entry.isFound = true;
      entry.isFailing = true;
      entry.count = condition.count;
      // The alert about a machine adds to its members.
      boolean isFirst = entry.kind != Kind.MACHINE || entry.members.isEmpty();
      entry.members = isFirst ? condition.members : entry.members;
      entry.impact = condition.impact;
      entry.blindNodes = condition.blindNodes;
      entry.why = new Explanation(condition.reason);
      entry.endedAtMillis =
          condition.endedAgoMillis == 0
              ? 0
              : orNow(entry.endedAtMillis, nowMillis - condition.endedAgoMillis);
      // A group's cause may turn out to be a milder one, such as a pod that was being deleted.
      entry.isMilder =
          entry.kind == Kind.GROUP
              && !present.isPartial()
              && condition.pendingMillis > entry.pendingMillis;
      entry.pendingMillis = condition.pendingMillis;
      if (entry.isPending()) {
        entry.beganAtMillis =
            orNow(entry.beganAtMillis, Math.max(1, nowMillis - condition.beganAgoMillis));
        entry.dueAtMillis =
            entry.isMilder
                ? entry.beganAtMillis + condition.pendingMillis
                : Math.min(entry.dueAtMillis, nowMillis + condition.pendingMillis);
      }
    }
  }

  /** A node that restarts forgets the actions, but the machine is lost until its agent is back. */
  private void keepWhileAgentIsAway(AlertEntry machine) {
    if (machine.key.startsWith(ACTION)
        && !machine.isFound
        && !machine.isRetired
        && machine.steadyAtMillis == 0
        && watched().contains(machine.subject)) {
      machine.isFound = true;
      machine.isFailing = true;
      machine.impact = machine.isWarning ? Impact.WARNING : Impact.CRITICAL;
    }
  }

  /**
   * Keeps one alert for each machine on which groups have lost members, for as long as they lack
   * them. Silence on one machine is evidence enough if it hits several groups together.
   */
  private void admitLostMachines(long nowMillis) {
    Map<String, List<AlertEntry>> byMachine =
        entries.values().stream()
            .filter(entry -> entry.mayBeCovered() && !entry.impact.machine.isEmpty())
            .collect(
                Collectors.groupingBy(
                    entry -> entry.impact.machine, TreeMap::new, Collectors.toList()));
    byMachine.forEach((name, groups) -> {
      boolean isKnown = groups.stream().anyMatch(group -> group.impact.isMachineLost);
      if (!isKnown && groups.size() < 2) {
        return;
      }
      // The nodes may have found it dark by themselves.
      AlertEntry machine =
          entries.values().stream()
              .filter(entry -> entry.isNamed(name))
              .max(
                  Comparator.comparing((AlertEntry it) -> it.isFound)
                      .thenComparing(it -> !it.isPending()))
              .orElseGet(() -> entry(LOST + name, Kind.MACHINE, ClientIds.MACHINES + name));
      if (machine.key.startsWith(LOST)) {
        machine.count = 1;
        machine.why =
            new Explanation(
                isKnown
                    ? "is lost: workloads lack the pods that it ran"
                    : "seems lost: the pods of several workloads on it have fallen silent");
      }
      machine.isKnownLost = isKnown;
      machine.isFound = true;
      machine.isFailing = true;
      if (machine.isPending()) {
        machine.dueAtMillis = Math.min(machine.dueAtMillis, nowMillis + HealthSurvey.CAUSE_MILLIS);
      }
    });
    forEach(this::nameOnItsMachine);
  }

  /** Makes a machine's alert cover a node that ran on it, and all that this node reports. */
  private void nameOnItsMachine(AlertEntry node) {
    if (node.kind == Kind.PHIAL && node.impact.isMachineLost) {
      entries.values().stream()
          .filter(machine -> machine.isNamed(node.impact.machine) && !machine.explains(node))
          .forEach(machine -> machine.add(new Alert.Member(node.subject, "a node of Phial")));
    }
  }

  /** Inhibits the alerts that the alert of a machine or a group already covers. */
  private void inhibit(long nowMillis) {
    List<AlertEntry> machines =
        entries.values().stream().filter(e -> e.kind == Kind.MACHINE).toList();
    Set<String> named = new HashSet<>();
    for (AlertEntry group : entries.values()) {
      if (group.kind == Kind.GROUP && group.isFailing && !group.isPending()) {
        group.members.forEach(member -> named.add(member.id()));
      }
    }
    for (AlertEntry entry : entries.values()) {
      entry.namedAtMillis = named.contains(entry.subject) ? nowMillis : entry.namedAtMillis;
      entry.isExplained =
          machines.stream().anyMatch(one -> one.explains(entry)) || entry.isToldByGroup(nowMillis);
      if (entry.isPending() && (entry.kind == Kind.GROUP || entry.kind == Kind.PHIAL)) {
        restartWaitIfUncovered(entry, machines, nowMillis);
      }
    }
  }

  /**
   * What a lost machine no longer explains is a new cause, with a wait of its own. The machine is
   * saved with the pending alert, since another node may take the next step.
   */
  private static void restartWaitIfUncovered(
      AlertEntry entry, List<AlertEntry> machines, long nowMillis) {
    if (entry.machine != null && !entry.machine.isEmpty() && entry.impact.machine.isEmpty()) {
      entry.beganAtMillis = nowMillis;
      entry.dueAtMillis = entry.isFound ? nowMillis + entry.pendingMillis : Long.MAX_VALUE;
    }
    boolean isCovered =
        entry.impact.isMachineLost
            || machines.stream().anyMatch(one -> !one.isPending() && one.explains(entry));
    entry.machine = isCovered ? entry.impact.machine : "";
  }

  /**
   * Drops a pending alert whose cause has passed. Clients that are back have failed all the same.
   */
  private void dropIfPassed(AlertEntry entry, Input present, boolean isMet, long nowMillis) {
    // A group that could not be counted keeps its wait, or recurring trouble would hide it.
    boolean isUncounted = entry.kind == Kind.GROUP && present.isPartial() && !isMet;
    // So does the problem of a node that is not heard. That node evaluates too, and may find it.
    boolean isUnheard = entry.isProblem() && present.silentNodes.contains(entry.subject);
    if (!entry.isPending()) {
      return;
    } else if (entry.kind.isAboutClients() && !(entry.isExplained && entry.clients.isEmpty())) {
      entry.dueAtMillis = Math.min(entry.dueAtMillis, nowMillis);
    } else if (!entry.isFound && !isUncounted && !isUnheard && !isMasked(entry)) {
      remove(entry);
    }
  }

  /**
   * A group blames no lost machine while a member hangs elsewhere. That must not renew its wait.
   */
  private boolean isMasked(AlertEntry machine) {
    return machine.isKnownLost
        && entries.values().stream()
            .filter(group -> group.impact.hung > 0)
            .anyMatch(
                group -> machine.members.stream().anyMatch(it -> it.id().equals(group.subject)));
  }

  /** Bounds the closed alerts about clients. Any other has a source that bounds it. */
  private void trimClosed(Input present) {
    if (present.coverage != Coverage.MINORITY) {
      closed.replaceAll(AlertTable::unconfirmedIfCutOff);
    }
    List<SavedAlert> ofClients =
        closed.stream().filter(row -> row.alert.kind().isAboutClients()).toList();
    closed.removeIf(row -> row.alert.kind().isAboutClients());
    closed.addAll(
        FairShares.keep(ofClients, row -> AlertGrouping.shareOf(row.alert.subject()), CLOSED_MAX));
  }

  private static long orNow(long beforeMillis, long nowMillis) {
    return beforeMillis == 0 ? nowMillis : Math.min(beforeMillis, nowMillis);
  }

  /**
   * Watches a client again that has failed, or has failed a check, before its alert could close.
   */
  private void resume(AlertEntry entry, Input present, long nowMillis) {
    Health health =
        entry.awaitsSteadyClient() ? present.clients.watched().get(entry.subject) : null;
    if (health != null && (health.isFailing() || health == Health.UNSTEADY)) {
      watch(entry, entry.subject, nowMillis);
    }
  }

  /** Notes what decides how long an alert waits before it closes, and how long its incident was. */
  private void noteRelapse(AlertEntry entry, boolean isMet) {
    entry.hasOtherCause |= entry.isFailing && isMet;
    entry.hasRelapsed |=
        entry.isFailing && (entry.hasBeenWell || entry.repeats(closedAtMillis.keySet()));
  }

  /** Removes the clients that are well, or that nobody waits for. */
  private void follow(AlertEntry entry, Input present) {
    entry.isFound = false;
    entry.isFailing = false;
    entry.unnamed = 0;
    entry.expired =
        entry.keepsItsClientsListed()
            ? present.clients.expired().getOrDefault(entry.subject, 0)
            : 0;
    entry.impactBefore = entry.impact;
    entry.impact = Impact.WARNING;
    boolean areAllMembers = true;
    boolean hasJob = false;
    for (var ids = entry.clients.iterator(); ids.hasNext(); ) {
      String id = ids.next();
      Health health = present.clients.watched().get(id);
      Ending ending = endingOf(id, health, entry, present);
      if (ending != null && !present.isPartial()) {
        ids.remove();
        watchedUsed.add(entry.share, -1);
        entry.endsAs(ending);
        continue;
      }
      // Only a failure shows whether a client is a job.
      hasJob |= (health != null && health.isFailing()) ? health.isOfJob() : entry.hasJob;
      if (health != null) {
        entry.isFound = true;
        if (health.isFailing()) {
          entry.isFailing = true;
          entry.isWitnessed |= health.isWitnessed();
          entry.hasOtherCause |= health.isCrashLoop() || health == Health.STAYS_AWAY;
          areAllMembers &=
              (health == Health.CHECKS_FAIL
                      || health == Health.KEEPS_FAILING
                      || (health == Health.DEAD && entry.isWarning))
                  && present.hasMinimum.test(id);
        }
      }
    }
    entry.hasJob = hasJob;
    if (entry.isFailing) {
      // An open warning may become an alert, but not the other way round.
      entry.isWarning = areAllMembers && (entry.isWarning || entry.isPending());
    }
  }

  /**
   * Returns why nobody waits for a client any longer, or null. Its health is null if it is not
   * registered.
   */
  private static @Nullable Ending endingOf(
      String id, @Nullable Health health, AlertEntry entry, Input present) {
    if (health == Health.WELL) {
      return Ending.RECOVERED;
    } else if (health != null && health != Health.LEFT) {
      return null;
    } else if (entry.isRetired) {
      return Ending.FORGOTTEN;
    } else if (health == Health.LEFT) {
      return Ending.LEFT;
    } else if (present.isRemoved.test(id)) {
      return Ending.MACHINE_REMOVED;
    }
    return !entry.hasJob && present.hasMinimum.test(id) ? Ending.LEFT_TO_MINIMUM : null;
  }

  /** Treats what a minority finds as unconfirmed, until the whole cluster finds it too. */
  private void weigh(AlertEntry entry, Input present, long nowMillis) {
    if (entry.isWitnessed) {
      entry.basis = Basis.CONFIRMED;
    } else if (entry.isExplained && !entry.isPending()) {
      entry.basis = Basis.UNCONFIRMED;
    } else if (present.coverage == Coverage.MINORITY) {
      // A client that a majority has found failing has failed, whatever happens before its alert
      // opens.
      boolean wasFound = entry.kind == Kind.CLIENT && entry.beganAtMillis != 0;
      boolean isDoubtful = (entry.isPending() && !wasFound) || entry.basis != Basis.CONFIRMED;
      entry.basis = isDoubtful && entry.isFound ? Basis.CUT_OFF : entry.basis;
    } else if (entry.basis != Basis.CONFIRMED) {
      entry.doubtedAtMillis = orNow(entry.doubtedAtMillis, nowMillis);
      // A partial answer can fake a condition, such as a shortage, but not a client's verdict.
      boolean wasWhole = entry.kind.isAboutClients() ? wholeAtMillis != 0 : !present.isPartial();
      boolean isChecked =
          entry.kind == Kind.BLIND
              || (wasWhole && nowMillis - wholeAtMillis >= CONFIRM_MILLIS)
              || nowMillis - entry.doubtedAtMillis >= CONFIRM_MILLIS_MAX;
      // A client that is no longer registered at any node has not come back either.
      boolean holds = entry.isFailing || (!entry.isFound && !entry.clients.isEmpty());
      entry.basis = isChecked && holds ? Basis.CONFIRMED : Basis.UNCONFIRMED;
    }
    if (entry.basis == Basis.CONFIRMED) {
      entry.doubtedAtMillis = 0;
      entry.ending = entry.ending == Ending.OUTDATED ? Ending.RECOVERED : entry.ending;
    }
  }

  private static SavedAlert unconfirmedIfCutOff(SavedAlert row) {
    if (row.alert.basis() != Basis.CUT_OFF) {
      return row;
    }
    AlertEntry entry = new AlertEntry(row);
    entry.basis = Basis.UNCONFIRMED;
    return entry.row(row.alert.closedAtMillis());
  }

  /** Gives each newly failing client an alert of its own or a place in a grouped alert. */
  private void admit(List<FailureCounts.Count> failing, long nowMillis) {
    Set<String> known = watched();
    Map<String, Integer> together = new HashMap<>();
    List<AlertEntry> foldable =
        entries.values().stream().filter(e -> e.mayGroup && e.isPending()).toList();
    foldable.forEach(
        entry -> together.merge(AlertGrouping.groupOf(entry.subject), 1, Integer::sum));
    for (FailureCounts.Count count : failing) {
      int size = count.isGroup() ? count.ids().size() + count.unnamed() : 0;
      together.merge(count.subject(), count.hasFailedStart() ? GROUPED_MIN : size, Integer::sum);
    }
    for (AlertEntry single : foldable) {
      String group = AlertGrouping.groupOf(single.subject);
      if (together.getOrDefault(group, 0) >= GROUPED_MIN) {
        remove(single);
        AlertEntry grouped = place(Kind.MANY, group).joinedFrom(single.machine);
        grouped.dueAtMillis = Math.min(grouped.dueAtMillis, single.dueAtMillis);
        grouped.hasJob |= single.hasJob;
        watch(grouped, single.subject, nowMillis);
      }
    }
    for (FailureCounts.Count count : failing) {
      String group = count.subject();
      AlertEntry grouped = entries.get(key(Kind.MANY, group));
      boolean groupedAlerts =
          count.isGroup()
              && (together.getOrDefault(group, 0) >= GROUPED_MIN
                  || (grouped != null && nowMillis - grouped.joinedAtMillis < JOIN_MILLIS_MAX));
      for (String id : count.ids()) {
        if (known.add(id)) {
          // A client that fails again before its alert has closed stays with that alert.
          boolean isSingle = !groupedAlerts || entries.containsKey(key(Kind.CLIENT, id));
          AlertEntry entry = isSingle ? place(Kind.CLIENT, id) : place(Kind.MANY, group);
          entry.mayGroup = entry.kind == Kind.CLIENT && count.isGroup();
          entry.hasJob |= count.hasJob();
          watch(entry.joinedFrom(count.machine()), id, nowMillis);
        }
      }
      // Without a grouped alert, a later scan names them.
      if (groupedAlerts && count.unnamed() > 0) {
        place(Kind.MANY, group).joinedFrom(count.machine()).unnamed += count.unnamed();
      }
    }
  }

  /** Returns the alert of a subject, or the overflow if its tenant has no room for another. */
  private AlertEntry place(Kind kind, String subject) {
    long own = alertsUsed.of(AlertGrouping.shareOf(subject));
    boolean isFull = alertsUsed.total() >= (own == 0 ? OPEN_WITH_RESERVE_MAX : OPEN_MAX);
    if (entries.containsKey(key(kind, subject)) || (own < PER_TENANT_MAX && !isFull)) {
      return entry(key(kind, subject), kind, subject);
    }
    String rest = own == 0 ? "" : AlertGrouping.shareOf(subject);
    return entry(key(Kind.MANY, rest), Kind.MANY, rest);
  }

  private void watch(AlertEntry entry, String id, long nowMillis) {
    entry.joinedAtMillis = nowMillis;
    entry.isFound = true;
    entry.isFailing = true;
    if (entry.kind == Kind.CLIENT || entry.steadyAtMillis != 0) {
      entry.ending = Ending.RECOVERED;
    }
    boolean hasRoom =
        watchedUsed.of(entry.share) < WATCHED_PER_TENANT_MAX && watchedUsed.total() < WATCHED_MAX;
    if (!hasRoom && entry.clients.size() >= EXAMPLES_MAX) {
      entry.unnamed++;
    } else if (entry.clients.add(id)) {
      watchedUsed.add(entry.share, 1);
      entry.hasNews |= entry.isPending();
      // Whoever retired a grouped alert did not mean this client.
      entry.isRetired &= entry.kind == Kind.CLIENT;
    }
  }

  private static void describe(AlertEntry entry, ScanResult scanResult, long nowMillis) {
    entry.beganAtMillis = orNow(entry.beganAtMillis, nowMillis);
    if (entry.clients.isEmpty() && entry.unnamed + entry.expired == 0) {
      if (entry.why.reason().equals(UNEXPLAINED)) {
        entry.why = new Explanation("was DEAD for a moment");
      }
      return;
    }
    String first = entry.clients.stream().findFirst().orElse("");
    Explanation why = scanResult.explanations().get(first);
    if (why != null && entry.isPending()) {
      entry.beganAtMillis =
          Math.min(entry.beganAtMillis, Math.max(1, nowMillis - why.overdueMillis()));
    }
    entry.count = entry.clients.size() + entry.unnamed + entry.expired;
    if (entry.kind == Kind.MANY) {
      entry.examples = entry.clients.stream().limit(EXAMPLES_MAX).toList();
      String example = why == null ? "" : "; " + first + ": " + why.reason();
      long running =
          entry.clients.stream()
              .filter(id -> scanResult.watched().get(id) == Health.RESTARTING)
              .count();
      String what =
          running > 1 && 2 * running > entry.clients.size()
              ? entry.count + " clients keep reconnecting or restarting"
              : groupedReason(entry.count);
      entry.why = new Explanation(what + example);
    } else if (why != null) {
      // Receivers know an alert by its labels, so its zone and machine must not change.
      entry.machine = entry.isPending() ? why.machine() : entry.machine;
      String zone = entry.isPending() ? why.zone() : entry.why.zone();
      // A takeover loses a service's payload. But no other failure may inherit it.
      boolean isSame =
          why.reason().equals(entry.why.reason())
              && scanResult.watched().get(first) != Health.RUN_FAILED;
      String details = why.details().isEmpty() && isSame ? entry.why.details() : why.details();
      entry.why = new Explanation(why.reason(), details, zone, "");
    } else if (entry.why.reason().isEmpty()) {
      entry.why = new Explanation(UNEXPLAINED);
    }
  }

  static String groupedReason(int count) {
    return count + (count == 1 ? " client has failed" : " clients have failed");
  }

  private void closeIfSteady(
      AlertEntry entry, Input present, @Nullable Condition met, long nowMillis) {
    if (entry.isPending()) {
      return;
    }
    boolean isFound = entry.isFound || entry.unnamed > 0;
    boolean isMissed =
        !entry.clients.isEmpty()
            || entry.expired > 0
            || (entry.key.startsWith(Alert.NODE) && !present.wellNodes.contains(entry.subject));
    entry.unlistedAtMillis =
        since(entry.unlistedAtMillis, !isFound && isMissed, present, nowMillis);
    entry.steadyAtMillis = since(entry.steadyAtMillis, !isFound && !isMissed, present, nowMillis);
    if (entry.kind.isAboutPhial() && !isFound) {
      // Partial answers delay the news of an end, but not the end.
      entry.endedAtMillis = isMissed ? 0 : orNow(entry.endedAtMillis, nowMillis);
      entry.steadyAtMillis = Math.min(entry.steadyAtMillis, entry.endedAtMillis);
    }
    entry.hasBeenWell |= entry.steadyAtMillis != 0;
    entry.incident = entry.steadyAtMillis == 0 ? null : entry.incident;
    boolean isSteady =
        entry.steadyAtMillis != 0
            && (entry.isRetired
                || entry.ending == Ending.OUTDATED
                || nowMillis - entry.steadyAtMillis >= waitMillis(entry.hasRelapsed, steadyMillis));
    boolean isGivenUp =
        entry.unlistedAtMillis != 0 && nowMillis - entry.unlistedAtMillis >= UNLISTED_MILLIS_MAX;
    // Its silence may yet turn out to be an outage.
    boolean isSilentAgain =
        present.doubtedGroups.contains(entry.key)
            || (entry.awaitsSteadyClient()
                && present.clients.watched().get(entry.subject) == Health.UNCERTAIN);
    if (!present.isPartial() && ((isSteady && !isSilentAgain) || isGivenUp)) {
      if (isGivenUp) {
        entry.ending = Ending.GIVEN_UP;
      } else if (!entry.kind.isAboutClients()) {
        endCondition(entry, present, met);
      }
      remove(entry);
      closed.add(entry.row(nowMillis));
      closedAtMillis.put(entry.key, nowMillis);
    }
  }

  /** A condition also disappears when nobody looks for it any more. That is no recovery. */
  private static void endCondition(AlertEntry entry, Input present, @Nullable Condition met) {
    if (met != null) {
      entry.ending = met.members.isEmpty() ? Ending.RECOVERED : Ending.MINIMUM_MET;
      entry.why = new Explanation(met.reason);
      entry.members = met.members;
    } else if (entry.kind == Kind.GROUP || (entry.kind == Kind.CERTIFICATE && entry.isRetired)) {
      entry.ending = Ending.FORGOTTEN;
    } else if (entry.kind == Kind.MACHINE && present.isRemoved.test(entry.subject)) {
      entry.ending = Ending.MACHINE_REMOVED;
    } else if (entry.kind == Kind.PHIAL && !present.wellNodes.contains(entry.subject)) {
      entry.ending = Ending.NODE_LOST;
    }
  }

  /** Returns since when something holds, or 0. A partial answer cannot begin such a time. */
  private static long since(long beforeMillis, boolean holds, Input present, long nowMillis) {
    if (!holds || (beforeMillis == 0 && present.isPartial())) {
      return 0;
    }
    return orNow(beforeMillis, nowMillis);
  }

  private void openTogether(long nowMillis) {
    Set<String> closedKeys =
        closed.stream().map(row -> row.alert.key()).collect(Collectors.toSet());
    Map<String, List<AlertEntry>> due = new HashMap<>();
    for (AlertEntry entry : entries.values()) {
      String tenant = areTenantsApart ? ClientIds.tenant(entry.subject) : "";
      if (entry.hasNews) {
        newsAtMillis.put(tenant, nowMillis);
      }
      entry.hasLasted =
          entry.dueAtMillis <= nowMillis && (entry.hasLasted || (entry.isFound && !isLoading));
      boolean isDue =
          entry.isPending()
              && !entry.isRetired
              && !entry.isExplained
              && !(entry.hasNews && entry.why.reason().equals(UNEXPLAINED))
              && entry.dueAtMillis <= nowMillis
              && (entry.hasLasted || entry.kind != Kind.GROUP)
              && (entry.isFound || !entry.isProblem());
      // A receiver is about to hear that it is resolved. The step after the first has its reason.
      boolean isRelapse =
          isDue && (!entry.hasNews || entry.dueAtMillis < nowMillis) && entry.repeats(closedKeys);
      entry.hasNews = false;
      // Blind time has waited for most of the promised minute already.
      if (isRelapse || (isDue && entry.kind == Kind.BLIND)) {
        entry.open(nowMillis);
      } else if (isDue) {
        due.computeIfAbsent(tenant, first -> new ArrayList<>()).add(entry);
      }
    }
    newsAtMillis.values().removeIf(atMillis -> Math.abs(nowMillis - atMillis) >= QUIET_MILLIS);
    due.forEach((tenant, own) -> {
      if (!newsAtMillis.containsKey(tenant)
          || own.stream().anyMatch(e -> nowMillis - e.dueAtMillis >= GATHER_MILLIS_MAX)) {
        own.forEach(entry -> entry.open(nowMillis));
      }
    });
  }

  private AlertEntry entry(String key, Kind kind, String subject) {
    AlertEntry entry = entries.get(key);
    if (entry == null) {
      entry = new AlertEntry(key, kind, subject);
      entries.put(key, entry);
      use(entry, 1);
      entry.hasNews = kind != Kind.BLIND;
    }
    return entry;
  }

  private void remove(AlertEntry entry) {
    entries.remove(entry.key);
    use(entry, -1);
  }

  private void use(AlertEntry entry, long sign) {
    if (entry.kind.isAboutClients()) {
      alertsUsed.add(entry.share, sign);
      watchedUsed.add(entry.share, sign * entry.clients.size());
    }
  }

  /** Returns the key of an alert about one client, or about many. */
  public static String key(Kind kind, String subject) {
    return (kind == Kind.CLIENT ? "client:" : "many:") + subject;
  }
}
