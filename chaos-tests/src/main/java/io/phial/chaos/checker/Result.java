package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Event;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the {@link Checker} found.
 *
 * @param gaps why parts of the run could not be checked
 */
public record Result(
    History history, List<Finding> findings, List<Detection> detections, List<String> gaps) {

  /** How long before a client's first act a fault may still explain a finding. */
  private static final long BEFORE_MILLIS = 10_000;

  /** What must hold. */
  public enum Rule {
    /** No client is DEAD or LEFT while it runs, or before its deadline. */
    ACCURACY,
    /** Every death that outlasts its limit is reported, and once unless there was a fault. */
    COMPLETENESS,
    /** A death is reported by the client's own deadline, plus the time that faults explain. */
    DETECTION_TIME,
    /** A durable report holds if it was acknowledged, or if no fault was near. */
    CONFIRMATIONS,
    /** After the faults have healed, each client's last event agrees with the API. */
    AGREEMENT,
    /** A group is a problem if it has too few live members, and only then. */
    GROUPS,
    /** Each lasting death, failed run and group below its minimum reaches the receivers in time. */
    DELIVERY,
    /** A minute after a deadline, there is the DEAD or an alert that says why Phial cannot tell. */
    PROMISE,
    /**
     * Phial says that it cannot tell, or that an answer is partial, only if a fault explains it.
     */
    CANNOT_TELL,
    /** No message says that something healthy has failed. */
    FALSE_ALARMS,
    /** What has recovered is resolved in the end, and nothing else is. */
    RESOLUTION,
    /** An outage is shown within two intervals of its length, apart from unknown time. */
    LENGTH,
    /** Time is shown as unknown only if a fault explains it. */
    UNKNOWN_TIME,
    /** The availability of a site is the share of the checks that it has passed. */
    SHARE,
    /** All nodes, the alerts, the history and the chat give an outage the same length. */
    SAME_NUMBERS,
    /** Each acknowledged job, ping URL, mute and run is durable on every node. */
    DURABILITY,
    /** No job, ping URL or mute comes back after its removal was acknowledged. */
    REMOVALS,
    /** The cluster is whole again after each fault, and answers its clients. */
    RECOVERY,
    /** No node throws an exception or exits by itself. */
    ERRORS;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  /** What a finding is about. A rule may hold for jobs although it fails for services. */
  private enum Subject {
    SERVICES,
    JOBS,
    GROUPS,
    OPERATORS,
    SITES,
    NODES;

    String nameOf(Rule rule) {
      return rule + " for " + name().toLowerCase(Locale.ROOT);
    }
  }

  private record Line(long atMillis, String source, Object what) {}

  /**
   * A broken rule.
   *
   * @param id the client, or empty if it is about the cluster
   */
  public record Finding(Rule rule, String id, String text) {
    /** Returns whether another finding is about the same rule and client. */
    public boolean isLike(Finding other) {
      return rule == other.rule && id.equals(other.id);
    }

    @Override
    public String toString() {
      return (id.isEmpty() ? "cluster" : id) + ", " + rule + ": " + text;
    }
  }

  /**
   * The time from the crash or hang of a steady client at the usual interval to its report.
   *
   * @param isDuringFault true if a node's fault overlapped that time
   */
  public record Detection(long millis, boolean isDuringFault) {}

  /**
   * Returns the name under which {@link FailingRules} lists a finding, such as "durability for
   * jobs".
   */
  public String nameOf(Finding finding) {
    String id = finding.id();
    boolean isJob = history.acts(id).stream().anyMatch(act -> act.step().timing().isJob());
    if (id.isEmpty()) {
      return Subject.NODES.nameOf(finding.rule());
    } else if (id.startsWith(Operator.PREFIX)) {
      return Subject.OPERATORS.nameOf(finding.rule());
    } else if (history.site(id) != null) {
      return Subject.SITES.nameOf(finding.rule());
    } else if (history.groups().contains(id)) {
      return Subject.GROUPS.nameOf(finding.rule());
    }
    return (isJob ? Subject.JOBS : Subject.SERVICES).nameOf(finding.rule());
  }

  /** Returns whether {@link #nameOf} can give a text. */
  public static boolean isName(String text) {
    return Stream.of(Subject.values())
        .flatMap(subject -> Stream.of(Rule.values()).map(subject::nameOf))
        .anyMatch(text::equals);
  }

  /** Returns a copy with a gap for each of these faults that the run did not get to. */
  public Result demanding(List<NodeFault.Kind> kinds) {
    List<NodeFault.Kind> unplayed = new ArrayList<>(kinds);
    history.outages(0, Long.MAX_VALUE).forEach(it -> unplayed.remove(it.fault().kind()));
    Stream<String> missed =
        unplayed.stream().map(kind -> "the run was too short for the fault " + kind);
    return new Result(history, findings, detections, Stream.concat(gaps.stream(), missed).toList());
  }

  /** True if everything was checked and nothing was found. */
  public boolean hasPassed() {
    return findings.isEmpty() && gaps.isEmpty();
  }

  /** Describes the findings, each client's with its {@link #trace}. */
  public String details() {
    StringBuilder text = new StringBuilder();
    for (String id : findings.stream().map(Finding::id).distinct().toList()) {
      findings.stream()
          .filter(finding -> finding.id().equals(id))
          .forEach(finding -> text.append(finding + "\n"));
      text.append(id.isEmpty() ? "" : trace(id)).append('\n');
    }
    return text.toString();
  }

  /** Returns the traces of all clients. */
  public String traces() {
    return ids().map(id -> id + "\n" + trace(id)).collect(Collectors.joining());
  }

  private Stream<String> ids() {
    return Stream.of(
            history.ids(), history.operatedIds(), history.sites().stream().map(Site::id).toList())
        .flatMap(List::stream)
        .distinct();
  }

  /** Lists all that the receivers were told, in the order of time. */
  public String messages() {
    return inOrder(notices().map(Result::line));
  }

  private Stream<Notification> notices() {
    return history.readers().stream().flatMap(reader -> history.notices(reader).stream());
  }

  /** Lists a client's acts, its events and the faults since its start in the order of time. */
  public String trace(String id) {
    List<Line> lines = lines(id, "");
    lines.addAll(faults(lines.get(0).atMillis() - BEFORE_MILLIS, MqttDevices.isDevice(id)));
    notices()
        .filter(notice -> notice.subject().equals(id) || notice.subject().equals(id + "/"))
        .forEach(notice -> lines.add(line(notice)));
    return inOrder(lines.stream());
  }

  /** Lists all that happened in the order of time. Only a small run is readable like this. */
  public String story() {
    List<Line> lines = faults(0, true);
    ids().forEach(id -> lines.addAll(lines(id, id + ": ")));
    return inOrder(Stream.concat(lines.stream(), notices().map(Result::line)));
  }

  private List<Line> lines(String id, String prefix) {
    List<Line> lines = new ArrayList<>();
    Site site = history.site(id);
    if (site != null) {
      lines.add(new Line(0, "site", prefix + "checked every " + seconds(site.intervalMillis())));
      site.phases().forEach(it -> lines.add(new Line(it.fromMillis(), "site", prefix + it)));
    }
    history.acts(id).forEach(it -> lines.add(new Line(it.beginMillis(), "client", prefix + it)));
    history.attempts(id).forEach(it -> lines.add(new Line(it.beginMillis(), "call", prefix + it)));
    history.events(id).forEach(it -> lines.add(new Line(it.atMillis(), "event", prefix + it)));
    return lines;
  }

  private List<Line> faults(long fromMillis, boolean withBroker) {
    List<Line> lines = new ArrayList<>();
    history
        .outages(fromMillis, Long.MAX_VALUE)
        .forEach(it -> lines.add(new Line(it.beginMillis(), "fault", it)));
    if (withBroker) {
      history.absences().forEach(it -> lines.add(new Line(it.beginMillis(), "fault", it)));
    }
    return lines;
  }

  private static Line line(Notification notice) {
    return new Line(notice.atMillis(), notice.reader().toString(), notice);
  }

  private static String inOrder(Stream<Line> lines) {
    return lines
        .sorted(Comparator.comparingLong(Line::atMillis))
        .map(l ->
            String.format(Locale.ROOT, "%11s  %-6s  %s\n", seconds(l.atMillis), l.source, l.what))
        .collect(Collectors.joining());
  }

  /** Says what was played, how fast deaths were reported, and which rules were broken. */
  public String summary() {
    List<String> lines = new ArrayList<>();
    history
        .outages(0, Long.MAX_VALUE)
        .forEach(outage -> lines.add("fault at " + seconds(outage.beginMillis()) + ": " + outage));
    history
        .absences()
        .forEach(away -> lines.add("fault at " + seconds(away.beginMillis()) + ": " + away));
    Map<ClientLink.Outcome, Integer> durableReports = new TreeMap<>();
    long partial = 0;
    for (String id : history.ids()) {
      for (Act act : history.acts(id)) {
        if (act.action().isDurable()) {
          durableReports.merge(act.outcome(), 1, Integer::sum);
        }
      }
      partial += history.events(id).stream().filter(Event::isPartial).count();
    }
    lines.add(history.ids().size() + " clients, " + partial + " partial verdicts");
    lines.add("durable reports: " + counts(durableReports));
    Map<OperatorApi.Status, Integer> calls = new TreeMap<>();
    for (String id : history.operatedIds()) {
      history.attempts(id).forEach(call -> calls.merge(call.answer().status(), 1, Integer::sum));
    }
    lines.add("operator's calls: " + counts(calls));
    long partialCounts = history.counts().stream().filter(History.Count::isPartial).count();
    lines.add(history.counts().size() + " answers about groups, " + partialCounts + " partial");
    for (Notification.Reader reader : history.readers()) {
      lines.add(history.notices(reader).size() + " notices to the " + reader);
    }
    lines.add(
        history.sites().size()
            + " sites, "
            + history.measured()
            + " outages measured, "
            + history.lengths().size()
            + " lengths in messages");
    lines.addAll(describe(detections));
    for (Rule rule : Rule.values()) {
      long count = findings.stream().filter(finding -> finding.rule() == rule).count();
      lines.add("findings, " + rule + ": " + count);
    }

    gaps.forEach(why -> lines.add("not checked: " + why));
    lines.add(hasPassed() ? "passed" : findings.isEmpty() ? "INCOMPLETE" : "FAILED");
    return String.join("\n", lines);
  }

  private static String counts(Map<?, Integer> counts) {
    return counts.toString().toLowerCase(Locale.ROOT).replaceAll("[{}]", "").replace('_', ' ');
  }

  /** Says how fast crashes and hangs were reported. */
  public static List<String> describe(List<Detection> detections) {
    return List.of(
        "crashes and hangs without a fault: " + times(detections, false),
        "crashes and hangs during a fault: " + times(detections, true));
  }

  private static String times(List<Detection> detections, boolean isDuringFault) {
    long[] millis =
        detections.stream()
            .filter(detection -> detection.isDuringFault() == isDuringFault)
            .mapToLong(Detection::millis)
            .sorted()
            .toArray();
    if (millis.length == 0) {
      return "none reported";
    }
    String median = seconds(millis[millis.length / 2]);
    return millis.length
        + " reported, median "
        + median
        + ", worst "
        + seconds(millis[millis.length - 1]);
  }
}
