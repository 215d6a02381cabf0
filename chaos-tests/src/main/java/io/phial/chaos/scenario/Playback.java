package io.phial.chaos.scenario;

import io.phial.chaos.scenario.Scenario.Clients;
import io.phial.chaos.scenario.Scenario.Kind;
import io.phial.chaos.scenario.Scenario.Step;
import io.phial.harness.Event;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Plays a scenario on a backend, and compares the verdicts with the faults. Times are seconds, and
 * infinity means never. Verdicts may arrive on any thread.
 */
public final class Playback {
  /** A verdict this soon after a fault is still its effect. */
  private static final double AFTERMATH = 5;

  /** The same for faults that end with the start of a process, which is slow. */
  private static final double START_AFTERMATH = 15;

  private static final double START_LIMIT = 180;
  private static final double NEVER = Double.POSITIVE_INFINITY;

  private record Verdict(
      double at, String observer, String subject, Event.Kind kind, boolean isPartial) {}

  private record Pair(String observer, String subject) {}

  /** A step as it really happened. */
  private record Injection(Step step, double from, double until) {
    boolean covers(double at) {
      double aftermath = endsProcess(step) ? START_AFTERMATH : AFTERMATH;
      return at >= from && (at <= until + aftermath || step.fault() == Kind.REPLACE);
    }

    boolean stops(String member) {
      return step.fault().stopsProcess() && step.members().contains(member);
    }
  }

  private final Scenario scenario;
  private final Backend backend;
  private final List<Verdict> verdicts = new ArrayList<>();
  private final Map<Pair, Verdict> latest = new HashMap<>();
  private final List<Injection> injections = new ArrayList<>();
  private double zero = NEVER;
  private boolean isOver;
  private long lostClients;

  /** Prepares a run. */
  public Playback(Scenario scenario, Backend backend) {
    this.scenario = scenario;
    this.backend = backend;
  }

  /** Records that an observer now considers a node or client ALIVE, SUSPECT or DEAD. */
  public void add(String observer, String subject, Event.Kind kind) {
    add(observer, subject, kind, false);
  }

  /** Records a DEAD verdict from a node that says an unreachable node may know better. */
  void addPartialDeath(String observer, String subject) {
    add(observer, subject, Event.Kind.DEAD, true);
  }

  private synchronized void add(
      String observer, String subject, Event.Kind kind, boolean isPartial) {
    Verdict verdict = new Verdict(backend.now(), observer, subject, kind, isPartial);
    if (!isOver && !observer.equals(subject)) {
      Verdict before = latest.get(new Pair(observer, subject));
      if (before == null || before.kind() != kind) {
        latest.put(new Pair(observer, subject), verdict);
        if (verdict.at() >= zero) {
          verdicts.add(verdict);
        }
      }
    }
  }

  /** Records a state of Phial. A node that is only SUSPECT is still used, so it counts as alive. */
  public void addState(String observer, String subject, String state) {
    switch (state) {
      case "ALIVE" -> add(observer, subject, Event.Kind.ALIVE);
      case "UNREACHABLE" -> add(observer, subject, Event.Kind.SUSPECT);
      case "SUSPECT" ->
          add(observer, subject, isClient(subject) ? Event.Kind.SUSPECT : Event.Kind.ALIVE);
      case "DEAD", "LEFT" -> add(observer, subject, Event.Kind.DEAD);
      default -> {} // UNKNOWN is no verdict
    }
  }

  private static boolean isClient(String id) {
    return id.contains("-");
  }

  /** Returns a node's name, or the group of a client. */
  private static String memberOf(String id) {
    return id.split("-", 2)[0];
  }

  /**
   * Starts the cluster and waits until it is complete and warm.
   *
   * @throws IOException if it does not become complete
   */
  public void start() throws IOException, InterruptedException {
    backend.start(this);
    double limit = backend.now() + START_LIMIT;
    while (allAliveSince() == NEVER || missingClients() > 0) {
      if (backend.now() > limit) {
        String who = allAliveSince() == NEVER ? "nodes" : "clients";
        throw new IOException("not all " + who + " were alive within three minutes");
      }
      backend.runUntil(backend.now() + 1);
    }
    backend.runUntil(backend.now() + scenario.warmUp());
  }

  /** Injects the faults and runs to the end of the scenario. */
  public void play() throws IOException, InterruptedException {
    synchronized (this) {
      zero = backend.now();
    }
    for (Step step : scenario.faults()) {
      backend.runUntil(zero + step.at());
      double from = backend.now();
      synchronized (this) {
        latest.keySet().removeIf(p -> endsProcess(step) && step.members().contains(p.observer()));
      }
      backend.inject(step);
      injections.add(new Injection(step, from, backend.now() + step.lasts()));
    }
    backend.runUntil(zero + scenario.duration());
    synchronized (this) {
      isOver = true;
    }
    lostClients = missingClients();
  }

  private long missingClients() throws InterruptedException {
    long missing = 0;
    for (Clients group : scenario.clients()) {
      missing += isUpAtEnd(group.name()) ? group.count() - backend.aliveClients(group) : 0;
    }
    return missing;
  }

  private static boolean endsProcess(Step step) {
    return step.fault().stopsProcess() && step.fault() != Kind.FREEZE;
  }

  private boolean isUpAtEnd(String member) {
    return injections.stream()
        .noneMatch(one -> one.stops(member) && one.step().end() >= scenario.duration());
  }

  /** Returns since when all nodes that run at the end consider each other alive. */
  private synchronized double allAliveSince() {
    List<String> ids = new ArrayList<>(scenario.nodes().stream().filter(this::isUpAtEnd).toList());
    for (Injection injection : injections) {
      if (injection.step().fault() == Kind.REPLACE) {
        ids.replaceAll(id -> injection.step().members().contains(id) ? Scenario.successor(id) : id);
      }
    }
    return ids.stream()
        .flatMap(a -> ids.stream().filter(b -> !a.equals(b)).map(b -> latest.get(new Pair(a, b))))
        .mapToDouble(last -> last != null && last.kind() == Event.Kind.ALIVE ? last.at() : NEVER)
        .max()
        .orElse(NEVER);
  }

  /** Returns the time from the end of the last fault of nodes until all nodes trust each other. */
  public double recoveryTime() {
    double healed =
        injections.stream()
            .filter(one -> one.step().members().stream().anyMatch(scenario.nodes()::contains))
            .filter(one -> one.step().end() < scenario.duration())
            .mapToDouble(Injection::until)
            .max()
            .orElse(zero);
    return Math.max(0, allAliveSince() - healed);
  }

  /** Returns how many of the clients that run at the end are not listed as ALIVE. */
  public long lostClients() {
    return lostClients;
  }

  /**
   * Returns how long it took until a step's members were all detected. A node must be detected by
   * all others that run and are not cut off; a client by any node.
   *
   * @param kind SUSPECT, which DEAD also satisfies, or DEAD
   */
  public double detectionTime(int stepIndex, Event.Kind kind) {
    Injection injection = injections.get(stepIndex);
    double from = injection.from();
    Map<Pair, Double> first = new HashMap<>();
    for (Verdict v : verdicts) {
      if ((v.kind() == kind || v.kind() == Event.Kind.DEAD)
          && injection.covers(v.at())
          && v.at() < nextStop(memberOf(v.subject()), from)) {
        first.putIfAbsent(new Pair(isClient(v.subject()) ? "" : v.observer(), v.subject()), v.at());
      }
    }
    // A node that keeps pausing stays suspected from one fault through the next.
    Map<Pair, Verdict> last = new HashMap<>();
    verdicts.stream()
        .filter(v -> v.at() < injection.until())
        .forEach(v -> last.put(new Pair(v.observer(), v.subject()), v));
    last.forEach((pair, v) -> {
      if (kind == Event.Kind.SUSPECT && v.kind() == kind && v.at() < from) {
        first.put(pair, from);
      }
    });
    List<String> members = injection.step().members();
    Stream<Double> nodes =
        members.stream()
            .filter(scenario.nodes()::contains)
            .map(node -> detectedAt(injection, node, first));
    Stream<Double> clients =
        scenario.clients().stream()
            .filter(group -> members.contains(group.name()))
            .flatMap(group -> group.ids().stream())
            .map(id -> first.getOrDefault(new Pair("", id), NEVER));
    return Stream.concat(nodes, clients).reduce(from, Math::max) - from;
  }

  /** An observer that stops before its verdict counts as silent until then. */
  private double detectedAt(Injection injection, String node, Map<Pair, Double> first) {
    double from = injection.from();
    double earliest = NEVER;
    double last = from;
    for (String observer : injection.step().others()) {
      if (!stoppedAt(from).contains(observer) && !isCutOff(observer, from)) {
        double at = first.getOrDefault(new Pair(observer, node), NEVER);
        earliest = Math.min(earliest, at);
        last = Math.max(last, Math.min(at, nextStop(observer, from)));
      }
    }
    return Math.max(earliest, last);
  }

  private double nextStop(String member, double after) {
    return injections.stream()
        .filter(one -> one.stops(member) && one.from() > after)
        .mapToDouble(Injection::from)
        .min()
        .orElse(NEVER);
  }

  private Stream<Step> stepsAt(double at) {
    return injections.stream().filter(one -> one.covers(at)).map(Injection::step);
  }

  private List<String> stoppedAt(double at) {
    return stepsAt(at)
        .filter(step -> step.fault().stopsProcess())
        .flatMap(step -> step.members().stream())
        .toList();
  }

  /** True if the node's side of its cuts has no working link to the other running nodes. */
  private boolean isCutOff(String node, double at) {
    List<String> sides =
        stepsAt(at)
            .filter(step -> step.fault().cutsLinks() && step.members().contains(node))
            .flatMap(step -> Stream.concat(step.members().stream(), step.others().stream()))
            .toList();
    return !sides.isEmpty()
        && scenario.nodes().stream().allMatch(n -> sides.contains(n) || stoppedAt(at).contains(n));
  }

  /** Counts the verdicts of this kind about nodes that no fault explains. */
  public long wrongAboutNodes(Event.Kind kind) {
    return wrong(kind).filter(verdict -> !isClient(verdict.subject())).count();
  }

  /** Counts the wrong deaths of nodes from the start of a step until the start of the next. */
  long wrongDeathsAfter(int stepIndex) {
    double from = injections.get(stepIndex).from();
    double until = stepIndex + 1 < injections.size() ? injections.get(stepIndex + 1).from() : NEVER;
    return wrong(Event.Kind.DEAD)
        .filter(v -> !isClient(v.subject()) && v.at() >= from && v.at() < until)
        .count();
  }

  /** Counts the clients that got a verdict of this kind which no fault explains. */
  public long wrongAboutClients(Event.Kind kind) {
    return wrong(kind).map(Verdict::subject).filter(Playback::isClient).distinct().count();
  }

  private Stream<Verdict> wrong(Event.Kind kind) {
    return verdicts.stream().filter(verdict -> verdict.kind() == kind && isWrong(verdict));
  }

  private boolean isWrong(Verdict verdict) {
    String subject = memberOf(verdict.subject());
    double at = verdict.at();
    if (verdict.isPartial() && stepsAt(at).anyMatch(step -> step.fault().cutsLinks())) {
      return false;
    }
    List<Step> hits = stepsAt(at).filter(step -> step.members().contains(subject)).toList();
    boolean isHidden = stoppedAt(at).contains(subject) || isCutOff(subject, at);
    return switch (verdict.kind()) {
      case DEAD -> !isHidden || hits.stream().allMatch(Step::survives);
      case SUSPECT ->
          !isHidden
              && hits.stream().noneMatch(s -> s.fault() == Kind.LOSS || s.fault() == Kind.THROTTLE)
              && (isClient(verdict.subject()) || !isCutOff(verdict.observer(), at));
      default -> false;
    };
  }

  /** Returns the faults and verdicts, those about nodes first. */
  public List<Event> events() {
    List<Event> events = new ArrayList<>();
    for (Injection one : injections) {
      for (String member : one.step().members()) {
        String text = one.step().fault() + " " + member;
        events.add(event(one.from(), Event.Kind.FAULT, member, text));
        if (one.step().end() < scenario.duration()) {
          events.add(event(one.until(), Event.Kind.HEALED, member, "end of " + text));
        }
      }
    }
    // Every node repeats a verdict about a client. Show it once.
    Map<String, Event.Kind> shown = new HashMap<>();
    List<Event> clients = new ArrayList<>();
    for (Verdict v : verdicts) {
      String text = v.observer() + ": " + v.subject() + " is " + v.kind();
      Event event =
          event(v.at(), v.kind(), memberOf(v.subject()), text + (isWrong(v) ? " (wrong)" : ""));
      if (!isClient(v.subject())) {
        events.add(event);
      } else if (shown.put(v.subject(), v.kind()) != v.kind()) {
        clients.add(event);
      }
    }
    events.addAll(clients);
    return events;
  }

  private Event event(double at, Event.Kind kind, String subject, String text) {
    return new Event(Math.round((at - zero) * 1000), kind, subject, text);
  }
}
