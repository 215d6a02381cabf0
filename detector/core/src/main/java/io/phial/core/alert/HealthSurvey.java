package io.phial.core.alert;

import io.phial.common.DurationText;
import io.phial.common.Nanos;
import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.AlertTable.Impact;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.clock.MajorityWallClock;
import io.phial.core.health.ExpectedSet;
import io.phial.core.health.Health;
import io.phial.core.record.ClientRecord;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.protocol.PodIds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the evaluating node has learned by asking all nodes. {@link #present} turns it into the
 * input of the {@link AlertTable}.
 *
 * @param self the id of the evaluating node
 * @param answers of the nodes that have answered, usually including this one
 * @param silent the live nodes that have not answered
 * @param groups all groups with a minimum
 * @param nodes the nodes as gossip sees them
 * @param remembered the nodes that count for a majority; a restart of all nodes does not forget
 *     them
 * @param uncopied the nodes that have run for a while without passing on their reports
 * @param isRemoved whether an id is that of a machine that no longer exists
 * @param machineWatch who may find that a lost machine explains the silence of a node
 */
public record HealthSurvey(
    String self,
    List<Answer> answers,
    List<String> silent,
    List<Group> groups,
    List<PeerStatus> nodes,
    Set<String> remembered,
    Set<String> uncopied,
    ExpectedSet expected,
    Predicate<String> isRemoved,
    Coverage coverage,
    MachineWatch machineWatch) {

  /** What the alert about a lost node says if only that node may know some clients. */
  public static final String UNCOPIED =
      ", and its newest clients may not be monitored, because it could not pass them on";

  // How long each condition must last before it is worth an alert.
  private static final long WAKING_MILLIS = 500;
  private static final long LOST_MILLIS = 3_000;
  private static final long PROBLEM_MILLIS = 30_000;
  private static final long UNCERTAIN_MILLIS = 60_000;

  private static final long ROLLOUT_MILLIS = 300_000;

  /** Kubernetes needs a moment to name a cause, and so does the search for a dark machine. */
  static final long CAUSE_MILLIS = 20_000;

  /** Members that hang get no better cause. With this wait, a pager hears within 20 s of a hang. */
  private static final long HUNG_MILLIS = 5_000;

  /** Longer than anybody would leave the alert about a controller open. */
  private static final long NEVER_MILLIS = 365 * Nanos.DAY / Nanos.MILLI;

  /** Who finds lost machines, and how long that may take. */
  public enum MachineWatch {
    /** Nobody does. */
    NONE(LOST_MILLIS),
    /** The nodes hear an agent on each machine. */
    AGENTS(CAUSE_MILLIS),
    /** Kubernetes needs almost a minute, and as long again if it must move the controller. */
    CONTROLLER(2 * UNCERTAIN_MILLIS);

    private final long millis;

    MachineWatch(long millis) {
      this.millis = millis;
    }
  }

  /** How much of the cluster the answers cover. */
  public enum Coverage {
    /** They cover every client once. */
    WHOLE,
    /** Some clients may be missing, for example during a takeover. */
    PARTIAL,
    /** This node does not reach a majority, so the other nodes may know better. */
    MINORITY
  }

  /**
   * The question of the evaluating node, which also tells the others that it is at work.
   *
   * @param wasPartial whether its last survey was
   * @param silent the nodes whose last answer did not arrive
   */
  public record Question(
      String node, boolean wasPartial, List<String> silent, AlertTable.ScanRequest interest) {}

  /**
   * The answer of one node.
   *
   * @param slots how many slots it has looked at
   * @param epochMillis its wall clock
   * @param machines the conditions of dark machines, and of certificates
   * @param receivers the names of those to which it would send alerts
   * @param host the machine that it runs on, or empty if it has not been told
   */
  public record Answer(
      String node,
      int slots,
      long epochMillis,
      ScanResult clients,
      List<NodeProblem> problems,
      List<Condition> machines,
      List<String> receivers,
      String host) {
    /** Rejects missing values, since an answer may come from another node. */
    public Answer {
      Objects.requireNonNull(node, "node");
      Objects.requireNonNull(clients, "clients");
      problems = List.copyOf(problems);
      machines = List.copyOf(machines);
      receivers = List.copyOf(receivers);
      host = Objects.requireNonNullElse(host, "");
    }

    /** Creates the answer of a node that does not know its machine. */
    public Answer(
        String node,
        int slots,
        long epochMillis,
        ScanResult clients,
        List<NodeProblem> problems,
        List<Condition> machines,
        List<String> receivers) {
      this(node, slots, epochMillis, clients, problems, machines, receivers, "");
    }
  }

  /**
   * The count of a group with a minimum.
   *
   * @param id its prefix, as in {@link ExpectedSet#groups}
   * @param scope the subject of its alert
   * @param wasMet whether this node has ever seen it at this minimum
   * @param isPartial whether live members may be missing from the count
   * @param managed null unless a controller manages it
   */
  public record Group(
      String id,
      String scope,
      int min,
      long live,
      boolean wasMet,
      boolean isPartial,
      @Nullable Managed managed) {}

  /**
   * What a controller says about its group.
   *
   * @param controller its id as a client
   * @param fault what is wrong, whatever the count; empty if nothing is
   * @param failing how many members the fault is about
   * @param isCritical whether the fault keeps it below its minimum, for long or again and again
   * @param machine the lost machine because of which it lacks members, or empty
   * @param ready how many members Kubernetes calls ready, if their sidecars are counted; else -1
   * @param unready the {@link PodIds#tag tags} of the members that it does not call ready
   * @param replaceMillis how long it may take to replace members that have left in order
   */
  public record Managed(
      String controller,
      String fault,
      int failing,
      boolean isCritical,
      String machine,
      int ready,
      List<String> unready,
      long replaceMillis) {}

  /** Returns the state of the cluster, with the failed runs that no alert has yet. */
  public AlertTable.Input present(List<ClientRecord> failedRuns) {
    return present(failedRuns, Map.of());
  }

  /**
   * Returns that state while other nodes evaluate too. They share the alerts, so this node would
   * drop a problem that only they find.
   *
   * @param silentAtOthers by evaluating node, the live nodes that have not answered it
   */
  public AlertTable.Input present(
      List<ClientRecord> failedRuns, Map<String, List<String>> silentAtOthers) {
    ScanResult clients =
        ScanResult.sum(
            Stream.concat(
                    failedRuns.stream().map(ScanResult::ofFailedRun),
                    answers.stream().map(Answer::clients))
                .toList());
    List<Condition> conditions = new ArrayList<>();
    List<Condition> metGroups = new ArrayList<>();
    Set<String> doubtedGroups = new HashSet<>();
    Map<String, Impact> lostWithMachine = new HashMap<>();
    for (Group group : groups) {
      if (group.managed != null && group.id.startsWith(PodIds.LOST_NODES)) {
        String machine = group.managed.machine;
        lostWithMachine.put(
            group.id.substring(PodIds.LOST_NODES.length()),
            new Impact(true, 0, machine, !machine.isEmpty()));
        continue;
      }
      ScanResult.Members failing =
          clients.members().getOrDefault(group.id, ScanResult.Members.NONE);
      if (group.live >= group.min) {
        metGroups.add(condition(group, "has its minimum again", failing, 0));
        if (group.live - clients.doubted().getOrDefault(group.id, 0) < group.min) {
          doubtedGroups.add(Alert.GROUP + group.id);
        }
      }
      // A live node that does not answer still has its members.
      boolean isShort = group.live < group.min && (silent.isEmpty() || coverage == Coverage.WHOLE);
      Managed managed = group.managed;
      if (managed != null && (!managed.fault.isEmpty() || failing.inPlace() > 0)) {
        conditions.add(trouble(group, managed, failing, isShort));
      } else if (isShort) {
        conditions.add(shortage(group, failing, clients));
      } else if (managed != null && (!managed.machine.isEmpty() || failing.hung() > 0)) {
        // Members that are silent on one machine may have been lost with it.
        long waitMillis =
            Math.max(UNCERTAIN_MILLIS, failing.machine().isEmpty() ? 0 : machineWatch.millis);
        conditions.add(
            condition(group, "lacks a member", failing, waitMillis)
                .with(impact(true, group, failing)));
      }
    }
    answers.forEach(answer -> conditions.addAll(answer.machines));
    problems().forEach((node, own) -> addProblems(node, own, silentAtOthers, conditions));
    clients.blindness().stream()
        .filter(one -> !isHealed(one))
        .map(this::blind)
        .forEach(conditions::add);
    Set<String> wellNodes = new HashSet<>();
    for (PeerStatus node : nodes) {
      PeerState state = node.state();
      if (state == PeerState.DEAD || state == PeerState.UNREACHABLE) {
        String reason = "this node is " + state + fateOfClients(node) + "; " + node.reason();
        long pendingMillis =
            Math.max(
                state == PeerState.DEAD ? LOST_MILLIS : PROBLEM_MILLIS,
                node.hasRefused() ? 0 : machineWatch.millis);
        conditions.add(
            Condition.lostNode(node.node().id(), reason, pendingMillis)
                .dated(Math.max(0, node.silenceNanos() / Nanos.MILLI), 0)
                .with(lostWithMachine.getOrDefault(node.node().id(), Impact.WARNING)));
      } else if (state == PeerState.ALIVE || state == PeerState.LEFT) {
        wellNodes.add(node.node().id());
      }
    }
    for (String id : unseenNodes()) {
      conditions.add(
          Condition.lostNode(
                  id,
                  "this node has not been seen since the others restarted",
                  Math.max(UNCERTAIN_MILLIS, machineWatch.millis))
              .with(lostWithMachine.getOrDefault(id, Impact.WARNING)));
    }
    return new AlertTable.Input(
        clients,
        conditions,
        metGroups,
        doubtedGroups,
        wellNodes,
        silent,
        expected::hasMinimum,
        isRemoved,
        coverage);
  }

  /** Gossip has no verdict about these. A minority names them in a problem of its own. */
  private List<String> unseenNodes() {
    return remembered.stream()
        .filter(id -> coverage != Coverage.MINORITY && !id.equals(self))
        .filter(id -> nodes.stream().noneMatch(it -> it.node().id().equals(id)))
        .toList();
  }

  private String fateOfClients(PeerStatus node) {
    if (coverage == Coverage.MINORITY
        || (coverage == Coverage.PARTIAL && node.state() != PeerState.DEAD)) {
      return ", and its clients may not be monitored";
    } else if (uncopied.contains(node.node().id())) {
      return UNCOPIED;
    }
    return coverage == Coverage.WHOLE
        ? ", but all clients are still monitored"
        : ", and the other nodes are taking over its clients";
  }

  /** Returns whether this node has lost both its majority and Kubernetes, as on a dark machine. */
  public boolean isIsolated() {
    return coverage == Coverage.MINORITY
        && answers.stream()
            .filter(answer -> answer.node.equals(self))
            .flatMap(answer -> answer.problems.stream())
            .map(NodeProblem::cause)
            .anyMatch(cause ->
                cause == NodeProblem.Cause.MACHINES
                    || (cause == NodeProblem.Cause.TOKEN_KEYS
                        && machineWatch == MachineWatch.CONTROLLER));
  }

  /** Returns whether the death of any client or group would be found now, and not go unsent. */
  public boolean canTell() {
    return coverage == Coverage.WHOLE
        && silent.isEmpty()
        && missingReceivers().isEmpty()
        && answers.stream().allMatch(answer -> answer.clients.blindness().isEmpty())
        && answers.stream()
            .flatMap(answer -> answer.problems.stream())
            .noneMatch(problem -> problem.cause() == NodeProblem.Cause.STORE_AWAY);
  }

  /** Something is wrong with a managed group. That is a warning while it has its minimum. */
  private static Condition trouble(
      Group group, Managed managed, ScanResult.Members failing, boolean isShort) {
    int inPlace = failing.inPlace();
    String members = inPlace == 1 ? "a member is failing" : inPlace + " members are failing";
    // Members that keep failing or restarting are live, but cannot make up a minimum.
    boolean isUnreliable = failing.live() > 0 && reliable(group, managed, failing) < group.min;
    // A silent member may still be ready, while a live one is not.
    boolean isHidden =
        failing.silent() > 0
            && group.live >= group.min
            && reliable(group, managed, failing) < group.min;
    long pendingMillis = managed.fault.isEmpty() ? CAUSE_MILLIS : LOST_MILLIS;
    if (!managed.isCritical && (isShort || isUnreliable)) {
      pendingMillis = pendingMillis(group, outageMillis(failing));
    } else if (!managed.isCritical && isHidden) {
      // Its pod may be gone, and the controller about to retire it.
      pendingMillis = pendingMillis(group, CAUSE_MILLIS);
    }
    boolean isWarning = !managed.isCritical && !isShort && !isUnreliable && !isHidden;
    return condition(
            group, managed.fault.isEmpty() ? members : managed.fault, failing, pendingMillis)
        .with(new Impact(isWarning, hung(group, failing), "", false));
  }

  /** Counts the members that are ready, and neither hang nor keep failing. */
  private static long reliable(Group group, Managed managed, ScanResult.Members failing) {
    if (managed.ready >= 0
        && (failing.live() > PodIds.TAGS_MAX || managed.unready.size() >= PodIds.TAGS_MAX)) {
      // Those that either list leaves out may be both failing and unready.
      return Math.min(group.live - failing.live(), managed.ready);
    }
    long readyButFailing =
        failing.live() - failing.liveTags().stream().filter(managed.unready::contains).count();
    long readyButHung =
        failing.hungTags().stream().filter(tag -> !managed.unready.contains(tag)).count();
    // A controller counts only ready members as live.
    return managed.ready < 0
        ? group.live - readyButFailing
        : Math.min(group.live - failing.live(), managed.ready - readyButFailing - readyButHung);
  }

  private Condition shortage(Group group, ScanResult.Members failing, ScanResult clients) {
    Managed managed = group.managed;
    // Members that are still starting get as long as an expected client.
    long waitMillis = group.wasMet ? LOST_MILLIS : expected.withinNanos() / Nanos.MILLI;
    if (managed != null && (failing.count() > 0 || !managed.machine.isEmpty())) {
      waitMillis = outageMillis(failing);
    } else if (managed != null) {
      // Its members have left in order, and only the controller knows whether that was wanted.
      Health controller = clients.watched().get(managed.controller);
      waitMillis =
          controller != null && controller.isFailing() ? NEVER_MILLIS : managed.replaceMillis;
      if (managed.ready >= group.min) {
        String state =
            "not watched: it has its minimum of ready pods, but their sidecars do not report";
        return condition(group, state, failing, pendingMillis(group, waitMillis))
            .with(Impact.WARNING);
      }
    }
    return condition(group, "is below its minimum", failing, pendingMillis(group, waitMillis))
        .with(impact(false, group, failing));
  }

  /** Blames a machine for what a group lacks, unless a member hangs elsewhere. */
  private static Impact impact(boolean isWarning, Group group, ScanResult.Members failing) {
    String lost = group.managed == null ? "" : group.managed.machine;
    boolean isLost = !lost.isEmpty() && failing.hung() <= failing.silent();
    return new Impact(
        isWarning, isLost ? 0 : hung(group, failing), isLost ? lost : failing.machine(), isLost);
  }

  private static int hung(Group group, ScanResult.Members failing) {
    return group.isPartial ? 0 : failing.hung();
  }

  private static long outageMillis(ScanResult.Members failing) {
    return (failing.hung() > 0 && failing.machine().isEmpty()) ? HUNG_MILLIS : CAUSE_MILLIS;
  }

  private static long pendingMillis(Group group, long waitMillis) {
    return Math.max(waitMillis, group.isPartial ? UNCERTAIN_MILLIS : LOST_MILLIS);
  }

  /** A chat hears again when this grows, so one pod must count once, whoever reports it. */
  private static int size(Group group, ScanResult.Members failing) {
    int missing = (int) Math.max(0, group.min - group.live);
    return group.managed == null
        ? missing
        : IntStream.of(missing, failing.inPlace(), failing.hung(), group.managed.failing)
            .reduce(1, Math::max);
  }

  private static Condition condition(
      Group group, String state, ScanResult.Members failing, long pendingMillis) {
    Managed managed = group.managed;
    String count = group.live + " of " + group.min + " members are live";
    if (managed != null && group.live >= group.min) {
      count = group.live + (group.live == 1 ? " member is live" : " members are live");
    }
    boolean isAboutNoMember =
        managed != null && state.equals(managed.fault) && managed.failing == 0;
    String counted = state + (state.contains(": ") ? "; " : ": ") + count;
    String reason =
        ((isAboutNoMember && group.live >= group.min) ? state : counted)
            + (failing.count() > failing.latest().size()
                ? "; " + failing.count() + " failing"
                : "");
    return new Condition(
        Alert.GROUP + group.id,
        Kind.GROUP,
        group.scope,
        size(group, failing),
        reason,
        failing.named(),
        pendingMillis);
  }

  private Map<String, List<NodeProblem>> problems() {
    Map<String, List<NodeProblem>> byNode = new TreeMap<>();
    answers.forEach(answer -> byNode.put(answer.node, new ArrayList<>(answer.problems)));
    differences()
        .forEach(one -> Objects.requireNonNull(byNode.get(one.getKey())).add(one.getValue()));
    return byNode;
  }

  private void addProblems(
      String node,
      List<NodeProblem> problems,
      Map<String, List<String>> silentAtOthers,
      List<Condition> to) {
    Map<NodeProblem.Cause, List<NodeProblem>> byCause = new EnumMap<>(NodeProblem.Cause.class);
    problems.forEach(
        one -> byCause.computeIfAbsent(one.cause(), first -> new ArrayList<>()).add(one));
    byCause.forEach((cause, own) ->
        to.add(
            problem(
                    node,
                    cause,
                    own.size(),
                    own.stream().map(NodeProblem::text).collect(Collectors.joining("; ")),
                    cause.oftenPasses() ? ROLLOUT_MILLIS : PROBLEM_MILLIS)
                .dated(
                    own.stream().mapToLong(NodeProblem::beganAgoMillis).reduce(0, Math::max), 0)));
    // A view store that is cut off soon continues without the others. That is still the same
    // problem.
    List<String> unheard =
        node.equals(self) ? silent : silentAtOthers.getOrDefault(node, List.of());
    if (!unheard.isEmpty() && !byCause.containsKey(NodeProblem.Cause.STORE_AWAY)) {
      String reason =
          "cannot ask these live nodes for their failures through the store, so alerts about groups may be missing: "
              + String.join(", ", unheard);
      to.add(problem(node, NodeProblem.Cause.STORE_AWAY, 1, reason, UNCERTAIN_MILLIS));
    }
  }

  private static Condition problem(
      String node, NodeProblem.Cause cause, int count, String reason, long pendingMillis) {
    String key = Alert.PROBLEM + node + ":" + cause;
    return new Condition(key, Kind.PHIAL, node, count, reason, pendingMillis);
  }

  /** Returns the problems that only a comparison of the answers shows, each with its node. */
  public List<Map.Entry<String, NodeProblem>> differences() {
    return Stream.of(wrongClocks(), missingReceivers(), sharedMachines())
        .flatMap(it -> it.entrySet().stream())
        .toList();
  }

  /**
   * Finds the machines that run several nodes, without which the rest are no majority. The first of
   * those nodes has the problem.
   */
  private Map<String, NodeProblem> sharedMachines() {
    int total = Math.max(remembered.size(), answers.size());
    Map<String, NodeProblem> problems = new TreeMap<>();
    answers.stream()
        .filter(answer -> !answer.host.isEmpty())
        .collect(Collectors.groupingBy(Answer::host))
        .forEach((host, there) -> {
          if (there.size() > 1 && 2 * there.size() >= total) {
            List<String> ids = there.stream().map(Answer::node).sorted().toList();
            String text =
                "%s of %s nodes share the machine %s, so its loss would leave no majority: %s"
                    .formatted(ids.size(), total, host, String.join(", ", ids));
            problems.put(ids.getFirst(), new NodeProblem(NodeProblem.Cause.SHARED_MACHINE, text));
          }
        });
    return problems;
  }

  /** Any node may come to send the alerts, so each needs the receivers of all the others. */
  private Map<String, NodeProblem> missingReceivers() {
    Set<String> all = new TreeSet<>();
    answers.forEach(answer -> all.addAll(answer.receivers));
    Map<String, NodeProblem> problems = new TreeMap<>();
    for (Answer answer : answers) {
      List<String> missing = all.stream().filter(it -> !answer.receivers.contains(it)).toList();
      if (!missing.isEmpty()) {
        String text =
            "%s lacks these alerts.receivers of other nodes, so they get no alerts whenever it is the sender: %s"
                .formatted(answer.node, String.join(", ", missing));
        problems.put(answer.node, new NodeProblem(NodeProblem.Cause.RECEIVERS_DIFFER, text));
      }
    }
    return problems;
  }

  /** Returns, by node, the wall clocks that are far from the median of all. */
  private Map<String, NodeProblem> wrongClocks() {
    List<Answer> sorted =
        answers.stream().sorted(Comparator.comparingLong(Answer::epochMillis)).toList();
    Map<String, NodeProblem> problems = new TreeMap<>();
    for (Answer answer : sorted) {
      Answer median = sorted.get((sorted.size() - 1) / 2);
      long aheadMillis = answer.epochMillis - median.epochMillis;
      if (Math.abs(aheadMillis) > MajorityWallClock.APART_MILLIS_MAX) {
        long seconds = Math.round(Math.abs(aheadMillis) / 1_000.0);
        String text =
            "the clock of %s is %s %s that of %s, so jobs may be judged at the wrong time"
                .formatted(
                    answer.node,
                    DurationText.rounded(Math.min(seconds, Integer.MAX_VALUE) * Nanos.SECOND),
                    aheadMillis > 0 ? "ahead of" : "behind",
                    median.node);
        problems.put(answer.node, new NodeProblem(NodeProblem.Cause.CLOCK, text));
      }
    }
    return problems;
  }

  /** Returns one sentence for each cause of a node's blind time. */
  public static List<String> describe(List<ProlongedBlindness> ofShards) {
    return ProlongedBlindness.sum(ofShards).stream().map(HealthSurvey::cannotTell).toList();
  }

  /** It names no ids, because every tenant reads it. They are the alert's members. */
  private static String cannotTell(ProlongedBlindness blind) {
    BlindCause cause = blind.cause();
    String some = blind.postponed() == 1 ? "1 client is" : blind.postponed() + " clients are";
    if (!blind.isOngoing()) {
      // A probe has no period. It is postponed only for as long as its calls cannot be made.
      String why = cause == BlindCause.NOT_PROBED ? cause.presentText() : cause.text();
      return "cannot tell whether " + some + " alive, because " + why;
    }
    return ("cannot tell whether " + cause.affected() + " are alive, because ")
        + (blind.endedAgoMillis() == 0 ? cause.presentText() : cause.text())
        + (blind.postponed() == 0 ? "" : "; " + some + " overdue");
  }

  /**
   * A node that is back from a partition gives its clients some more time. Unless a verdict waits
   * for that, an alert would page somebody just as the trouble has ended.
   */
  private boolean isHealed(ProlongedBlindness blind) {
    return blind.cause() == BlindCause.PARTITION
        && blind.postponed() == 0
        && coverage != Coverage.MINORITY;
  }

  /**
   * A shard reports a cause only once it has lasted. But a clock may be about to jump back, and a
   * node that wakes may be about to hear that others have judged its clients.
   */
  private long pendingMillis(ProlongedBlindness blind) {
    return switch (blind.cause()) {
      case CLOCK_JUMP -> PROBLEM_MILLIS;
      case STALL, LATE_REPORTS ->
          blind.postponed() == 0 && remembered.size() > 1 ? WAKING_MILLIS : 0;
      default -> 0;
    };
  }

  private Condition blind(ProlongedBlindness blind) {
    BlindCause cause = blind.cause();
    List<String> affected =
        answers.stream()
            .filter(
                answer -> answer.clients.blindness().stream().anyMatch(it -> it.cause() == cause))
            .map(Answer::node)
            .sorted()
            .toList();
    String reason = cannotTell(blind) + " (on " + String.join(", ", affected) + ")";
    String subject = cause.name().toLowerCase(Locale.ROOT).replace('_', '-');
    List<Alert.Member> overdue = new ArrayList<>();
    blind.overdue().forEach(one -> overdue.add(0, new Alert.Member(one.id(), "is overdue")));
    return new Condition(
        Alert.BLINDNESS + cause,
        Kind.BLIND,
        subject,
        blind.postponed(),
        reason,
        overdue,
        affected,
        pendingMillis(blind),
        blind.beganAgoMillis(),
        blind.endedAgoMillis(),
        Impact.CRITICAL);
  }
}
