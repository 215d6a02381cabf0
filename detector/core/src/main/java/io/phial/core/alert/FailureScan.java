package io.phial.core.alert;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.common.PrintableText;
import io.phial.core.alert.ScanResult.Explanation;
import io.phial.core.alert.ScanResult.Failure;
import io.phial.core.alert.ScanResult.Members;
import io.phial.core.check.CheckWindow;
import io.phial.core.health.Health;
import io.phial.core.health.HealthEvaluator;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.shard.AlertCover;
import io.phial.core.shard.ClientSnapshot;
import io.phial.core.shard.Shard;
import io.phial.protocol.ClientIds;
import io.phial.protocol.PodIds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the failing clients of one shard for the alerts. It looks up the watched clients for each
 * answer. To find others, it scans the rows in short turns, while any client is DEAD or may hold up
 * a group's alert, and for at most a tenth of the time. Shard thread only.
 *
 * <p>It also tells the shard which DEAD clients to list beyond their retention. Such an
 * <i>expired</i> client still counts for its alert. It opens no other, so an alert that has been
 * given up or forgotten stays closed.
 */
public final class FailureScan {
  private static final int ROWS_PER_CHUNK = 2_048;
  private static final int CHUNKS_PER_TURN_MAX = 4;
  private static final int REST_FACTOR = 10;
  private static final long REST_NANOS_MAX = 10 * Nanos.SECOND;

  /** A program that exits this soon after it was first registered has failed to start. */
  private static final long START_MILLIS_MAX = 120_000;

  /** The size of the failure counts of all shards together. */
  private static final int COUNTS_SIZE = 2_048;

  private static final int MEMBER_REASON_CHARS_MAX = 200;

  /** About twenty times what it takes to count a client. */
  private static final long COUNT_REUSE_NANOS_PER_CLIENT = 30_000;

  private static final long COUNT_REUSE_NANOS_MIN = 300 * Nanos.MILLI;

  /** No count of the groups' members is reused for longer. */
  public static final long COUNT_REUSE_NANOS_MAX = 30 * Nanos.SECOND;

  /** The next count begins with a survey, and may be ready only for a later one. */
  private static final long RECOUNT_NANOS = 3 * Nanos.SECOND;

  /** The doubts of an earlier pass, and until when a count may still be from that time. */
  private record EarlierDoubts(Map<String, Integer> byGroup, long untilNanos) {}

  /** One pass over all rows. */
  private final class Pass {
    final FailureCounts failureCounts = new FailureCounts(countsSize);
    final Map<String, Members> members = new HashMap<>();
    final Map<String, Integer> doubted = new HashMap<>();
    final Map<String, Integer> expired = new HashMap<>();
    final long startNanos;
    int bound;
    int rowsRead;

    Pass(long startNanos) {
      this.startNanos = startNanos;
    }
  }

  private final Shard shard;
  private final HealthEvaluator health;
  private final int shards;
  private final int countsSize;
  private final Deque<EarlierDoubts> earlierDoubts = new ArrayDeque<>();
  private Set<String> watched = Set.of();
  private Set<String> alertedGroups = Set.of();
  private @Nullable Set<String> grouped;
  private Map<String, Integer> expired = Map.of();
  private Pass pass;
  private List<FailureCounts.Count> scanned = List.of();
  private Map<String, Members> scannedMembers = Map.of();
  private Map<String, Integer> doubted = Map.of();
  private boolean hasScanned;
  private long restUntilNanos;

  /** Creates the scan of one of a node's shards. */
  public FailureScan(Shard shard, HealthEvaluator health, int shards) {
    this.shard = shard;
    this.health = health;
    this.shards = shards;
    this.countsSize = Math.max(128, COUNTS_SIZE / shards);
    this.pass = new Pass(0);
  }

  /** Returns the clients that the alerts of the last request stand for. */
  public AlertCover cover() {
    return new AlertCover() {
      @Override
      public boolean covers(String id) {
        return watched.contains(id)
            || groupedAlertOf(id) != null
            || health.expected().groupsOf(id).stream().anyMatch(FailureScan.this::mayHaveAlert);
      }

      @Override
      public boolean isKnown() {
        return grouped != null;
      }
    };
  }

  /** Returns the subject of the grouped alert that stands for a DEAD client, or null. */
  private @Nullable String groupedAlertOf(String id) {
    if (grouped == null
        || id.startsWith(ClientIds.ANONYMOUS_PREFIX)
        || health.isOrDiedAsMember(id)) {
      return null;
    }
    return Stream.of(AlertGrouping.groupOf(id), AlertGrouping.shareOf(id), "")
        .filter(grouped::contains)
        .findFirst()
        .orElse(null);
  }

  /** A request names only some groups if many have an alert. */
  private boolean mayHaveAlert(String group) {
    return alertedGroups.size() >= AlertTable.NAMING_GROUPS_MAX || alertedGroups.contains(group);
  }

  /** Returns the row of a client, unless it has expired. */
  private int rowOf(String id) {
    int row = shard.rowOf(id);
    return row != Shard.NONE && shard.isExpired(row) ? Shard.NONE : row;
  }

  /**
   * Returns for how long a node with so many clients reuses its count of the groups' members. The
   * duration of a count is no measure: after one stall, a few clients would not be counted again
   * for half a minute.
   */
  public static long countReuseNanos(int clients) {
    long nanos = Math.min(COUNT_REUSE_NANOS_MAX, COUNT_REUSE_NANOS_PER_CLIENT * clients);
    return Math.max(COUNT_REUSE_NANOS_MIN, nanos);
  }

  /** Returns what the shard finds. If it {@link #isScanning} afterwards, call {@link #scanMore}. */
  public ScanResult find(AlertTable.ScanRequest interest, long nowNanos) {
    watched = interest.watched();
    alertedGroups = interest.groups();
    grouped = interest.grouped();
    Map<String, Health> states = new HashMap<>();
    Map<String, Explanation> explanations = new HashMap<>();
    for (String id : watched) {
      int row = rowOf(id);
      if (row != Shard.NONE) {
        Health state = health.of(row, id, nowNanos);
        states.put(id, state);
        if (state.isFailing() && interest.toExplain().contains(id)) {
          explanations.put(id, explain(row, id, nowNanos));
        }
      }
    }
    if (!isScanning() && (!hasScanned || nowNanos - restUntilNanos >= 0)) {
      startPass(nowNanos);
    }
    List<FailureCounts.Count> news = news(nowNanos);
    // They may recover before their alerts ask for the cause. Only a few fit into the message.
    news.stream()
        .flatMap(count -> count.ids().stream())
        .limit(countsSize / 64)
        .forEach(id -> explanations.put(id, explain(shard.rowOf(id), id, nowNanos)));
    return new ScanResult(
        news,
        states,
        explanations,
        members(interest, nowNanos),
        shard.blindness(nowNanos),
        doubts(nowNanos),
        expired);
  }

  /** A doubted member that has failed since may still be live in its group's count. */
  private Map<String, Integer> doubts(long nowNanos) {
    earlierDoubts.removeIf(it -> nowNanos - it.untilNanos >= 0);
    Map<String, Integer> most = new HashMap<>(doubted);
    earlierDoubts.forEach(it -> it.byGroup.forEach((id, own) -> most.merge(id, own, Math::max)));
    return most;
  }

  /** Returns whether a pass over the rows is unfinished. */
  public boolean isScanning() {
    return pass.bound > 0;
  }

  /** Returns whether a pass has ended, so that the result covers the whole shard. */
  public boolean hasScanned() {
    return hasScanned;
  }

  /** Takes one short turn of the pass. */
  public void scanMore(long nowNanos) {
    pass.rowsRead = 0;
    for (int i = 0; i < CHUNKS_PER_TURN_MAX && pass.rowsRead < ROWS_PER_CHUNK / 2; i++) {
      pass.bound = shard.forEachRowBelow(pass.bound, ROWS_PER_CHUNK, row -> look(row, nowNanos));
    }
    if (!isScanning()) {
      long restNanos = Math.min(REST_NANOS_MAX, REST_FACTOR * (nowNanos - pass.startNanos));
      restUntilNanos = nowNanos + restNanos;
      scanned = pass.failureCounts.counts();
      scannedMembers = pass.members;
      if (!doubted.isEmpty() && !doubted.equals(pass.doubted)) {
        long keepNanos = countReuseNanos(shards * shard.size()) + RECOUNT_NANOS;
        earlierDoubts.add(new EarlierDoubts(doubted, nowNanos + keepNanos));
      }
      doubted = pass.doubted;
      expired = pass.expired;
      hasScanned = true;
    }
  }

  private void startPass(long nowNanos) {
    pass = new Pass(nowNanos);
    for (String id : health.failingCandidates().toList()) {
      int row = shard.rowOf(id);
      if (row != Shard.NONE && shard.verdict(row) != Verdict.DEAD) {
        count(row, id, nowNanos);
      }
    }
    if (!alertedGroups.isEmpty()) {
      // Failed checks make a member DEAD without a suspicion.
      for (int row : shard.checks().failing().mapToInt(shard::rowOf).toArray()) {
        if (shard.verdict(row) == Verdict.ALIVE) {
          doubt(row, nowNanos);
        }
      }
    }
    int doubts =
        alertedGroups.isEmpty() ? 0 : shard.count(Verdict.SUSPECT) + shard.count(Verdict.UNKNOWN);
    int uncounted = grouped == null || grouped.isEmpty() ? shard.countExpired() : 0;
    pass.bound = shard.count(Verdict.DEAD) - uncounted + doubts == 0 ? 0 : Integer.MAX_VALUE;
    scanMore(nowNanos);
  }

  private void look(int row, long nowNanos) {
    Verdict verdict = shard.verdict(row);
    if (verdict == Verdict.DEAD && shard.isExpired(row)) {
      pass.rowsRead++;
      String id = shard.id(row);
      String subject = watched.contains(id) ? null : groupedAlertOf(id);
      if (subject != null) {
        pass.expired.merge(subject, 1, Integer::sum);
      }
    } else if (verdict == Verdict.DEAD) {
      pass.rowsRead++;
      count(row, shard.id(row), nowNanos);
    } else if (verdict != Verdict.ALIVE && verdict != Verdict.LEFT && !alertedGroups.isEmpty()) {
      pass.rowsRead++;
      doubt(row, nowNanos);
    }
  }

  private void doubt(int row, long nowNanos) {
    String id = shard.id(row);
    health.expected().groupsOf(id).stream()
        .filter(this::mayHaveAlert)
        .filter(group -> health.isLiveMember(row, id, nowNanos))
        .forEach(group -> pass.doubted.merge(group, 1, Integer::sum));
  }

  private void count(int row, String id, long nowNanos) {
    Health state = health.of(row, id, nowNanos);
    if (!state.isFailing() || id.startsWith(ClientIds.ANONYMOUS_PREFIX)) {
      return;
    }
    List<String> groups = health.isJob(row) ? List.of() : health.expected().groupsOf(id);
    boolean isManaged = groups.stream().anyMatch(health.expected().managed()::contains);
    if (!groups.isEmpty()) {
      LastVerdict last = health.lastVerdict(id);
      var failure = new Failure(id, "", last == null ? 0 : last.atEpochMillis());
      CheckWindow window = shard.checks().of(row);
      boolean isSilent =
          state == Health.DEAD && last != null && last.evidence() == Evidence.SILENCE;
      for (String group : groups) {
        pass.members.merge(
            group,
            Members.of(
                failure,
                state,
                health.expected().managed().contains(group),
                window != null && window.isFailing(),
                isSilent ? shard.machine(row) : null),
            Members::plus);
      }
    }
    boolean isApart = state == Health.RUN_FAILED || health.expected().clients().contains(id);
    // A member that is simply gone may have been replaced. Its group's minimum tells.
    boolean isLeftToGroup = isManaged || (state == Health.DEAD && health.isOrDiedAsMember(id));
    if (watched.contains(id)
        || (isLeftToGroup && !isApart)
        || shard.isDeadByOldRecord(row, nowNanos)) {
      return;
    }
    if (!isApart && isPod(row, id) && failsToStart(id, state)) {
      pass.failureCounts.addFailedStart(id, shard.machine(row));
    } else {
      pass.failureCounts.add(id, shard.machine(row), isApart, state.isOfJob());
    }
  }

  private boolean isPod(int row, String id) {
    return !shard.machine(row).isEmpty()
        && PodIds.hasWorkload(id)
        && shard.spec(row).transport() == Transport.TCP;
  }

  private boolean failsToStart(String id, Health state) {
    LastVerdict last = health.lastVerdict(id);
    return state == Health.NEVER_STARTED
        || state.isCrashLoop()
        || (health.hasReportedFailure(id)
            && shard.checks().of(shard.rowOf(id)) == null
            && last != null
            && last.atEpochMillis() - last.firstEpochMillis() < START_MILLIS_MAX);
  }

  private Explanation explain(int row, String id, long nowNanos) {
    ClientSnapshot client = shard.snapshot(row, nowNanos);
    boolean isSilent =
        client.verdict() == Verdict.DEAD
            && !client.spec().isJob()
            && !health.hasReportedFailure(id);
    long overdueNanos =
        isSilent ? Math.max(0, client.silenceNanos() - client.spec().intervalNanos()) : 0;
    CheckWindow window = shard.checks().of(row);
    if (window != null) {
      overdueNanos =
          Math.max(
              overdueNanos,
              window.isFailing() || window.keepsFailing()
                  ? nowNanos - window.troubleSinceNanos()
                  : 0);
    }
    return Explanation.of(
        client.spec(),
        PrintableText.startInChars(reason(row, client, nowNanos), LastVerdict.REASON_CHARS_MAX),
        health.payload(id),
        overdueNanos / Nanos.MILLI);
  }

  /** The reason of a live client changes with each beat, and each change of an alert is saved. */
  private String reason(int row, ClientSnapshot client, long nowNanos) {
    String id = client.spec().id();
    Health state = health.of(row, id, nowNanos);
    CheckWindow window = shard.checks().of(row);
    if (window != null && window.keepsFailing() && state == Health.KEEPS_FAILING) {
      return window.summary();
    }
    return state.isCrashLoop() && client.verdict() != Verdict.DEAD
        ? health.describeCrashLoop(id)
        : health.reason(client, state);
  }

  /** Returns the last pass, without the clients that have since recovered or are now watched. */
  private List<FailureCounts.Count> news(long nowNanos) {
    List<FailureCounts.Count> counts = new ArrayList<>();
    for (FailureCounts.Count count : scanned) {
      List<String> ids =
          count.ids().stream()
              .filter(id -> !watched.contains(id) && isFailing(id, nowNanos))
              .toList();
      if (!ids.isEmpty() || count.unnamed() > 0) {
        counts.add(
            new FailureCounts.Count(
                count.subject(),
                count.isGroup(),
                ids,
                count.unnamed(),
                count.machine(),
                count.hasFailedStart(),
                count.hasJob()));
      }
    }
    return counts;
  }

  private Map<String, Members> members(AlertTable.ScanRequest interest, long nowNanos) {
    Map<String, Members> members = new HashMap<>();
    scannedMembers.forEach((group, found) -> {
      if (found.isNews() && !interest.groups().contains(group)) {
        members.put(group, found.with(found.count(), List.of()));
      }
    });
    for (String group : interest.groups()) {
      Members found = scannedMembers.getOrDefault(group, Members.NONE);
      List<Failure> explained = new ArrayList<>();
      for (Failure one : found.latest()) {
        if (isFailing(one.id(), nowNanos)) {
          int row = shard.rowOf(one.id());
          String reason = reason(row, shard.snapshot(row, nowNanos), nowNanos);
          explained.add(
              new Failure(
                  one.id(),
                  PrintableText.startInChars(reason, MEMBER_REASON_CHARS_MAX),
                  one.atEpochMillis()));
        }
      }
      int count = found.count() - found.latest().size() + explained.size();
      if (count > 0) {
        members.put(group, found.with(count, explained));
      }
    }
    return members;
  }

  private boolean isFailing(String id, long nowNanos) {
    int row = rowOf(id);
    return row != Shard.NONE && health.of(row, id, nowNanos).isFailing();
  }
}
