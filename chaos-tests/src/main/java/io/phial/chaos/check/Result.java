package io.phial.chaos.check;

import static io.phial.chaos.check.History.seconds;

import io.phial.chaos.check.History.Act;
import io.phial.chaos.check.History.Event;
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
 * @param losses findings that a known loss of stored state explains; they do not fail the run
 * @param gaps why parts of the run could not be checked
 */
public record Result(
    History history,
    List<Finding> findings,
    List<Finding> losses,
    List<Detection> detections,
    List<String> gaps) {
  /** How long before a client's first act a fault may still explain a finding. */
  private static final long BEFORE_MILLIS = 10_000;

  /** What must hold. */
  public enum Rule {
    /** No client is DEAD or LEFT while it runs, or before its deadline. */
    ACCURACY,
    /** Every death that outlasts its limit is reported, and once unless there was a partition. */
    COMPLETENESS,
    /** A death is reported by the client's own deadline, plus the time that faults explain. */
    DETECTION_TIME,
    /** A statement holds if it was acknowledged, or if no fault was near. */
    STATEMENTS,
    /** After the faults have healed, each client's last event agrees with the API. */
    AGREEMENT,
    /** A group is a problem if it has too few live members, and only then. */
    GROUPS,
    /** Each lasting death, failed run and group below its minimum reaches the receivers in time. */
    DELIVERY,
    /** A minute after a deadline, there is the DEAD or an alert that says why Phial cannot tell. */
    PROMISE,
    /** No message says that something healthy has failed. */
    FALSE_ALARMS,
    /** What has recovered is resolved in the end, and nothing else is. */
    RESOLUTION,
    /** Every node keeps each acknowledged job, ping URL, mute and run. */
    MEMORY,
    /** No job, ping URL or mute comes back after its removal was acknowledged. */
    REMOVALS,
    /** The cluster is whole again after each fault, and answers its clients. */
    RECOVERY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  /**
   * A broken rule.
   *
   * @param id the client, or empty if it is about the cluster
   */
  public record Finding(Rule rule, String id, String text) {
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
    return Stream.concat(history.ids().stream(), history.operatedIds().stream())
        .map(id -> id + "\n" + trace(id))
        .collect(Collectors.joining());
  }

  /** Lists all that the receivers were told, in the order of time. */
  public String messages() {
    return notices()
        .sorted(Comparator.comparingLong(Notice::atMillis))
        .map(
            n ->
                String.format(
                    Locale.ROOT, "%11s  %-6s  %s\n", seconds(n.atMillis()), n.reader(), n))
        .collect(Collectors.joining());
  }

  private Stream<Notice> notices() {
    return history.readers().stream().flatMap(reader -> history.notices(reader).stream());
  }

  /** Lists a client's acts, its events and the faults since its start in the order of time. */
  public String trace(String id) {
    record Line(long atMillis, String source, Object what) {}
    List<Line> lines = new ArrayList<>();
    history.acts(id).forEach(act -> lines.add(new Line(act.beginMillis(), "client", act)));
    history.attempts(id).forEach(call -> lines.add(new Line(call.beginMillis(), "call", call)));
    history.events(id).forEach(event -> lines.add(new Line(event.atMillis(), "event", event)));
    long fromMillis = lines.get(0).atMillis() - BEFORE_MILLIS;
    history
        .outages(fromMillis, Long.MAX_VALUE)
        .forEach(outage -> lines.add(new Line(outage.beginMillis(), "fault", outage)));
    if (Devices.isDevice(id)) {
      history.absences().forEach(away -> lines.add(new Line(away.beginMillis(), "fault", away)));
    }
    notices()
        .filter(notice -> notice.subject().equals(id) || notice.subject().equals(id + "/"))
        .forEach(notice -> lines.add(new Line(notice.atMillis(), "" + notice.reader(), notice)));
    return lines.stream()
        .sorted(Comparator.comparingLong(Line::atMillis))
        .map(
            l ->
                String.format(
                    Locale.ROOT, "%11s  %-6s  %s\n", seconds(l.atMillis), l.source, l.what))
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
    Map<Link.Outcome, Integer> statements = new TreeMap<>();
    long partial = 0;
    for (String id : history.ids()) {
      for (Act act : history.acts(id)) {
        if (act.action().isStatement()) {
          statements.merge(act.outcome(), 1, Integer::sum);
        }
      }
      partial += history.events(id).stream().filter(Event::isPartial).count();
    }
    lines.add(history.ids().size() + " clients, " + partial + " partial verdicts");
    lines.add("statements: " + counts(statements));
    Map<Api.Status, Integer> calls = new TreeMap<>();
    for (String id : history.operatedIds()) {
      history.attempts(id).forEach(call -> calls.merge(call.answer().status(), 1, Integer::sum));
    }
    lines.add("operator's calls: " + counts(calls));
    long partialCounts = history.counts().stream().filter(History.Count::isPartial).count();
    lines.add(history.counts().size() + " answers about groups, " + partialCounts + " partial");
    for (Notice.Reader reader : history.readers()) {
      lines.add(history.notices(reader).size() + " notices to the " + reader);
    }
    lines.add("crashes and hangs without a fault: " + times(false));
    lines.add("crashes and hangs during a fault: " + times(true));
    for (Rule rule : Rule.values()) {
      long count = findings.stream().filter(finding -> finding.rule() == rule).count();
      lines.add("findings, " + rule + ": " + count);
    }
    losses.forEach(loss -> lines.add("lost state: " + loss));
    gaps.forEach(why -> lines.add("not checked: " + why));
    lines.add(hasPassed() ? "passed" : findings.isEmpty() ? "INCOMPLETE" : "FAILED");
    return String.join("\n", lines);
  }

  private static String counts(Map<?, Integer> counts) {
    return counts.toString().toLowerCase(Locale.ROOT).replaceAll("[{}]", "").replace('_', ' ');
  }

  private String times(boolean isDuringFault) {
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
