package io.phial.harness.junit;

import static io.phial.harness.junit.ChaosAssertions.check;

import io.phial.harness.Cluster;
import io.phial.harness.Event;
import io.phial.harness.Event.Kind;
import io.phial.harness.Fault;
import io.phial.harness.Member;
import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Uses a cluster while faults happen, records the history and checks it. A {@link ChaosTest} gets
 * it as a parameter. Not thread-safe.
 *
 * <p>Each callback runs on one thread per member, with 20 ms between calls. Give its client a
 * timeout. The first assertion stops all callbacks for good.
 */
public final class Workload {
  private static final long PAUSE_MILLIS = 20;
  private static final int MARKS_PER_LANE = 100;
  private static final Duration RECOVERY_LIMIT = Duration.ofMinutes(1);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(5);

  /** Adds a value to the system through one member. */
  @FunctionalInterface
  public interface Writer {
    /**
     * Writes a value that no other write has.
     *
     * @return true if it was acknowledged, false if it certainly had no effect
     * @throws Exception if the outcome is unknown, as after a timeout
     */
    boolean write(Member member, String value) throws Exception;
  }

  /** Asks a member whether it leads. */
  @FunctionalInterface
  public interface LeaderProbe {
    /**
     * Returns the member's term if it leads, or else empty. A term is any text that changes when
     * the member loses the lead and regains it. An exception counts as no answer.
     */
    Optional<String> term(Member member) throws Exception;
  }

  /**
   * One write of the history.
   *
   * @param start since the cluster opened
   * @param outcome SUCCEEDED, FAILED or UNKNOWN; a write in progress is UNKNOWN
   */
  public record Write(Member member, String value, Duration start, Kind outcome) {}

  private record Step(RandomFault kind, Member member) {}

  private final Cluster cluster;
  private final long seed;
  private final Random random;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicLong values = new AtomicLong();
  private final Map<Long, Write> writes = new ConcurrentSkipListMap<>();
  private final Set<String> lost = new HashSet<>();
  private final Leadership leadership = new Leadership();
  private final Queue<Event> leaders = new ConcurrentLinkedQueue<>();
  private final Set<Member> probed = ConcurrentHashMap.newKeySet();
  private final Map<String, String> lastExceptions = new ConcurrentSkipListMap<>();
  private boolean hasWriter;
  private boolean hasProbe;
  private volatile boolean isStopped;
  private volatile @Nullable Throwable crash;

  Workload(Cluster cluster, long seed) {
    this.cluster = cluster;
    this.seed = seed;
    this.random = new Random(seed);
  }

  /** Returns the seed of the faults. It is random unless {@code phial.chaos.seed} sets it. */
  public long seed() {
    return seed;
  }

  /** Starts to write through every member, and waits as {@link #awaitWrite} does. */
  public void startWrites(Writer writer) throws InterruptedException {
    hasWriter = true;
    repeat(member -> write(member, writer));
    awaitWrite();
  }

  private void write(Member member, Writer writer) {
    long number = values.incrementAndGet();
    String value = member + "-" + number;
    Duration start = now();
    writes.put(number, new Write(member, value, start, Kind.UNKNOWN));
    try {
      Kind outcome = writer.write(member, value) ? Kind.SUCCEEDED : Kind.FAILED;
      writes.put(number, new Write(member, value, start, outcome));
    } catch (Exception e) {
      lastExceptions.put(member + " write", e.toString());
    }
  }

  /** Waits until a new write succeeds. Fails after a minute, or when a member exits by itself. */
  public void awaitWrite() throws InterruptedException {
    Duration from = now();
    Poll.Question hasWritten =
        () ->
            writes.values().stream()
                .anyMatch(w -> w.outcome() == Kind.SUCCEEDED && w.start().compareTo(from) > 0);
    Poll.until(
        RECOVERY_LIMIT, () -> hasWritten.ask() || crash != null || !cluster.missing().isEmpty());
    checkCallbacks();
    check(cluster, "not running", cluster.missing());
    if (!hasWritten.ask()) {
      check(cluster, "no write succeeded for a minute", List.of("exceptions " + lastExceptions));
    }
  }

  /** Starts to ask every member whether it leads, for {@link #assertOneLeader} and the timeline. */
  public void watchLeaders(LeaderProbe probe) {
    hasProbe = true;
    repeat(member -> ask(member, probe));
  }

  private void ask(Member member, LeaderProbe probe) {
    Duration question = now();
    Optional<String> term = Optional.empty();
    try {
      term = probe.term(member);
      probed.add(member);
    } catch (Exception e) {
      lastExceptions.put(member + " probe", e.toString());
    }
    if (term.isEmpty()) {
      leadership.onFollows(member.name());
      return;
    }
    leadership.onLeads(member.name(), term.get(), question, now());
    String lane = member + " leads";
    leaders.add(new Event(now().toMillis(), Kind.LEADER, lane, lane + " in " + term.get()));
  }

  /**
   * Gives each member each of these faults once, one at a time, and returns when all have healed.
   * The seed decides their order, and the calm before each: a quarter to a half of its time. If
   * writes have been started, one must succeed after each fault. If leaders are watched, the leader
   * finally gets each kind that has hit only followers.
   *
   * @param each how long a fault lasts; choose more than your system needs to fail over
   */
  public void injectRandomFaults(Duration each, RandomFault first, RandomFault... more)
      throws IOException, InterruptedException {
    checkNotStopped();
    List<Step> steps = new ArrayList<>();
    for (Member member : cluster.members()) {
      steps.add(new Step(first, member));
      for (RandomFault kind : more) {
        steps.add(new Step(kind, member));
      }
    }
    Collections.shuffle(steps, random);
    Set<RandomFault> missedLeader = EnumSet.of(first, more);
    for (Step step : steps) {
      if (inject(step, each)) {
        missedLeader.remove(step.kind());
      }
    }
    for (RandomFault kind : missedLeader) {
      Optional<Member> leader =
          cluster.members().stream().filter(m -> leadership.isLeading(m.name())).findFirst();
      if (leader.isPresent()) {
        inject(new Step(kind, leader.get()), each);
      }
    }
  }

  /** Returns whether the fault hit a leader. */
  private boolean inject(Step step, Duration time) throws IOException, InterruptedException {
    Thread.sleep(time.toMillis() * random.nextInt(25, 51) / 100);
    boolean isLeader = leadership.isLeading(step.member().name());
    Fault fault = step.kind().inject(cluster, step.member(), time);
    Thread.sleep(time.toMillis());
    fault.heal();
    // A probe whose connection the fault has broken would never see a leader again.
    probed.clear();
    if (hasWriter) {
      awaitWrite();
    }
    if (hasProbe) {
      Poll.until(RECOVERY_LIMIT, () -> probed.containsAll(cluster.members()));
    }
    return isLeader;
  }

  /** Returns all writes so far, oldest first. */
  public List<Write> history() {
    return List.copyOf(writes.values());
  }

  /**
   * Stops the workload, and waits until every running member lists each value that succeeded. No
   * member may list one that failed. Unknown ones may be there or not.
   *
   * @throws IllegalArgumentException if no write has succeeded
   */
  public void assertNothingLost(Duration limit, ChaosAssertions.Listing<String> listing)
      throws InterruptedException {
    stop();
    List<String> acknowledged = values(Kind.SUCCEEDED);
    Map<Member, Set<String>> listed = new HashMap<>();
    ChaosAssertions.Listing<String> recording =
        member -> {
          listed.remove(member);
          listed.put(member, new HashSet<>(listing.of(member)));
          return listed.get(member);
        };
    try {
      ChaosAssertions.assertNothingLost(cluster, acknowledged, recording, limit);
    } catch (AssertionError e) {
      // A member that did not answer may still have the values.
      if (listed.size() < cluster.members().size()) {
        throw e;
      }
      lost.addAll(acknowledged);
      listed.values().forEach(lost::removeAll);
      String count = lost.size() + " of " + acknowledged.size() + " acknowledged writes are lost; ";
      throw lost.isEmpty() ? e : new AssertionError(count + e.getMessage());
    }
    check(
        cluster,
        "writes that failed have taken effect",
        values(Kind.FAILED).stream()
            .filter(value -> listed.values().stream().anyMatch(all -> all.contains(value)))
            .limit(10)
            .toList());
  }

  private List<String> values(Kind outcome) {
    return writes.values().stream().filter(w -> w.outcome() == outcome).map(Write::value).toList();
  }

  /**
   * Stops the workload, and fails if two members certainly led at the same time. Also fails if no
   * leader was seen, or a member never answered. An overlap shorter than two probes can be missed.
   */
  public void assertOneLeader() throws InterruptedException {
    stop();
    List<Member> silent = cluster.members().stream().filter(m -> !probed.contains(m)).toList();
    if (!silent.isEmpty()) {
      check(
          cluster,
          silent + " never answered watchLeaders, or not since the last fault",
          List.of("exceptions " + lastExceptions));
    }
    check(cluster, "leaders", leadership.problems());
  }

  private Duration now() {
    return cluster.timeline().elapsed();
  }

  private void repeat(Consumer<Member> call) {
    checkNotStopped();
    for (Member member : cluster.members()) {
      Thread thread = new Thread(() -> loop(member, call), member + "-workload");
      thread.setDaemon(true);
      thread.setUncaughtExceptionHandler((t, e) -> crash = e);
      thread.start();
      threads.add(thread);
    }
  }

  private void loop(Member member, Consumer<Member> call) {
    try {
      while (!isStopped) {
        call.accept(member);
        Thread.sleep(PAUSE_MILLIS);
      }
    } catch (InterruptedException e) {
      if (!isStopped) {
        crash = e;
      }
    }
  }

  private void checkNotStopped() {
    if (isStopped) {
      throw new IllegalStateException("an assertion has stopped the workload");
    }
  }

  private void checkCallbacks() {
    if (crash != null) {
      throw new AssertionError("a callback of the workload threw " + crash, crash);
    }
  }

  void stop() throws InterruptedException {
    isStopped = true;
    // Some clients close a shared connection on an interrupt, so calls get time to end first.
    Poll.until(STOP_LIMIT, () -> threads.stream().noneMatch(Thread::isAlive));
    threads.forEach(Thread::interrupt);
    threads.clear();
    checkCallbacks();
  }

  /** Returns a sample of the history that fits on the page. Lost writes take precedence. */
  List<Event> events() {
    List<Event> events = new ArrayList<>(leaders);
    for (Write write : history()) {
      Kind kind = lost.contains(write.value()) ? Kind.LOST : write.outcome();
      events.add(
          new Event(
              write.start().toMillis(),
              kind,
              write.member() + " writes",
              write.value() + " " + kind));
    }
    long stepMillis =
        1 + events.stream().mapToLong(Event::atMillis).max().orElse(0) / MARKS_PER_LANE;
    events.sort(Comparator.comparing(event -> event.kind() != Kind.LOST));
    Set<String> taken = new HashSet<>();
    events.removeIf(event -> !taken.add(event.subject() + event.atMillis() / stepMillis));
    // The page counts from its first event, and messages from the opening of the cluster.
    events.add(new Event(0, Kind.ALIVE, "cluster", "the cluster opened"));
    return events;
  }
}
