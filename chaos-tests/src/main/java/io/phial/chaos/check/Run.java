package io.phial.chaos.check;

import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Plays the stories and the faults of one seed on a backend whose cluster is ready. */
public final class Run {
  /** Time for the last statement, the silence that it announces, and most of the bound. */
  private static final long SETTLE_MILLIS = 30_000;

  private static final long COUNT_MILLIS = 250;

  /**
   * What to play.
   *
   * @param durationMillis after this time, no fault and no step of a story begins
   * @param gapMillis between the starts of two stories
   * @param round of a soak, from 1; 0 for a run on new nodes
   */
  public record Plan(
      long seed,
      long durationMillis,
      long gapMillis,
      Set<NodeFault.Kind> faults,
      Set<BrokerFault> brokerFaults,
      int round) {
    /** Creates a plan for new nodes. */
    public Plan(
        long seed,
        long durationMillis,
        long gapMillis,
        Set<NodeFault.Kind> faults,
        Set<BrokerFault> brokerFaults) {
      this(seed, durationMillis, gapMillis, faults, brokerFaults, 0);
    }

    /** Creates a plan in which anything may happen to the broker. */
    public Plan(long seed, long durationMillis, long gapMillis, Set<NodeFault.Kind> faults) {
      this(seed, durationMillis, gapMillis, faults, EnumSet.allOf(BrokerFault.class));
    }

    /** Returns the same plan for another seed. */
    public Plan withSeed(long other) {
      return new Plan(other, durationMillis, gapMillis, faults, brokerFaults, round);
    }

    /**
     * Returns what the names of this round end in. A table that never forgets a name then grows.
     */
    public String suffix() {
      return round == 0 ? "" : "r" + round;
    }

    /**
     * A round of a soak has one fault. It never restarts the first node, which would hide a leak.
     */
    private List<NodeFault> nodeFaults(RandomGenerator random) {
      List<NodeFault> all = NodeFault.random(random, faults, durationMillis);
      return round == 0
          ? all
          : all.stream()
              .filter(fault -> !fault.kind().isRestart() || !fault.hits(0))
              .limit(1)
              .map(fault -> fault.after(durationMillis / 3))
              .toList();
    }
  }

  private final Plan plan;
  private final Backend backend;
  private final History history;
  private final Runnable onOver;

  /**
   * Creates a run without starting it.
   *
   * @param onOver runs when it is time for the snapshots; the living clients go on beating
   */
  public Run(Plan plan, Backend backend, History history, Runnable onOver) {
    this.plan = plan;
    this.backend = backend;
    this.history = history;
    this.onOver = onOver;
  }

  /** Starts the run. Call it on the backend's thread, at time 0. */
  public void start() {
    SplittableRandom random = new SplittableRandom(plan.seed());
    long endMillis = plan.durationMillis();
    injectNext(plan.nodeFaults(random.split()).iterator());
    for (Story story : Story.random(random.split(), endMillis, plan.gapMillis())) {
      Player player =
          new Player(story.withSuffix(plan.suffix()), endMillis, backend, history, random.split());
      backend.later(story.startMillis(), player::nextStep);
    }
    backend.broker().ifPresent(broker -> Devices.play(plan, backend, broker, history, random));
    backend.api().ifPresent(api -> Operator.play(plan, backend, api, history, random.split()));
    count(0);
  }

  private void count(int node) {
    if (history.overMillis() == 0) {
      backend.count(node);
      backend.later(COUNT_MILLIS, () -> count((node + 1) % Backend.SPARE));
    }
  }

  private void end() {
    long waitMillis = Devices.settledMillis(history) - backend.nowMillis();
    if (waitMillis > 0) {
      backend.later(waitMillis, this::end);
      return;
    }
    history.over(backend.nowMillis());
    onOver.run();
  }

  private void injectNext(Iterator<NodeFault> faults) {
    long leftMillis = Math.max(0, plan.durationMillis() - backend.nowMillis());
    NodeFault fault = faults.hasNext() && history.isClusterWhole() ? faults.next() : null;
    if (fault == null || fault.calmMillis() >= leftMillis) {
      backend.later(leftMillis + SETTLE_MILLIS, this::end);
      return;
    }
    if (fault.kind() == NodeFault.Kind.OLD_DISK) {
      backend.copyDisk(fault.node());
    }
    backend.later(
        fault.calmMillis(),
        () -> {
          long beginMillis = backend.nowMillis();
          backend.inject(
              fault,
              () -> {
                history.add(new History.Outage(fault, beginMillis, backend.nowMillis()));
                injectNext(faults);
              });
        });
  }
}
