package io.phial.chaos.check;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/** What one client is going to do. It stays in the state of its last step. */
public record Story(String id, long startMillis, List<Step> steps) {
  /** The interval of all clients but jobs. */
  public static final long INTERVAL_MILLIS = 1_000;

  /** How long the nodes wait for an expected client. */
  public static final long WITHIN_MILLIS = 3_000;

  /** How many live members each expected group needs. */
  public static final int GROUP_MIN = 2;

  /** A silence that outlasts the run. */
  private static final long DAY_MILLIS = 86_400_000;

  private static final int STEADY_CLIENTS = 20;
  private static final int GROUPS = 20;
  private static final int GROUP_SIZE = 4;
  private static final List<Protocol> PROTOCOLS =
      List.copyOf(EnumSet.complementOf(EnumSet.of(Protocol.BROKER)));

  /** What a client does in a step. */
  public enum Action {
    /** Starts as a new incarnation and beats. */
    START,
    /** Beats again during an announced silence, as the same incarnation. */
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
    /** Reports its own failure and ends. */
    FAILURE,
    /** Announces a silence and disconnects. */
    QUIET,
    /** Starts as a job, sends one beat and ends. */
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

    boolean isStatement() {
      return !isBeating() && this != CRASH && this != HANG;
    }

    boolean isLeaving() {
      return this == GOODBYE || this == FORGET;
    }
  }

  /**
   * One step of a story.
   *
   * @param node where a new link tries first
   * @param silenceMillis the announced silence, a job's interval plus grace, or the wait for an
   *     expected client; otherwise 0
   * @param lastsMillis from the step's first answer, if it expects one, to the next step
   */
  public record Step(
      Action action, Protocol protocol, int node, long silenceMillis, long lastsMillis) {}

  /**
   * Returns some clients that beat throughout, and a new random story at each gap. The former are
   * in groups that cannot spare a member. Some of the latter are in groups that come and go.
   */
  public static List<Story> random(RandomGenerator random, long durationMillis, long gapMillis) {
    List<Story> stories = new ArrayList<>();
    for (int i = 0; i < STEADY_CLIENTS; i++) {
      Protocol protocol = PROTOCOLS.get(i % PROTOCOLS.size());
      Step beat = new Step(Action.START, protocol, random.nextInt(Backend.NODES), 0, 0);
      String id = "steady" + i / GROUP_MIN + "/c" + i;
      stories.add(new Story(id, random.nextLong(INTERVAL_MILLIS), List.of(beat)));
    }
    long stride = Math.max(GROUP_SIZE, durationMillis / gapMillis / GROUPS);
    for (long i = 0; i * gapMillis < durationMillis; i++) {
      String group = i % stride < GROUP_SIZE ? "g" + i / stride + "/" : "";
      stories.add(
          new Story(group + "c" + stories.size(), i * gapMillis, new Author(random).write()));
    }
    Map<String, Long> groups = new LinkedHashMap<>();
    stories.forEach(story -> groups.putIfAbsent(groupOf(story.id), story.startMillis));
    groups.remove("");
    Step declare = new Step(Action.GROUP, Protocol.HTTP, 0, 0, 0);
    groups.forEach((id, atMillis) -> stories.add(new Story(id, atMillis, List.of(declare))));
    return stories;
  }

  /** Returns the group of a client, or an empty text. */
  public static String groupOf(String id) {
    return id.substring(0, Math.max(0, id.indexOf('/')));
  }

  /** Draws the steps of one story. */
  private static final class Author {
    private final RandomGenerator random;
    private final List<Step> steps = new ArrayList<>();
    private Protocol protocol;

    Author(RandomGenerator random) {
      this.random = random;
      this.protocol = anyProtocol();
    }

    List<Step> write() {
      int plot = random.nextInt(12);
      if (plot == 0) {
        crashAgainAndAgain();
        return steps;
      }
      if (plot == 1 && !expect()) {
        return steps;
      }
      // A job needs MQTT 5, and the clients speak 3.1.1.
      if (protocol != Protocol.MQTT && random.nextInt(6) == 0) {
        runAsJob();
        return steps;
      }
      beat(Action.START);
      Action ending = end();
      while (random.nextInt(3) == 0) {
        // A client that is overdue and then goes on would teach phi to wait longer for all others.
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
      int node = random.nextInt(Backend.NODES);
      steps.add(new Step(Action.EXPECT, Protocol.HTTP, node, WITHIN_MILLIS, waitMillis));
      if (!comes && random.nextBoolean()) {
        steps.add(new Step(Action.FORGET, Protocol.HTTP, random.nextInt(Backend.NODES), 0, 0));
      }
      return comes;
    }

    private void runAsJob() {
      if (random.nextInt(3) == 0) {
        add(Action.JOB, DAY_MILLIS, 0);
        return;
      }
      for (int runs = random.nextInt(1, 5); runs > 0; runs--) {
        boolean isLate = random.nextInt(5) == 0;
        add(Action.JOB, 12_000, isLate ? random.nextLong(12_000, 40_000) : 8_000);
      }
    }

    private void beat(Action first) {
      add(first, 0, beatingMillis());
      while (random.nextInt(4) == 0) {
        protocol = random.nextBoolean() ? anyProtocol() : protocol;
        add(random.nextBoolean() ? Action.MOVE : Action.ROAM, 0, beatingMillis());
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
      int node = random.nextInt(Backend.NODES);
      steps.add(new Step(action, protocol, node, silenceMillis, lastsMillis));
    }

    private Protocol anyProtocol() {
      return PROTOCOLS.get(random.nextInt(PROTOCOLS.size()));
    }
  }
}
