package io.phial.core.registry;

import io.phial.Verdict;
import io.phial.core.wire.ClientIds;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link CommonCauseDetector} to each of a shard's clients, except for jobs. It is that
 * of the client's zone, or that of its cohort if the zone is missing or too small. The {@link
 * TenantTable} says with whom a client shares them.
 */
final class CommonCauseDelays {
  /** A client of a crowd waits for a busy node for at most this many pauses. */
  private static final int PAUSES_MAX = 4;

  /** A client's return is remembered for one to two of these periods. */
  private static final long PERIOD_NANOS = 600_000_000_000L;

  private final Profiles profiles;
  private final ClientTable clients;
  private final RowMarks marks;
  private final long returnNanos;
  private long periodStartNanos;

  /**
   * The clients of all tenants, under access control. No tenant can fake the loss of a node, and
   * the clients of a small one then queue behind all the others.
   */
  private final CommonCauseDetector everyone;

  private long episodes;
  private long heldBack;

  CommonCauseDelays(
      Profiles profiles, ClientTable clients, RowMarks marks, long returnNanos, long longAgoNanos) {
    this.everyone = new CommonCauseDetector(profiles.of(0).suspectPhi(), false);
    this.profiles = profiles;
    this.clients = clients;
    this.marks = marks;
    this.periodStartNanos = longAgoNanos;
    this.returnNanos = returnNanos;
  }

  /** Adds a client to the counts or removes it. */
  void count(int row, int change) {
    Verdict verdict = RowFlags.verdict(clients.records().flags(row));
    if (clients.jobs().contains(row) || verdict.isOver()) {
      return;
    }
    boolean isSilent = verdict == Verdict.SUSPECT;
    if (isSilent && change > 0) {
      marks.relapsed.set(row, marks.returned.get(row) || marks.returnedEarlier.get(row));
    }
    if (clients.tenants().areApart()) {
      count(everyone, row, isSilent, change);
    }
    count(cohort(row), row, isSilent, change);
    TenantTable.Zone zone = clients.zone(row);
    if (zone != null) {
      count(zone.detector, row, isSilent, change);
    }
  }

  private void count(CommonCauseDetector group, int row, boolean isSilent, int change) {
    group.countLiving(change);
    if (isSilent) {
      group.countSilent(tenantHash(row), marks.relapsed.get(row), change);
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
    if (mustReconnect(row)) {
      group(row).onLost(intervalsUntilDead(row, intervalNanos), localNanos);
    }
    if (clients.is(row, RowFlags.UNHEARD)) {
      everyone.onLost(intervalsUntilDead(row, intervalNanos), localNanos);
    }
  }

  /** Whether a client has lost its connection or its node. */
  private boolean mustReconnect(int row) {
    return clients.is(row, RowFlags.CLOSED) || clients.is(row, RowFlags.UNHEARD);
  }

  private CommonCauseDetector group(int row) {
    TenantTable.Zone zone = largeZone(row);
    return zone == null ? cohort(row) : zone.detector;
  }

  private TenantTable.@Nullable Zone largeZone(int row) {
    TenantTable.Zone zone = clients.zone(row);
    return zone != null && zone.detector.isLarge() ? zone : null;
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
    CommonCauseDetector group = group(row);
    boolean isOfCrowd =
        (mustReconnect(row) && group.hasLostCrowdSince(lastNanos))
            || (clients.is(row, RowFlags.UNHEARD) && everyone.hasLostCrowdSince(lastNanos));
    // The last of a crowd have given up on a busy node and backed off, so no queue shows them.
    boolean mayHaveBackedOff =
        isOfCrowd
            && localNanos - behindNanos < returnNanos
            && silenceNanos < intervalNanos + PAUSES_MAX * returnNanos;
    if (!mayHaveBackedOff) {
      long reconnectNanos = clients.is(row, RowFlags.CLOSED) ? returnNanos : 0;
      if (group.update(intervalsUntilDead(row, intervalNanos), reconnectNanos, localNanos)) {
        episodes++;
      }
      if (group.tryConvict(localNanos)) {
        return 0;
      }
    }
    heldBack++;
    return Math.min(leftNanos, group.retryNanos());
  }

  /** Returns how often throttling started for a group. */
  long episodes() {
    return episodes;
  }

  /** Returns how often a DEAD verdict was postponed. */
  long heldBack() {
    return heldBack;
  }

  private Profile profile(int row) {
    return profiles.of(RowFlags.profile(clients.records().flags(row)));
  }

  private double intervalsUntilDead(int row, long intervalNanos) {
    double missed = Math.max(1, profile(row).missedBeatsMin());
    return Math.max(missed, (double) profile(row).silenceNanosMin() / intervalNanos);
  }

  boolean isDelaying(int row) {
    return group(row).isSlowed() && !isExempt(row);
  }

  /** Returns the suffix for a silent client's reason; empty unless it has to wait. */
  String reason(int row) {
    if (!isDelaying(row)) {
      return "";
    } else if (clients.tenants().isWithStrangers(row)) {
      return "; a common cause is likely, so DEAD verdicts are delayed";
    }
    TenantTable.Zone zone = largeZone(row);
    String who =
        zone == null ? "clients with the same profile and transport" : "in zone " + zone.name;
    return "; a common cause is likely: " + group(row).describe(who);
  }

  private boolean isExempt(int row) {
    return clients.jobs().contains(row)
        || group(row).isExempt(tenantHash(row), marks.relapsed.get(row));
  }

  private CommonCauseDetector cohort(int row) {
    return clients.tenants().detector(row, RowFlags.cohort(clients.records().flags(row)));
  }

  private int tenantHash(int row) {
    return RowIndex.mix(ClientIds.tenant(clients.id(row)).hashCode());
  }
}
