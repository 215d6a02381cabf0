package io.phial.chaos.checker;

import io.phial.chaos.checker.BrokerFault.Absence;
import io.phial.chaos.checker.ClientLink.Outcome;
import io.phial.chaos.checker.NodeFault.Kind;
import io.phial.chaos.checker.Notification.Reader;
import io.phial.chaos.checker.Story.Action;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What the clients really did, what happened to the nodes, and what those said. Thread-safe. */
public final class History {
  private static final long CLOCK_ERROR_MILLIS = 100;

  /**
   * A step that a client has played.
   *
   * @param node where the client was when the step got its outcome
   * @param endMillis when it got its outcome: for a beating client, the first acknowledgement
   */
  record Act(Story.Step step, int node, long beginMillis, long endMillis, Outcome outcome) {
    static Act begun(Story.Step step, int node, long nowMillis) {
      return new Act(step, node, nowMillis, nowMillis, Outcome.UNANSWERED);
    }

    Action action() {
      return step.action();
    }

    boolean isAcknowledged() {
      return outcome == Outcome.ACKNOWLEDGED;
    }

    /** When the client's silence is no longer excused, at the latest. */
    long dueMillis() {
      return endMillis + step.silenceMillis();
    }

    @Override
    public String toString() {
      String text = action() + " over " + step.protocol() + " at " + Backend.name(node);
      DeclaredTiming timing = step.timing();
      if (action() == Action.START && !timing.equals(DeclaredTiming.USUAL)) {
        text += " every " + seconds(timing.intervalMillis());
        text += timing.hasTimeout() ? " with a grace of " + seconds(timing.graceMillis()) : "";
      }
      text += timing.isCron() ? " by cron" : "";
      if (step.silenceMillis() > 0) {
        text += " for " + seconds(step.silenceMillis());
      }
      if (action().isBeating() || action().isDurable()) {
        text += ", " + outcome + " after " + (endMillis - beginMillis) + " ms";
      }
      return text.toLowerCase(Locale.ROOT);
    }
  }

  /** A beat that a node has acknowledged. */
  record Beat(int node, long sentMillis, long answeredMillis) {}

  /** How much of the cluster a fault has hit, together with the others of its burst. */
  public enum Extent {
    /** It was the only fault, or all hit the same process, in a cluster of three or more. */
    SINGLE,
    /** A node was spared, but a takeover may have had to wait. */
    SEVERAL,
    /** No node was spared. */
    ALL,
    /** A node started while it may have reached none that had kept running. */
    COLD_START
  }

  /**
   * A fault, from its injection until the cluster was whole again.
   *
   * @param healedMillis when the fault itself ended
   */
  public record Outage(
      NodeFault fault, long beginMillis, long healedMillis, long endMillis, Extent extent) {
    /** Creates a single fault from which the cluster needed no time to recover. */
    public Outage(NodeFault fault, long beginMillis, long endMillis) {
      this(
          fault,
          beginMillis,
          endMillis,
          endMillis,
          fault.kind().isRestartOfAll() ? Extent.COLD_START : Extent.SINGLE);
    }

    /** Returns the faults of a burst in the order of time, with their common end. */
    static List<Outage> recovered(List<Outage> burst, int nodes, long endMillis) {
      return burst.stream()
          .sorted(Comparator.comparingLong(Outage::beginMillis))
          .map(it ->
              new Outage(
                  it.fault, it.beginMillis, it.healedMillis, endMillis, it.extentIn(burst, nodes)))
          .toList();
    }

    private Extent extentIn(List<Outage> burst, int nodes) {

      List<Integer> spared =
          IntStream.range(0, nodes)
              .boxed()
              .filter(node -> burst.stream().noneMatch(it -> it.takesOut(node)))
              .toList();
      boolean startsAlone =
          IntStream.rangeClosed(0, nodes)
              .filter(node ->
                  fault.hits(node) && (node < nodes ? fault.kind().isRestart() : is(Kind.JOIN)))
              .anyMatch(node ->
                  spared.stream()
                      .allMatch(other -> burst.stream().anyMatch(it -> it.separates(node, other))));
      if (startsAlone) {
        return Extent.COLD_START;
      } else if (nodes >= 3
          && (burst.size() == 1 || burst.stream().allMatch(it -> it.takesOutOnly(fault.node())))) {
        return Extent.SINGLE;
      }
      return spared.stream().allMatch(node -> burst.stream().anyMatch(it -> it.cutsOff(node)))
          ? Extent.ALL
          : Extent.SEVERAL;
    }

    boolean disruptsNodes() {
      return fault.kind().disruptsNodes();
    }

    private boolean takesOut(int node) {
      return fault.hits(node) && !fault.kind().isOfNetwork();
    }

    private boolean takesOutOnly(int node) {
      return fault.node() == node && takesOut(node) && !fault.isOfAllNodes();
    }

    private boolean cutsOff(int node) {
      return is(Kind.PARTITION) && fault.hits(node);
    }

    private boolean separates(int node, int other) {
      return is(Kind.STORE_AWAY)
          || cutsOff(node) != cutsOff(other)
          || (is(Kind.CUT)
              && List.of(node, other).containsAll(List.of(fault.node(), fault.peer())));
    }

    /** True for a partition that has cut off the judge of an event. */
    boolean cutsOffJudgeOf(Event event) {
      return is(Kind.PARTITION) && (event.isBy(fault.node()) || event.isBy(fault.peer()));
    }

    /** True if the nodes, or some of them, could not tell it from a restart of all. */
    boolean isRestartOfAll() {
      return extent == Extent.COLD_START;
    }

    boolean is(Kind kind) {
      return fault.kind() == kind;
    }

    boolean overlaps(long fromMillis, long untilMillis) {
      return beginMillis <= untilMillis && fromMillis <= endMillis;
    }

    @Override
    public String toString() {
      return fault + ", recovered at " + seconds(endMillis);
    }
  }

  /** A node's process was killed, or has ended while it could not write to its disk. */
  record Crash(int node, long atMillis) {}

  /**
   * A change of a client's verdict.
   *
   * @param key the same for all copies of one event: its judge, the judge's incarnation and its
   *     number
   * @param atMillis when the judge decided
   * @param seenMillis when a node passed it to its readers
   */
  public record Event(
      String key,
      String id,
      String verdict,
      boolean isPartial,
      String reason,
      long atMillis,
      long seenMillis) {
    /** By time. Within a millisecond, by the number at the end of the key. */
    static final Comparator<Event> AS_DECIDED =
        Comparator.comparingLong(Event::atMillis)
            .thenComparingInt(event -> event.key.length())
            .thenComparing(Event::key);

    boolean isBy(int node) {
      return key.startsWith(Backend.name(node) + "/");
    }

    boolean is(String wanted) {
      return verdict.equals(wanted);
    }

    @Override
    public String toString() {
      String delay = seenMillis - atMillis < 500 ? "" : ", seen at " + seconds(seenMillis);
      return verdict + (isPartial ? " (partial)" : "") + " by " + key + delay + ": " + reason;
    }
  }

  /**
   * What one node answers at the end of a run.
   *
   * @param atMillis when the first question was asked
   * @param verdicts by id, from the list of clients
   * @param log all events, in the order in which the node serves them
   */
  public record Snapshot(int node, long atMillis, Map<String, String> verdicts, List<Event> log) {}

  /**
   * What one node said about the expected groups.
   *
   * @param met for each group that it knows, whether it has enough live members
   */
  public record Count(
      int node,
      long askedMillis,
      long answeredMillis,
      boolean isPartial,
      Map<String, Boolean> met) {}

  private final boolean isLossy;
  private final Map<String, List<Act>> acts = new LinkedHashMap<>();
  private final Map<String, List<Beat>> beats = new HashMap<>();
  private final Map<String, List<Long>> sentAwayMillis = new HashMap<>();
  private final Map<String, List<Event>> events = new HashMap<>();
  private final Set<String> eventKeys = new HashSet<>();
  private final List<Outage> outages = new ArrayList<>();
  private final List<Crash> crashes = new ArrayList<>();
  private final List<Snapshot> snapshots = new ArrayList<>();
  private final List<Count> counts = new ArrayList<>();
  private final List<Result.Finding> clusterFailures = new ArrayList<>();
  private final List<String> gaps = new ArrayList<>();
  private final List<Absence> absences = new ArrayList<>();
  private final Map<Reader, List<Notification>> notices = new EnumMap<>(Reader.class);
  private final List<List<Notification>> alertLists = new ArrayList<>();
  private final Set<String> groups = new LinkedHashSet<>();
  private final Map<String, List<Operator.Attempt>> attempts = new LinkedHashMap<>();
  private final List<OperatorApi.DurableState> kept = new ArrayList<>();
  private final Map<String, Site> sites = new LinkedHashMap<>();
  private final Map<String, List<Site.Call>> calls = new HashMap<>();
  private final Map<String, ReportedAvailability.Incident> listedIncidents = new LinkedHashMap<>();
  private final List<ReportedAvailability.Length> lengths = new ArrayList<>();
  private final long closeAfterMillis;
  private int measured;
  private long chatCutMillis = Long.MAX_VALUE;
  private boolean hasEarlierFaults;
  private long overMillis;

  /**
   * Creates an empty history.
   *
   * @param isLossy true if packets between nodes are lost throughout, so that a durable report may
   *     stay unanswered without any other fault
   */
  public History(boolean isLossy) {
    this(isLossy, Notification.CLOSE_AFTER_MILLIS);
  }

  /** Creates an empty history of nodes with another {@code alerts.close-after}. */
  public History(boolean isLossy, long closeAfterMillis) {
    this.isLossy = isLossy;
    this.closeAfterMillis = closeAfterMillis;
  }

  /** Returns the nodes' {@code alerts.close-after}. */
  public long closeAfterMillis() {
    return closeAfterMillis;
  }

  /** Returns the site with an id, or null. */
  public synchronized @Nullable Site site(String id) {
    return sites.get(id);
  }

  synchronized List<Site> sites() {
    return List.copyOf(sites.values());
  }

  synchronized List<Site.Call> calls(String id) {
    return List.copyOf(calls.getOrDefault(id, List.of()));
  }

  /** Keeps what {@code /v1/alerts} has last said about an episode whose subject has recovered. */
  public synchronized void addListed(String episode, ReportedAvailability.Incident incident) {
    listedIncidents.put(episode, incident);
  }

  /** Records that {@code /v1/alerts} gives no length for an episode, as after a relapse. */
  public synchronized void withdrawListed(String episode) {
    listedIncidents.remove(episode);
  }

  synchronized List<ReportedAvailability.Incident> listedIncidents() {
    return List.copyOf(listedIncidents.values());
  }

  synchronized List<ReportedAvailability.Length> lengths() {
    return List.copyOf(lengths);
  }

  /** Records that a message had no room for all alerts, so that the chat's reader knows less. */
  synchronized void chatWasCut(long atMillis) {
    chatCutMillis = Math.min(chatCutMillis, atMillis);
  }

  /** Returns until when a reader was told all. */
  synchronized long completeUntilMillis(Reader reader) {
    return reader == Reader.CHAT ? chatCutMillis - 1 : Long.MAX_VALUE;
  }

  synchronized void countMeasured() {
    measured++;
  }

  /** Returns how many outages were compared with the availability. */
  public synchronized int measured() {
    return measured;
  }

  synchronized void add(Site site) {
    sites.put(site.id(), site);
  }

  /** Adds the length of an incident that a person has read. */
  public synchronized void add(ReportedAvailability.Length length) {
    lengths.add(length);
  }

  /** Adds an event that some node has passed to its readers. Ignores further copies. */
  public synchronized void add(Event event) {
    if (eventKeys.add(event.key() + " " + event.id())) {
      events.computeIfAbsent(event.id(), id -> new ArrayList<>()).add(event);
    }
  }

  /** Adds a node's final answers. */
  public synchronized void add(Snapshot snapshot) {
    snapshots.add(snapshot);
    snapshot.log().forEach(this::add);
  }

  /** Adds the durable state of a node at the end. */
  public synchronized void add(OperatorApi.DurableState ofNode) {
    kept.add(ofNode);
  }

  synchronized void add(Operator.Attempt attempt) {
    attempts.computeIfAbsent(attempt.call().id(), first -> new ArrayList<>()).add(attempt);
  }

  /** Returns the ids of the operator's jobs and mutes. */
  public synchronized List<String> operatedIds() {
    return List.copyOf(attempts.keySet());
  }

  /** Returns the secrets of all ping URLs that the operator was given. */
  public synchronized Set<String> secrets() {
    return attempts.values().stream()
        .flatMap(List::stream)
        .map(attempt -> attempt.answer().secret())
        .filter(secret -> !secret.isEmpty())
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  synchronized List<Operator.Attempt> attempts(String id) {
    return List.copyOf(attempts.getOrDefault(id, List.of()));
  }

  synchronized List<OperatorApi.DurableState> kept() {
    return List.copyOf(kept);
  }

  /** Adds a node's answer about the groups. */
  public synchronized void add(Count count) {
    counts.add(count);
  }

  /** Adds a fault that is over. */
  public synchronized void add(Outage outage) {
    outages.add(outage);
    outages.sort(Comparator.comparingLong(Outage::beginMillis));
  }

  /** Adds what a receiver has got. */
  public synchronized void add(Notification notice) {
    if (!isInherited(notice)) {
      Objects.requireNonNull(notices.get(notice.reader())).add(notice);
    }
  }

  /** Records that an earlier run on the same nodes had faults, which a problem may still name. */
  public synchronized void followFaults() {
    hasEarlierFaults = true;
  }

  /** Returns whether {@link #followFaults} was called. */
  public synchronized boolean followsEarlierRun() {
    return hasEarlierFaults;
  }

  private boolean isInherited(Notification notice) {
    return hasEarlierFaults && notice.isAboutThePast();
  }

  synchronized void add(Absence absence) {
    absences.add(absence);
  }

  /** Records that the nodes have these receivers, which must then be told of all that fails. */
  public synchronized void listen(Reader... readers) {
    List.of(readers).forEach(reader -> notices.put(reader, new ArrayList<>()));
  }

  /** Adds the alerts that one node lists at the end, without those that the operator has muted. */
  public synchronized void addAlertList(List<Notification> open) {
    alertLists.add(
        open.stream()
            .filter(it -> !it.subject().startsWith(Operator.PREFIX))
            .filter(it -> !isInherited(it))
            .toList());
  }

  /** Returns the groups that were given a minimum so far. */
  public synchronized Set<String> groups() {
    return new LinkedHashSet<>(groups);
  }

  synchronized Set<Reader> readers() {
    return new LinkedHashSet<>(notices.keySet());
  }

  /** Returns what a reader was told. */
  public synchronized List<Notification> notices(Reader reader) {
    return List.copyOf(notices.getOrDefault(reader, List.of()));
  }

  synchronized List<List<Notification>> alertLists() {
    return List.copyOf(alertLists);
  }

  /** Returns all absences of the broker in order, also those that are still to come. */
  synchronized List<Absence> absences() {
    return List.copyOf(absences);
  }

  /** Records that the cluster did not recover from a fault. */
  public synchronized void clusterFailed(String what) {
    clusterFailures.add(new Result.Finding(Result.Rule.RECOVERY, "", what));
  }

  /** Records that a node has thrown an exception, or has exited by itself. */
  public synchronized void nodeFailed(String what) {
    clusterFailures.add(new Result.Finding(Result.Rule.ERRORS, "", what));
  }

  /** Records why a part of the run could not be played or observed. The run then cannot pass. */
  public synchronized void couldNotCheck(String why) {
    gaps.add(why);
  }

  synchronized void begin(String id, Act act) {
    acts.computeIfAbsent(id, _ -> new ArrayList<>()).add(act);
    if (act.action() == Action.GROUP) {
      groups.add(id);
    }
  }

  /** Records that a node has ended a client's connection. */
  synchronized void sentAway(String id, long atMillis) {
    sentAwayMillis.computeIfAbsent(id, _ -> new ArrayList<>()).add(atMillis);
  }

  synchronized List<Long> sentAwayMillis(String id) {
    return List.copyOf(sentAwayMillis.getOrDefault(id, List.of()));
  }

  synchronized void add(String id, Site.Call call) {
    calls.computeIfAbsent(id, _ -> new ArrayList<>()).add(call);
  }

  synchronized void add(String id, Beat beat) {
    beats.computeIfAbsent(id, _ -> new ArrayList<>()).add(beat);
  }

  /** Gives the client's latest act its outcome. */
  synchronized void finish(String id, Outcome outcome, int node, long nowMillis) {
    List<Act> all = acts.get(id);
    Act act = Objects.requireNonNull(all).remove(all.size() - 1);
    all.add(new Act(act.step(), node, act.beginMillis(), nowMillis, outcome));
  }

  /** Records when the run was over, for the case that no node gives a snapshot. */
  synchronized void over(long nowMillis) {
    overMillis = nowMillis;
  }

  synchronized long overMillis() {
    return overMillis;
  }

  boolean isLossy() {
    return isLossy;
  }

  synchronized void crashed(int node, long atMillis) {
    crashes.add(new Crash(node, atMillis));
  }

  synchronized List<Crash> crashes() {
    return List.copyOf(crashes);
  }

  synchronized List<String> ids() {
    return List.copyOf(acts.keySet());
  }

  synchronized List<Act> acts(String id) {
    return List.copyOf(acts.getOrDefault(id, List.of()));
  }

  synchronized List<Beat> beats(String id) {
    return List.copyOf(beats.getOrDefault(id, List.of()));
  }

  /** Returns a client's events in the order in which they were decided. */
  public synchronized List<Event> events(String id) {
    return events.getOrDefault(id, List.of()).stream()
        .map(this::dated)
        .sorted(Event.AS_DECIDED)
        .toList();
  }

  /**
   * A node whose clock was wrong has read the others' over the network, so its time may be early.
   */
  private Event dated(Event e) {
    boolean isInexact =
        outages(0, e.atMillis).stream().anyMatch(outage -> outage.fault().kind().isOfClock());
    long atMillis = Math.max(e.atMillis, Math.min(e.seenMillis, e.atMillis + CLOCK_ERROR_MILLIS));
    return isInexact
        ? new Event(e.key, e.id, e.verdict, e.isPartial, e.reason, atMillis, e.seenMillis)
        : e;
  }

  /** Returns the faults that overlap a period. */
  synchronized List<Outage> outages(long fromMillis, long untilMillis) {
    return outages.stream().filter(outage -> outage.overlaps(fromMillis, untilMillis)).toList();
  }

  synchronized List<Count> counts() {
    return List.copyOf(counts);
  }

  /** Returns whether any node has answered at the end. */
  public synchronized boolean hasSnapshots() {
    return !snapshots.isEmpty();
  }

  synchronized List<Snapshot> snapshots() {
    return List.copyOf(snapshots);
  }

  synchronized List<Result.Finding> clusterFailures() {
    return List.copyOf(clusterFailures);
  }

  synchronized List<String> gaps() {
    return List.copyOf(gaps);
  }

  /** Formats a time, such as 1.50 s. */
  public static String seconds(long millis) {
    return String.format(Locale.ROOT, "%.2f s", millis / 1e3);
  }
}
