package io.phial.membership.gossip;

import static io.phial.common.Bounds.check;

import io.phial.common.Nanos;

/**
 * Membership settings, with a method for each value derived from them.
 *
 * @param tickNanos time between calls to {@code onTick}, at most a quarter of the interval. Shorter
 *     ticks react sooner but cost more
 * @param intervalNanos time between beats to an observer. Shorter intervals detect failures sooner
 *     but send more: {@code observers} times 67 bytes per interval, including headers and
 *     encryption
 * @param observers maximum observers per node, 2 to 16, typically 4 to 8. Higher values tolerate
 *     more impaired observers but cost more
 * @param suspectPhi the phi at which an observer accuses. Lower values accuse sooner but make more
 *     mistakes: roughly one per 10^phi beats on a network that loses beats
 * @param unreachablePhi the fused phi at which a node becomes UNREACHABLE; about twice {@code
 *     suspectPhi}
 * @param stabilityNanos how long a node must be UNREACHABLE before it is DEAD. A shorter pause
 *     never removes a node
 * @param toleratedPauseNanos a node that stands still for this long stays live, 0 to an hour. A
 *     hang is noticed that much later
 * @param quorum how many nodes make a majority, or 0 for more than half of those that are neither
 *     DEAD nor LEFT
 */
public record GossipOptions(
    long tickNanos,
    long intervalNanos,
    int observers,
    double suspectPhi,
    double unreachablePhi,
    long stabilityNanos,
    long toleratedPauseNanos,
    int quorum) {
  /** Maximum roster size. Further nodes are rejected and counted. */
  public static final int NODES_MAX = 8192;

  /** Maximum number of DEAD or LEFT entries. The oldest is evicted first. */
  public static final int GONE_MAX = 256;

  /** Beats between echoes to a peer that gets no beats from this node. */
  static final int ECHO_BEATS = 16;

  /** Maximum number of queued rumours. The oldest is dropped first. */
  public static final int RUMOURS_MAX = 256;

  /** Each new rumour is sent about this factor times log2(nodes) times. */
  static final int RUMOUR_FACTOR = 3;

  /** Like {@link #RUMOUR_FACTOR}, for rumours that concern few nodes. */
  static final int MENTION_FACTOR = 3;

  /** Beats to receive from a node before its silence counts. */
  static final int PRIMED_BEATS = 3;

  /** Intervals after which silence counts even if too few beats have arrived. */
  static final int TIMEOUT_BEATS = 10;

  /** Checks every bound. */
  public GossipOptions {
    check(tickNanos >= 1_000_000, "tickNanos", "1000000 or more", tickNanos);
    check(intervalNanos >= 4 * tickNanos, "intervalNanos", "4 ticks or more", intervalNanos);
    check(intervalNanos <= Nanos.MINUTE, "intervalNanos", "at most a minute", intervalNanos);
    check(observers >= 2 && observers <= 16, "observers", "2 to 16", observers);
    check(suspectPhi >= 0.5 && suspectPhi <= 16, "suspectPhi", "0.5 to 16", suspectPhi);
    check(
        unreachablePhi >= suspectPhi && unreachablePhi <= 32,
        "unreachablePhi",
        "suspectPhi to 32",
        unreachablePhi);
    check(
        stabilityNanos >= intervalNanos && stabilityNanos <= Nanos.HOUR,
        "stabilityNanos",
        "one interval to an hour",
        stabilityNanos);
    check(
        toleratedPauseNanos >= 0 && toleratedPauseNanos <= Nanos.HOUR,
        "toleratedPauseNanos",
        "0 to an hour",
        toleratedPauseNanos);
    check(quorum >= 0 && quorum <= NODES_MAX, "quorum", "0 to " + NODES_MAX, quorum);
  }

  /** Creates options without a tolerated pause or a fixed quorum. */
  public GossipOptions(
      long tickNanos,
      long intervalNanos,
      int observers,
      double suspectPhi,
      double unreachablePhi,
      long stabilityNanos) {
    this(tickNanos, intervalNanos, observers, suspectPhi, unreachablePhi, stabilityNanos, 0, 0);
  }

  /** Returns a copy with another quorum. */
  public GossipOptions withQuorum(int value) {
    return new GossipOptions(
        tickNanos,
        intervalNanos,
        observers,
        suspectPhi,
        unreachablePhi,
        stabilityNanos,
        toleratedPauseNanos,
        value);
  }

  /** Returns a copy with another tolerated pause. */
  public GossipOptions withToleratedPause(long nanos) {
    return new GossipOptions(
        tickNanos,
        intervalNanos,
        observers,
        suspectPhi,
        unreachablePhi,
        stabilityNanos,
        nanos,
        quorum);
  }

  /**
   * Beats every 500 ms to at most 4 observers; SUSPECT at phi 2.5, UNREACHABLE at a fused 5 (1.25 s
   * of silence), DEAD after 5 s of silence.
   */
  public static GossipOptions defaults() {
    return new GossipOptions(50_000_000, 500_000_000, 4, 2.5, 5, 3_000_000_000L);
  }

  /**
   * How late a beat may be before it counts as missing: 2 ticks, to cover the sender's tick and the
   * transit time. Observers subtract this from the silence.
   */
  public long latenessNanosMax() {
    return 2 * tickNanos;
  }

  /** Minimum silence before an accusation: 2 intervals. */
  public long suspectSilenceNanosMin() {
    return 2 * intervalNanos;
  }

  /** Minimum silence before UNREACHABLE: 2.5 intervals plus the tolerated pause. */
  public long unreachableSilenceNanosMin() {
    return 5 * intervalNanos / 2 + toleratedPauseNanos;
  }

  /** Minimum silence before DEAD: the stability time plus 4 intervals. */
  public long deadSilenceNanosMin() {
    return stabilityNanos + 4 * intervalNanos;
  }

  /** Cap on one observer's contribution to the fused phi when there are several observers. */
  public double observerPhiMax() {
    return 0.8 * unreachablePhi;
  }

  /** A silence that reaches this phi is an outage, and an observer learns nothing from it. */
  double outagePhi() {
    return 2 * unreachablePhi;
  }

  /** Maximum votes kept per node. Votes from further observers are dropped. */
  public int votesMax() {
    return 4 * observers;
  }

  /** Burst limit for broadcasts: 16 kB. */
  int broadcastBytesMax() {
    return 16_384;
  }

  /** Sustained limit for broadcasts: 4 kB per second. Beats carry the rest. */
  int broadcastBytesPerSecond() {
    return 4_096;
  }

  /** Lifetime of accusations and vouches: 8 intervals. */
  public long voteNanosMax() {
    return 8 * intervalNanos;
  }

  /** A gap between inputs longer than this counts as a local stall: 2 intervals plus a tick. */
  public long stallNanos() {
    return 2 * intervalNanos + tickNanos;
  }

  /** Time between roster comparisons with a random node. */
  long syncNanos() {
    return 75 * intervalNanos;
  }

  /** Time between attempts to reach DEAD nodes and absent seeds. */
  long reprobeNanos() {
    return 12 * intervalNanos;
  }

  /** How long a DEAD node is remembered and retried: 24 hours. */
  static long deadNanosMax() {
    return Nanos.DAY;
  }

  /** How long a node that LEFT is remembered, so that late rumours do not bring it back. */
  static long leftNanosMax() {
    return Nanos.HOUR;
  }
}
