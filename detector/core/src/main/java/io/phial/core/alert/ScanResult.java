package io.phial.core.alert;

import io.phial.Verdict;
import io.phial.common.PrintableText;
import io.phial.core.PayloadText;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.health.Health;
import io.phial.core.record.ClientRecord;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.PodIds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of scanning one shard, one node or all nodes for failing clients. A client is
 * <i>watched</i> if an alert already stands for it.
 *
 * @param failing the failing clients that are not watched, and that need an alert
 * @param watched the health of each watched client that is registered
 * @param explanations by id, for the failing clients that were asked about, and a few new ones
 * @param members by group, the failing members of the groups that were asked about, and of managed
 *     groups with one that fails in place
 * @param blindness why verdicts are overdue, by cause
 * @param doubted by group that may have an alert, how many live members are SUSPECT or UNKNOWN, or
 *     have failed their last check. A doubt lasts until the group has been counted again
 * @param expired by the subject of a grouped alert, how many of its clients are DEAD beyond their
 *     retention, and not watched
 */
public record ScanResult(
    List<FailureCounts.Count> failing,
    Map<String, Health> watched,
    Map<String, Explanation> explanations,
    Map<String, Members> members,
    List<ProlongedBlindness> blindness,
    Map<String, Integer> doubted,
    Map<String, Integer> expired) {

  /**
   * Why a client is failing.
   *
   * @param details its last payload
   * @param overdueMillis for how long a beat has been overdue, if its silence is the reason
   */
  public record Explanation(
      String reason, String details, String zone, String machine, long overdueMillis) {
    /** A log grows when it is decoded: each malformed byte becomes three. */
    private static final int DETAILS_BYTES_MAX = 1_368;

    /** Explains a failure that was found as it began. */
    public Explanation(String reason, String details, String zone, String machine) {
      this(reason, details, zone, machine, 0);
    }

    static Explanation of(ClientSpec client, String reason, byte[] payload, long overdueMillis) {
      // In JSON, a control character takes six bytes, and the result must fit into one message.
      String text = PayloadText.withoutColours(PayloadText.of(client, payload));
      String details =
          PrintableText.endInBytes(
              text.replaceAll("[\\p{Cntrl}&&[^\\t\\n\\r]]", " "), DETAILS_BYTES_MAX);
      return new Explanation(reason, details, client.zone(), client.machine(), overdueMillis);
    }

    Explanation(String reason) {
      this(reason, "", "", "");
    }
  }

  /** A failing member of a group, with the time of its last verdict, or 0. */
  public record Failure(String id, String reason, long atEpochMillis) {}

  /**
   * How many members of a group are failing, and the few that failed last.
   *
   * @param inPlace how many of a managed group fail while they are still there
   * @param hung how many of a managed group do not respond, although nothing says that they have
   *     ended
   * @param silent how many of those are not heard at all
   * @param live how many count as live all the same, because they work between their failures
   * @param liveTags the {@link PodIds#tag tags} of the first of those, in a managed group
   * @param hungTags the tags of the first that hang
   * @param machine the one on which all of them have fallen silent, or empty
   */
  public record Members(
      int count,
      int inPlace,
      int hung,
      int silent,
      int live,
      List<String> liveTags,
      List<String> hungTags,
      String machine,
      List<Failure> latest) {
    static final Members NONE = new Members(0, 0, 0, 0, 0, List.of(), List.of(), "", List.of());

    /**
     * Returns one member.
     *
     * @param machine where it runs, if its silence is the failure; otherwise null
     */
    public static Members of(
        Failure failure,
        Health health,
        boolean isManaged,
        boolean failsChecks,
        @Nullable String machine) {
      boolean isHung = isManaged && !health.isLive() && (failsChecks || machine != null);
      return new Members(
          1,
          (isManaged && health != Health.DEAD) ? 1 : 0,
          isHung ? 1 : 0,
          machine == null ? 0 : 1,
          health.isLive() ? 1 : 0,
          (isManaged && health.isLive()) ? List.of(PodIds.tag(failure.id)) : List.of(),
          isHung ? List.of(PodIds.tag(failure.id)) : List.of(),
          Objects.requireNonNullElse(machine, ""),
          List.of(failure));
    }

    /** Keeps only the latest few. Pods that were replaced long ago explain nothing. */
    public Members {
      machine = Objects.requireNonNullElse(machine, "");
      liveTags = Objects.requireNonNullElse(liveTags, List.of());
      hungTags = Objects.requireNonNullElse(hungTags, List.of());
      latest =
          latest.stream()
              .sorted(
                  Comparator.comparingLong(Failure::atEpochMillis)
                      .reversed()
                      .thenComparing(Failure::id))
              .limit(AlertTable.EXAMPLES_MAX)
              .toList();
    }

    /** Returns whether they can open an alert although their group has its minimum. */
    public boolean isNews() {
      return inPlace > 0 || hung > 0;
    }

    /** Adds others, of which there is at least one. */
    public Members plus(Members other) {
      return new Members(
          count + other.count,
          inPlace + other.inPlace,
          hung + other.hung,
          silent + other.silent,
          live + other.live,
          Stream.concat(liveTags.stream(), other.liveTags.stream()).limit(PodIds.TAGS_MAX).toList(),
          Stream.concat(hungTags.stream(), other.hungTags.stream()).limit(PodIds.TAGS_MAX).toList(),
          machine.equals(other.machine) ? machine : "",
          Stream.concat(latest.stream(), other.latest.stream()).toList());
    }

    /** Returns a copy for a moment later, when fewer may be left. */
    Members with(int left, List<Failure> named) {
      return new Members(
          left,
          Math.min(left, inPlace),
          Math.min(left, hung),
          Math.min(left, silent),
          Math.min(left, live),
          liveTags,
          hungTags,
          machine,
          named);
    }

    List<Alert.Member> named() {
      return latest.stream().map(one -> new Alert.Member(one.id, one.reason)).toList();
    }
  }

  /** Rejects missing values, since a result may come from another node. */
  public ScanResult {
    failing = List.copyOf(failing);
    watched = Map.copyOf(watched);
    explanations = Map.copyOf(explanations);
    members = Map.copyOf(members);
    blindness = List.copyOf(blindness);
    doubted = Map.copyOf(Objects.requireNonNullElse(doubted, Map.of()));
    expired = Map.copyOf(Objects.requireNonNullElse(expired, Map.of()));
  }

  /** Creates a result without expired clients. */
  public ScanResult(
      List<FailureCounts.Count> failing,
      Map<String, Health> watched,
      Map<String, Explanation> explanations,
      Map<String, Members> members,
      List<ProlongedBlindness> blindness,
      Map<String, Integer> doubted) {
    this(failing, watched, explanations, members, blindness, doubted, Map.of());
  }

  /** Returns what the record of a job says about a failed run, whatever has happened since. */
  public static ScanResult ofFailedRun(ClientRecord job) {
    String id = job.spec().id();
    String reason =
        job.last() == null || job.verdict() != Verdict.DEAD ? "run failed" : job.last().reason();
    return new ScanResult(
        List.of(
            new FailureCounts.Count(id, false, List.of(id), 0, job.spec().machine(), false, true)),
        Map.of(id, Health.RUN_FAILED),
        Map.of(id, Explanation.of(job.spec(), reason, job.log(), 0)),
        Map.of(),
        List.of(),
        Map.of());
  }

  /** Merges results. Of a client that is moving between nodes, the worse health counts. */
  public static ScanResult sum(List<ScanResult> parts) {
    List<FailureCounts.Count> failing = new ArrayList<>();
    Map<String, Health> watched = new HashMap<>();
    Map<String, Explanation> explanations = new HashMap<>();
    Map<String, Members> members = new HashMap<>();
    Map<String, Integer> doubted = new HashMap<>();
    Map<String, Integer> expired = new HashMap<>();
    for (ScanResult part : parts) {
      part.expired.forEach((subject, own) -> expired.merge(subject, own, Integer::sum));
      part.doubted.forEach((group, own) -> doubted.merge(group, own, Integer::sum));
      failing.addAll(part.failing);
      part.watched.forEach((id, health) ->
          watched.merge(
              id, health, (a, b) -> a.isWitnessed() || a.level().compareTo(b.level()) < 0 ? a : b));
      explanations.putAll(part.explanations);
      part.members.forEach((group, own) -> members.merge(group, own, Members::plus));
    }
    List<ProlongedBlindness> blindness =
        parts.stream().flatMap(part -> part.blindness.stream()).toList();
    return new ScanResult(
        failing,
        watched,
        explanations,
        members,
        ProlongedBlindness.sum(blindness),
        doubted,
        expired);
  }
}
