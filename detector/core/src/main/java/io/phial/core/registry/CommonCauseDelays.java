package io.phial.core.registry;

import io.phial.core.wire.ClientIds;
import java.util.Arrays;

/**
 * Applies the {@link CommonCauseDetector} to a shard's clients, except for jobs. If one tenant
 * alone explains why so many are silent, only its clients wait. A tenant could otherwise delay
 * everybody's DEAD verdicts by letting invented ids fall silent. Likewise, clients that keep
 * failing and returning do not delay the verdicts of those that do not.
 */
final class CommonCauseDelays {
  /** Tenants are counted by hash. Two that share a counter count as one. */
  private static final int TENANTS = 256;

  /** A client of a crowd waits for a busy node for at most this many pauses. */
  private static final int PAUSES_MAX = 4;

  /** A client's return is remembered for one to two of these periods. */
  private static final long PERIOD_NANOS = 600_000_000_000L;

  private final CommonCauseDetector detector;
  private final Profiles profiles;
  private final ClientTable clients;
  private final RowMarks marks;
  private final long returnNanos;
  private long periodStartNanos;

  /** SUSPECT clients by group that came back from another silence a short while ago. */
  private final int[] relapsed = new int[CommonCauseDetector.GROUPS];

  /** SUSPECT clients by group and tenant. A group's counters are allocated on first use. */
  private final int[][] silent = new int[CommonCauseDetector.GROUPS][0];

  /** When each group last lost a client as one of a crowd. */
  private final long[] crowdNanos = new long[CommonCauseDetector.GROUPS];

  CommonCauseDelays(
      Profiles profiles, ClientTable clients, RowMarks marks, long returnNanos, long longAgoNanos) {
    Arrays.fill(crowdNanos, longAgoNanos);
    this.detector = new CommonCauseDetector(profiles);
    this.profiles = profiles;
    this.clients = clients;
    this.marks = marks;
    this.periodStartNanos = longAgoNanos;
    this.returnNanos = returnNanos;
  }

  CommonCauseDetector detector() {
    return detector;
  }

  /** Adds a client to the counts or removes it. */
  void count(int row, int change) {
    if (clients.jobs().contains(row)) {
      return;
    }
    Verdict verdict = RowFlags.verdict(clients.records().flags(row));
    int zone = clients.zone(row);
    detector.count(cohort(row), zone, verdict, change);
    if (verdict == Verdict.SUSPECT) {
      int tenant = tenant(row);
      if (change > 0) {
        marks.relapsed.set(row, marks.returned.get(row) || marks.returnedEarlier.get(row));
      }
      int again = marks.relapsed.get(row) ? change : 0;
      silentIn(cohort(row))[tenant] += change;
      relapsed[cohort(row)] += again;
      if (zone != 0) {
        relapsed[CommonCauseDetector.ofZone(zone)] += again;
        silentIn(CommonCauseDetector.ofZone(zone))[tenant] += change;
      }
    }
  }

  /** A client's verdict is about to change. */
  void onChange(int row, Verdict from, Verdict to, long localNanos) {
    long periods = (localNanos - periodStartNanos) / PERIOD_NANOS;
    if (periods > 0) {
      periodStartNanos = localNanos;
      marks.returnedEarlier.clear();
      if (periods == 1) {
        marks.returnedEarlier.or(marks.returned);
      }
      marks.returned.clear();
    }
    if (to == Verdict.ALIVE && (from == Verdict.SUSPECT || from == Verdict.DEAD)) {
      marks.returned.set(row);
    }
  }

  /** A client has become SUSPECT. */
  void onSuspected(int row, long intervalNanos, long localNanos) {
    if (mustReconnect(row)
        && detector.isCrowd(group(row), intervalsUntilDead(row, intervalNanos))) {
      crowdNanos[group(row)] = localNanos;
    }
  }

  /** Whether a client has lost its connection or its node. */
  private boolean mustReconnect(int row) {
    return clients.is(row, RowFlags.CLOSED) || clients.is(row, RowFlags.UNHEARD);
  }

  private int group(int row) {
    return detector.group(cohort(row), clients.zone(row));
  }

  /**
   * Returns how long DEAD has to wait because many others are silent too.
   *
   * @param behindNanos when the nodes were last behind with their input
   */
  long delayNanos(int row, long intervalNanos, long lastNanos, long behindNanos, long localNanos) {
    long silenceNanos = localNanos - lastNanos;
    long leftNanos = profile(row).silenceNanosMax() - silenceNanos;
    if (leftNanos <= 0 || isExempt(row)) {
      return 0;
    }
    long reconnectNanos = clients.is(row, RowFlags.CLOSED) ? returnNanos : 0;
    // The last of a crowd have given up on a busy node and backed off, so no queue shows them.
    if (mustReconnect(row)
        && localNanos - behindNanos < returnNanos
        && crowdNanos[group(row)] - lastNanos >= 0
        && silenceNanos < intervalNanos + PAUSES_MAX * returnNanos) {
      return Math.min(leftNanos, detector.held(group(row)));
    }
    double intervals = intervalsUntilDead(row, intervalNanos);
    return Math.min(
        leftNanos,
        detector.delayNanos(cohort(row), clients.zone(row), intervals, reconnectNanos, localNanos));
  }

  private Profile profile(int row) {
    return profiles.of(RowFlags.profile(clients.records().flags(row)));
  }

  private double intervalsUntilDead(int row, long intervalNanos) {
    double missed = Math.max(1, profile(row).missedBeatsMin());
    return Math.max(missed, (double) profile(row).silenceNanosMin() / intervalNanos);
  }

  /** Returns the suffix for a silent client's reason; empty unless it has to wait. */
  String reason(int row) {
    int zone = clients.zone(row);
    String reason = detector.reason(cohort(row), zone, clients.zones().name(zone));
    return reason.isEmpty() || isExempt(row) ? "" : reason;
  }

  private boolean isExempt(int row) {
    if (clients.jobs().contains(row)) {
      return true;
    }
    int group = group(row);
    int[] counts = silentIn(group);
    int all = 0;
    int largest = 0;
    for (int count : counts) {
      all += count;
      largest = Math.max(largest, count);
    }
    double bound = detector.bound(group, 1);
    boolean isOtherTenant = all - largest <= bound && counts[tenant(row)] < largest;
    int steady = all - relapsed[group];
    boolean isAmongFewSteady =
        steady <= bound && steady < relapsed[group] && !marks.relapsed.get(row);
    return all > bound / 2 && (isOtherTenant || isAmongFewSteady);
  }

  private int[] silentIn(int group) {
    if (silent[group].length == 0) {
      silent[group] = new int[TENANTS];
    }
    return silent[group];
  }

  private int cohort(int row) {
    return RowFlags.cohort(clients.records().flags(row));
  }

  private int tenant(int row) {
    return RowIndex.mix(ClientIds.tenant(clients.id(row)).hashCode()) & (TENANTS - 1);
  }
}
