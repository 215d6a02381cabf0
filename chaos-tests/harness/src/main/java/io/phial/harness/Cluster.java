package io.phial.harness;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs any programs as the members of a cluster, and injects faults. Thread-safe.
 *
 * <p>Each fault has a time to live, which must be positive. A member can have only one of the
 * faults kill, freeze and restart at a time, and must be running; otherwise these methods throw
 * {@link IllegalStateException}. So do network faults with {@link Isolation#PROCESSES}, and a
 * second delay, throttle or clock jump of one member.
 *
 * <p>Closing ends all programs and removes all containers, namespaces and control groups. A helper
 * process does the same if this JVM is interrupted or killed.
 */
public final class Cluster implements AutoCloseable {
  private static final Duration STOP_GRACE = Duration.ofSeconds(10);

  private final Path directory;
  private final Isolation isolation;
  private final Warden warden;
  private final Timeline timeline = new Timeline();
  private final List<Member> members = new ArrayList<>();
  private final List<ChildProcess> clients = new ArrayList<>();
  private final Map<Member, Fault> processFaults = new HashMap<>();
  private final Map<String, Fault> strains = new HashMap<>();
  private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
  private final ScheduledExecutorService healer = Executors.newSingleThreadScheduledExecutor();
  private @Nullable NetLab lab;
  private @Nullable PortBlock ports;
  private volatile boolean isClosed;

  private Cluster(Path directory, Isolation isolation, Warden warden) {
    this.isolation = isolation;
    this.directory = directory;
    this.warden = warden;
  }

  /**
   * Creates the members without starting them.
   *
   * @param size 1 to {@value NetLab#HOSTS_MAX}
   * @param directory an existing directory for the logs
   * @throws IOException if there are no free ports, or namespaces cannot be created
   */
  public static Cluster open(int size, Isolation isolation, Path directory)
      throws IOException, InterruptedException {
    return open(size, "m", isolation, directory);
  }

  /** Like {@link #open(int, Isolation, Path)}, but the members' names start with this prefix. */
  public static Cluster open(int size, String prefix, Isolation isolation, Path directory)
      throws IOException, InterruptedException {
    if (size < 1 || size > NetLab.HOSTS_MAX) {
      throw new IllegalArgumentException(
          "members must be 1 to " + NetLab.HOSTS_MAX + ", was " + size);
    }
    Cluster cluster = new Cluster(directory, isolation, Warden.start());
    try {
      cluster.createMembers(size, prefix);
    } catch (IOException | InterruptedException | RuntimeException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  private synchronized void createMembers(int size, String prefix)
      throws IOException, InterruptedException {
    ports = PortBlock.reserve(size * Member.PORTS, new SplittableRandom());
    if (isolation != Isolation.PROCESSES) {
      lab = NetLab.open(size, true);
      lab.namespaces().forEach(name -> warden.atExit("ip netns del " + name));
    }
    for (int i = 0; i < size; i++) {
      Host host = lab == null ? null : lab.hosts().get(i);
      members.add(new Member(this, prefix + (i + 1), host, ports.first() + i * Member.PORTS));
    }
  }

  /** Returns the command that runs a main class with this JVM's Java and class path. */
  public static List<String> javaCommand(Class<?> main, List<String> args) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        new ArrayList<>(
            List.of(java, "-cp", System.getProperty("java.class.path"), main.getName()));
    command.addAll(args);
    return command;
  }

  /**
   * Starts a program that is no member, such as a client. Closing the cluster kills it.
   *
   * @param name its standard error goes to a log of this name
   * @param lines gets each line of its standard output, on another thread
   */
  public synchronized ChildProcess startClient(
      String name, List<String> command, Consumer<String> lines) throws IOException {
    Path log = directory.resolve(name + ".log");
    ChildProcess client = ChildProcess.start(name, command, Map.of(), log, lines, warden);
    clients.removeIf(other -> !other.isRunning());
    clients.add(client);
    return client;
  }

  /** Returns all members in order. */
  public List<Member> members() {
    return List.copyOf(members);
  }

  /**
   * Returns a member by its name, such as m1.
   *
   * @throws IllegalArgumentException if there is none
   */
  public Member member(String name) {
    return members.stream()
        .filter(member -> member.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException("member must be one of " + members + ", was " + name));
  }

  /** Returns the faults and verdicts so far. */
  public Timeline timeline() {
    return timeline;
  }

  /** True unless the member is killed, frozen or restarting, or has exited by itself. */
  public boolean isUp(Member member) {
    return member.isRunning() && !isBroken(member);
  }

  /** Describes each member that does not run although no fault has ended it. */
  public List<String> missing() {
    // In this order, a member that a fault is just starting again is not reported.
    return members.stream()
        .filter(member -> !isBroken(member) && !member.isRunning())
        .map(Member::state)
        .toList();
  }

  private synchronized boolean isBroken(Member member) {
    Fault fault = processFaults.get(member);
    return fault != null && fault.isActive();
  }

  /** Kills a member with SIGKILL, and starts it again when the time is up. */
  public Fault kill(Member member, Duration timeToLive) throws IOException, InterruptedException {
    return breakProcess(
        "kill", member, timeToLive, () -> member.stop(Duration.ZERO), member::launch);
  }

  /** Stops a member with SIGSTOP, and lets it continue when the time is up. */
  public Fault freeze(Member member, Duration timeToLive) throws IOException, InterruptedException {
    return breakProcess(
        "freeze", member, timeToLive, () -> member.signal("STOP"), () -> member.signal("CONT"));
  }

  /**
   * Ends a member with SIGTERM, or SIGKILL after 10 s, and waits for that. Starts it again when the
   * time is up.
   */
  public Fault restart(Member member, Duration timeToLive)
      throws IOException, InterruptedException {
    return breakProcess(
        "restart", member, timeToLive, () -> member.stop(STOP_GRACE), member::launch);
  }

  /**
   * Kills a member. When the time is up, the action must start another program or container in it,
   * which gets the same address.
   */
  public Fault replace(Member member, Duration timeToLive, Fault.Action start)
      throws IOException, InterruptedException {
    Fault.Action undo =
        () -> {
          member.reset();
          start.run();
        };
    return breakProcess("replace", member, timeToLive, () -> member.stop(Duration.ZERO), undo);
  }

  private synchronized Fault breakProcess(
      String verb, Member member, Duration timeToLive, Fault.Action cause, Fault.Action undo)
      throws IOException, InterruptedException {
    Fault before = processFaults.get(member);
    if (before != null && before.isActive()) {
      throw new IllegalStateException("cannot " + verb + " " + member + " during: " + before);
    }
    if (!member.isRunning()) {
      throw new IllegalStateException("cannot " + verb + ": " + member.state());
    }
    Fault fault =
        new Fault(verb + " " + member, (observer, subject) -> subject.equals(member), undo);
    inject(fault, timeToLive, cause);
    processFaults.put(member, fault);
    return fault;
  }

  /** Drops all packets between two groups of members. This process still reaches both. */
  public Fault partition(Collection<Member> one, Collection<Member> other, Duration timeToLive)
      throws IOException, InterruptedException {
    return cut("partition " + one + " from " + other, one, other, true, timeToLive);
  }

  /**
   * Drops all packets between this process and some members. Together with {@link #partition}, this
   * puts the test's clients on one side.
   */
  public synchronized Fault partitionClients(Collection<Member> from, Duration timeToLive)
      throws IOException, InterruptedException {
    if (from.isEmpty()) {
      throw new IllegalArgumentException("from must have a member, was empty");
    }
    String address = lab == null ? "" : lab.ownAddress();
    List<NetLab.Rule> rules = new ArrayList<>();
    for (Member member : from) {
      rules.add(new NetLab.Rule(member.host(), List.of("-s", address)));
      rules.add(new NetLab.Rule(member.host(), "OUTPUT", List.of("-d", address)));
    }
    return filter("partition clients from " + from, rules, (a, b) -> false, timeToLive);
  }

  /** Drops the packets from one member to another, but not those in the other direction. */
  public Fault block(Member from, Member to, Duration timeToLive)
      throws IOException, InterruptedException {
    return cut("block " + from + " to " + to, List.of(from), List.of(to), false, timeToLive);
  }

  private Fault cut(
      String description,
      Collection<Member> senders,
      Collection<Member> receivers,
      boolean isBothWays,
      Duration timeToLive)
      throws IOException, InterruptedException {
    if (senders.isEmpty()
        || receivers.isEmpty()
        || senders.stream().anyMatch(receivers::contains)) {
      throw new IllegalArgumentException(description + ": the sides must not be empty or overlap");
    }
    List<NetLab.Rule> rules = new ArrayList<>();
    for (Member from : senders) {
      for (Member to : receivers) {
        rules.add(NetLab.blockRule(from.host(), to.host()));
        if (isBothWays) {
          rules.add(NetLab.blockRule(to.host(), from.host()));
        }
      }
    }
    List<Member> one = List.copyOf(senders);
    List<Member> other = List.copyOf(receivers);
    BiPredicate<Member, Member> crosses = (a, b) -> one.contains(a) && other.contains(b);
    return filter(
        description, rules, (a, b) -> crosses.test(a, b) || crosses.test(b, a), timeToLive);
  }

  /**
   * Drops a random share of the packets that a member receives from others.
   *
   * @param share more than 0, less than 1
   */
  public Fault loss(Member member, double share, Duration timeToLive)
      throws IOException, InterruptedException {
    List<NetLab.Rule> rules = List.of(NetLab.lossRule(member.host(), share));
    return filter(
        "loss of " + share + " at " + member, rules, (observer, subject) -> false, timeToLive);
  }

  /**
   * Drops a random share of the packets between two groups of members, in both directions.
   *
   * @param share more than 0, less than 1
   */
  public Fault loss(
      Collection<Member> one, Collection<Member> other, double share, Duration timeToLive)
      throws IOException, InterruptedException {
    List<NetLab.Rule> rules = new ArrayList<>();
    for (Member a : one) {
      for (Member b : other) {
        rules.add(NetLab.lossRule(a.host(), b.host(), share));
        rules.add(NetLab.lossRule(b.host(), a.host(), share));
      }
    }
    String description = "loss of " + share + " between " + one + " and " + other;
    return filter(description, rules, (observer, subject) -> false, timeToLive);
  }

  /**
   * Delays each packet to and from a member, so a round trip grows by twice the delay. The packets
   * that are waiting when the fault heals are lost. Needs vde-switch and vde-wirefilter.
   *
   * @param delay at least 1 ms
   */
  public synchronized Fault delay(Member member, Duration delay, Duration timeToLive)
      throws IOException, InterruptedException {
    if (delay.toMillis() < 1) {
      throw new IllegalArgumentException("delay must be at least 1 ms, was " + delay);
    }
    Delay link = new Delay(member, new Host(lab == null ? "" : lab.hub(), 0, ""), warden);
    String amount = " by " + delay.toMillis() + " ms";
    return strain("delay " + member, amount, timeToLive, () -> link.add(delay), link::remove);
  }

  /**
   * Limits a member's processor time in each 100 ms, also after a restart. Needs Linux and root.
   *
   * @param cores 0.01 to 1000; 0.5 is half of one core
   */
  public Fault throttle(Member member, double cores, Duration timeToLive)
      throws IOException, InterruptedException {
    if (!(cores >= 0.01 && cores <= 1000)) {
      throw new IllegalArgumentException("cores must be 0.01 to 1000, was " + cores);
    }
    Fault.Action cause = () -> member.throttle(Math.round(cores * Quota.PERIOD_MICROS));
    String amount = " to " + cores + " cores";
    return strain("throttle " + member, amount, timeToLive, cause, member::unthrottle);
  }

  /**
   * Moves a member's wall clock, and moves it back when the time is up. Each jump takes effect
   * within a second. The monotonic clock is not affected.
   *
   * @param offset negative for the past
   * @throws IllegalStateException without {@link Member#allowClockJumps}, or if the member runs a
   *     program that has not loaded libfaketime
   */
  public Fault jumpClock(Member member, Duration offset, Duration timeToLive)
      throws IOException, InterruptedException {
    WallClock clock = member.clock();
    return strain(
        "move the clock of " + member,
        " by " + offset.toMillis() + " ms",
        timeToLive,
        () -> clock.set(offset),
        () -> clock.set(Duration.ZERO));
  }

  /** Injects a fault that leaves a member up and in reach. */
  private synchronized Fault strain(
      String what, String amount, Duration timeToLive, Fault.Action cause, Fault.Action undo)
      throws IOException, InterruptedException {
    Fault before = strains.get(what);
    if (before != null && before.isActive()) {
      throw new IllegalStateException("cannot " + what + " during: " + before);
    }
    Fault fault = new Fault(what + amount, (observer, subject) -> false, undo);
    try {
      inject(fault, timeToLive, cause);
    } catch (IOException e) {
      heal(fault); // it may be half done
      throw e;
    }
    strains.put(what, fault);
    return fault;
  }

  /** Drops the TCP packets that others send to one port of a member. Connections stay open. */
  public Fault blockPort(Member member, int port, Duration timeToLive)
      throws IOException, InterruptedException {
    List<String> match = List.of("-i", "eth0", "-p", "tcp", "--dport", Integer.toString(port));
    List<NetLab.Rule> rules = List.of(new NetLab.Rule(member.host(), match));
    return filter("block port " + port + " of " + member, rules, (a, b) -> false, timeToLive);
  }

  private Fault filter(
      String description,
      List<NetLab.Rule> rules,
      BiPredicate<Member, Member> hides,
      Duration timeToLive)
      throws IOException, InterruptedException {
    Fault.Action undo =
        () -> {
          for (NetLab.Rule rule : rules) {
            rule.remove();
          }
        };
    Fault fault = new Fault(description, hides, undo);
    inject(
        fault,
        timeToLive,
        () -> {
          for (NetLab.Rule rule : rules) {
            rule.add();
          }
        });
    return fault;
  }

  private synchronized void inject(Fault fault, Duration timeToLive, Fault.Action cause)
      throws IOException, InterruptedException {
    if (timeToLive.isNegative() || timeToLive.isZero()) {
      throw new IllegalArgumentException("timeToLive must be positive, was " + timeToLive);
    }
    if (isClosed) {
      throw new IllegalStateException("the cluster is closed");
    }
    timeline.add(fault);
    cause.run();
    var _ = healer.schedule(() -> heal(fault), timeToLive.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void heal(Fault fault) {
    try {
      fault.heal();
    } catch (IOException | RuntimeException e) {
      onFailure(new IOException("cannot heal: " + fault, e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Keeps the first failure of a background thread for {@link #close}. */
  void onFailure(IOException cause) {
    failure.compareAndSet(null, cause);
  }

  Path directory() {
    return directory;
  }

  Isolation isolation() {
    return isolation;
  }

  Warden warden() {
    return warden;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Describes the members and the timeline, for the message of a failed test. */
  @Override
  public String toString() {
    String states =
        members.stream()
            .map(member -> isBroken(member) ? member + " is down on purpose" : member.state())
            .collect(Collectors.joining("\n"));
    return timeline + "\n" + states + "\nlogs: " + directory;
  }

  /**
   * Kills all members and clients, and removes their containers and namespaces.
   *
   * @throws IOException if a fault could not be healed or an output handler has thrown
   */
  @Override
  public synchronized void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    timeline.faults().forEach(Fault::end);
    healer.shutdownNow();
    boolean wasInterrupted = Thread.interrupted();
    try (warden) {
      for (Member member : members) {
        member.close();
      }
      for (ChildProcess client : clients) {
        client.end(Duration.ZERO);
      }
    } catch (InterruptedException e) {
      wasInterrupted = true; // the warden ends the others
    } finally {
      if (lab != null) {
        lab.close();
      }
      if (ports != null) {
        ports.close();
      }
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
    IOException first = failure.get();
    if (first != null) {
      throw first;
    }
  }
}
