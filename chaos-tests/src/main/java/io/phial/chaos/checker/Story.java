package io.phial.chaos.checker;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** What one client is going to do. It stays in the state of its last step. */
public record Story(String id, long startMillis, List<Step> steps) {
  /** The interval of most services. */
  public static final long INTERVAL_MILLIS = 1_000;

  /** How long the nodes wait for an expected client. */
  public static final long WITHIN_MILLIS = 3_000;

  /** How many live members each expected group needs. */
  public static final int GROUP_MIN = 2;

  /** A silence that outlasts the run. */
  private static final long DAY_MILLIS = 86_400_000;

  private static final int STEADY_CLIENTS = 20;
  private static final int VETERANS = 5;

  /** So many that each of three nodes has more than 20, and more of them than of all others. */
  private static final int FLEET = 150;

  /** A run has one fleet in each period of this length. */
  private static final long FLEET_GAP_MILLIS = 90_000;

  private static final int GROUPS = 20;
  private static final int GROUP_SIZE = 4;

  /** The kinds of the stories that begin at each gap, in their proportions. */
  private static final List<ClientKind> PLOTS =
      Stream.concat(
              Stream.of(
                  ClientKind.CRASH_LOOPS, ClientKind.EXPECTED, ClientKind.JOBS, ClientKind.JOBS),
              Collections.nCopies(8, ClientKind.SERVICES).stream())
          .toList();

  /** What a client does in a step. */
  public enum Action {
    /** Starts as a new incarnation and beats. */
    START,
    /** Beats again after a hang or during an announced silence, as the same incarnation. */
    RESUME,
    /** Closes its socket, and goes on at another node or over another protocol. */
    MOVE,
    /** Like {@link #MOVE}, but the old connection stays open, as after a change of network. */
    ROAM,
    /** Stops and closes its socket. */
    CRASH,
    /** Stops and leaves its socket open. */
    HANG,
    /** Says goodbye and ends. */
    GOODBYE,
    /** Reports its own failure, or that of its run, and ends. */
    FAILURE,
    /** Announces a silence and disconnects. */
    QUIET,
    /** A job reports the start of a run. */
    RUN,
    /** A job reports that a run has succeeded. */
    JOB,
    /** An operator declares that the client must exist. It has not started. */
    EXPECT,
    /** An operator retires the expected client, which has never started. */
    FORGET,
    /** An operator declares that the id is a group, which needs {@link #GROUP_MIN} members. */
    GROUP;

    boolean isBeating() {
      return this == START || this == RESUME || this == MOVE || this == ROAM;
    }

    boolean isDurable() {
      return !isBeating() && this != CRASH && this != HANG;
    }

    boolean isByOperator() {
      return this == EXPECT || this == FORGET || this == GROUP;
    }

    boolean isLeaving() {
      return this == GOODBYE || this == FORGET;
    }
  }

  /**
   * One step of a story.
   *
   * @param node where a new link tries first
   * @param silenceMillis the announced silence, a job's longest run or its interval plus grace, or
   *     the wait for an expected client; otherwise 0
   * @param lastsMillis from the step's first answer, if it expects one, to the next step
   */
  public record Step(
      Action action,
      Protocol protocol,
      int node,
      long silenceMillis,
      long lastsMillis,
      DeclaredTiming timing) {
    /** A step of a client with the usual timing. */
    public Step(Action action, Protocol protocol, int node, long silenceMillis, long lastsMillis) {
      this(action, protocol, node, silenceMillis, lastsMillis, DeclaredTiming.USUAL);
    }
  }

  /**
   * Returns some clients that beat throughout, and a new random story at each gap. The former are
   * in groups that cannot spare a member. Some of the latter are in groups that come and go. Now
   * and then a fleet starts, of which a third or nearly all die together.
   */
  static List<Story> random(RandomGenerator random, Plan plan) {
    long durationMillis = plan.durationMillis();
    long gapMillis = plan.clients().gapMillis();
    List<Protocol> protocols = plan.clients().protocols();
    List<Story> stories = new ArrayList<>();
    for (int i = 0; i < STEADY_CLIENTS && plan.has(ClientKind.STEADY); i++) {
      Protocol protocol = protocols.get(i % protocols.size());
      Step beat = new Step(Action.START, protocol, random.nextInt(plan.nodes() + 1), 0, 0);
      String id = "steady" + i / GROUP_MIN + "/c" + i;
      stories.add(new Story(id, random.nextLong(INTERVAL_MILLIS), List.of(beat)));
    }
    List<ClientKind> plots = PLOTS.stream().filter(plan::has).toList();
    long stride = Math.max(GROUP_SIZE, durationMillis / gapMillis / GROUPS);
    for (long i = 0; i * gapMillis < durationMillis && !plots.isEmpty(); i++) {
      String group = i % stride < GROUP_SIZE ? "g" + i / stride + "/" : "";
      List<Step> steps = new Author(random, plan).write(plots.get(random.nextInt(plots.size())));
      stories.add(new Story(group + "c" + stories.size(), i * gapMillis, steps));
    }
    for (int i = 0;
        i < VETERANS
            && durationMillis > DeadlineBounds.KNOWN_MILLIS
            && plan.has(ClientKind.SERVICES);
        i++) {
      stories.add(new Story("c" + stories.size(), 0, new Author(random, plan).hangOnceKnown()));
    }
    for (long from = 0;
        from + FLEET_GAP_MILLIS / 3 < durationMillis && plan.has(ClientKind.FLEETS);
        from += FLEET_GAP_MILLIS) {
      addFleet(stories, random, plan, from);
    }
    if (plan.has(ClientKind.GROUPS)) {
      addGroups(stories);
    }
    return stories;
  }

  private static void addGroups(List<Story> stories) {
    Map<String, Long> groups = new LinkedHashMap<>();
    stories.forEach(story -> groups.putIfAbsent(groupOf(story.id), story.startMillis));
    groups.remove("");
    Step declare = new Step(Action.GROUP, Protocol.HTTP, 0, 0, 0);
    groups.forEach((id, atMillis) -> stories.add(new Story(id, atMillis, List.of(declare))));
  }

  private static void addFleet(
      List<Story> stories, RandomGenerator random, Plan plan, long fromMillis) {
    long untilMillis = Math.min(plan.durationMillis(), fromMillis + FLEET_GAP_MILLIS);
    int dying = random.nextBoolean() ? FLEET / 3 : FLEET - 5;
    long beatsMillis = random.nextLong(8_000, 15_000);
    long startMillis = random.nextLong(fromMillis, untilMillis - beatsMillis - 5_000);
    String group = random.nextBoolean() ? "fleet" + fromMillis / FLEET_GAP_MILLIS + "/" : "";
    for (int i = 0; i < FLEET; i++) {
      long lateMillis = random.nextLong(3_000);
      List<Step> steps = new Author(random, plan).serveInFleet(beatsMillis - lateMillis, i < dying);
      stories.add(new Story(group + "c" + stories.size(), startMillis + lateMillis, steps));
    }
  }

  /** Returns the same story with a text after the names of its client and its group. */
  Story withSuffix(String suffix) {
    String grouped = MqttDevices.isDevice(id) ? id : id.replace("/", suffix + "/");
    return new Story(grouped + suffix, startMillis, steps);
  }

  /** Returns whether a client is with the nodes that are cut off in each partition. */
  public static boolean isWithMinority(String id) {
    return Math.floorMod(id.hashCode(), 4) == 0 && !MqttDevices.isDevice(id);
  }

  /** Returns the group of a client, or an empty text. */
  public static String groupOf(String id) {
    return id.substring(0, Math.max(0, id.indexOf('/')));
  }

  /** Draws the steps of one story. */
  private static final class Author {
    private final RandomGenerator random;
    private final Plan plan;
    private final List<Step> steps = new ArrayList<>();
    private Protocol protocol;
    private DeclaredTiming timing = DeclaredTiming.USUAL;

    Author(RandomGenerator random, Plan plan) {
      this.plan = plan;
      this.random = random;
      this.protocol = anyProtocol();
    }

    List<Step> write(ClientKind plot) {
      if (plot == ClientKind.CRASH_LOOPS) {
        crashAgainAndAgain();
        return steps;
      }
      if (plot == ClientKind.EXPECTED && !expect()) {
        return steps;
      }
      if (plot == ClientKind.JOBS || (plot == ClientKind.EXPECTED && random.nextInt(6) == 0)) {
        runAsJob();
        return steps;
      }
      if (random.nextInt(4) == 0) {
        beSlowOrHaveTimeout();
      }
      beat(Action.START);
      Action ending = end();
      while (random.nextInt(3) == 0) {
        Step last = steps.get(steps.size() - 1);
        boolean canResume = ending == Action.QUIET && last.lastsMillis() < last.silenceMillis();
        if (canResume && random.nextBoolean()) {
          beat(Action.RESUME);
        } else {
          protocol = random.nextInt(4) == 0 ? anyProtocol() : protocol;
          beat(Action.START);
        }
        ending = end();
      }
      return steps;
    }

    List<Step> hangOnceKnown() {
      add(Action.START, 0, DeadlineBounds.KNOWN_MILLIS + 2 * INTERVAL_MILLIS);
      add(Action.HANG, 0, 0);
      return steps;
    }

    /** Those who survive leave one by one, when the others' deaths must have been reported. */
    List<Step> serveInFleet(long beatsMillis, boolean dies) {
      add(Action.START, 0, beatsMillis + (dies ? 0 : random.nextLong(10_000, 20_000)));
      add(dies ? random.nextBoolean() ? Action.CRASH : Action.HANG : Action.GOODBYE, 0, 0);
      return steps;
    }

    /** A timeout leaves room for one attempt at a node that does not answer. */
    private void beSlowOrHaveTimeout() {
      boolean hasTimeout = protocol != Protocol.MQTT && random.nextBoolean();
      long intervalMillis = 1_000L * random.nextInt(hasTimeout ? 1 : 2, 6);
      long graceMillis = intervalMillis * 3 / 2 + random.nextLong(2_000, 10_000);
      timing = DeclaredTiming.service(intervalMillis, hasTimeout ? graceMillis : 0);
    }

    /** Restarts after a growing delay, as under Kubernetes or systemd. */
    private void crashAgainAndAgain() {
      long delayMillis = random.nextLong(200, 2_000);
      for (int runs = random.nextInt(4, 12); runs > 0; runs--) {
        add(Action.START, 0, random.nextLong(100, 3_000));
        boolean tells = protocol == Protocol.TCP && random.nextBoolean();
        add(tells ? Action.FAILURE : Action.CRASH, 0, delayMillis);
        delayMillis = delayMillis * 3 / 2;
      }
    }

    /** Declares the client, and returns whether it comes. If not, it may be forgotten. */
    private boolean expect() {
      boolean comes = random.nextInt(3) == 0;
      long waitMillis = comes ? random.nextLong(15_000) : random.nextLong(10_000, 35_000);
      int node = random.nextInt(plan.nodes() + 1);
      steps.add(new Step(Action.EXPECT, Protocol.HTTP, node, WITHIN_MILLIS, waitMillis));
      if (!comes && random.nextBoolean()) {
        steps.add(new Step(Action.FORGET, Protocol.HTTP, random.nextInt(plan.nodes() + 1), 0, 0));
      }
      return comes;
    }

    /** Each run succeeds, fails or hangs. Some are missed, as are all after the last one. */
    private void runAsJob() {
      protocol = Protocol.HTTP;
      int plot = random.nextInt(5);
      timing =
          plot == 0
              ? DeclaredTiming.cronJob(4_000)
              : DeclaredTiming.job(plot == 1 ? DAY_MILLIS : 8_000);
      long silenceMillis = timing.intervalMillis() + timing.graceMillis();
      for (int runs = plot == 0 ? 1 : random.nextInt(1, 6); runs > 0; runs--) {
        long gapMillis = random.nextInt(5) == 0 ? random.nextLong(12_000, 40_000) : 8_000;
        int end = random.nextInt(6);
        if (end == 0) {
          add(Action.RUN, timing.runMillisMax(), gapMillis);
          continue;
        }
        if (random.nextBoolean()) {
          add(Action.RUN, timing.runMillisMax(), random.nextLong(100, 2_000));
        }
        add(end == 1 ? Action.FAILURE : Action.JOB, end == 1 ? 0 : silenceMillis, gapMillis);
      }
    }

    private void beat(Action first) {
      add(first, 0, beatingMillis());
      while (random.nextInt(4) == 0) {
        protocol = random.nextBoolean() ? anyProtocol() : protocol;
        add(random.nextBoolean() ? Action.MOVE : Action.ROAM, 0, beatingMillis());
      }
      for (int pauses = random.nextInt(6) == 0 ? random.nextInt(1, 4) : 0; pauses > 0; pauses--) {
        add(Action.HANG, 0, random.nextLong(1_000, random.nextBoolean() ? 4_000 : 12_000));
        add(Action.RESUME, 0, beatingMillis());
      }
    }

    /** Some clients beat for longer than {@link Checker#BOUND_MILLIS}, so a stale DEAD shows. */
    private long beatingMillis() {
      return random.nextLong(5_000, random.nextInt(5) == 0 ? 35_000 : 10_000);
    }

    private Action end() {
      Action ending =
          switch (random.nextInt(8)) {
            case 0, 1 -> Action.CRASH;
            case 2 -> Action.HANG;
            case 3, 4 -> Action.GOODBYE;
            case 5, 6 -> Action.QUIET;
            default -> protocol == Protocol.TCP ? Action.FAILURE : Action.GOODBYE;
          };
      long silenceMillis = random.nextInt(3) == 0 ? 10_000 : DAY_MILLIS;
      long awayMillis = random.nextLong(2_000, random.nextBoolean() ? 6_000 : 35_000);
      add(ending, ending == Action.QUIET ? silenceMillis : 0, awayMillis);
      return ending;
    }

    private void add(Action action, long silenceMillis, long lastsMillis) {
      int node = random.nextInt(plan.nodes() + 1);
      steps.add(new Step(action, protocol, node, silenceMillis, lastsMillis, timing));
    }

    /** MQTT 3.1.1 cannot declare a timeout. */
    private Protocol anyProtocol() {
      List<Protocol> protocols = plan.clients().protocols();
      Protocol any = protocols.get(random.nextInt(protocols.size()));
      return any == Protocol.MQTT && timing.hasTimeout() ? Protocol.TCP : any;
    }
  }
}
