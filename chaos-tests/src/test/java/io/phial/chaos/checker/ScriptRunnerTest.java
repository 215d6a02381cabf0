package io.phial.chaos.checker;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.checker.ClientLink.Outcome;
import io.phial.chaos.checker.History.Act;
import io.phial.chaos.checker.History.Extent;
import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.NodeFault.Kind;
import io.phial.chaos.checker.Story.Action;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Plays runs in virtual time, against nodes that only acknowledge. */
class ScriptRunnerTest {
  @Test
  void shouldPlayEveryActionProtocolAndFault() {
    History history = play(1, node -> true);
    assertThat(acts(history)).extracting(Act::action).contains(Action.values());
    assertThat(acts(history)).extracting(act -> act.step().protocol()).contains(Protocol.values());
    assertThat(history.outages(0, Long.MAX_VALUE))
        .extracting(outage -> outage.fault().kind())
        .contains(NodeFault.Kind.values());
  }

  @Test
  void shouldPlayTheSameForTheSameSeed() {
    assertThat(acts(play(1, node -> true)))
        .isEqualTo(acts(play(1, node -> true)))
        .isNotEqualTo(acts(play(2, node -> true)));
  }

  @Test
  void shouldFindTheOnlyNodeThatAnswers() {
    assertThat(acts(play(1, node -> node == 2, Set.of())))
        .filteredOn(act -> act.action().isBeating() || act.action().isDurable())
        .allMatch(Act::isAcknowledged);
  }

  @Test
  void shouldLetNoMessageCrossAPartition() {
    History history = play(1, node -> true);
    Outage partition =
        history.outages(0, Long.MAX_VALUE).stream()
            .filter(outage -> outage.fault().kind() == NodeFault.Kind.PARTITION)
            .findFirst()
            .orElseThrow();
    for (String id : history.ids()) {
      assertThat(history.acts(id))
          .filteredOn(act -> act.action().isBeating() && act.isAcknowledged())
          .filteredOn(act -> act.step().protocol() != Protocol.UDP)
          .filteredOn(act -> act.beginMillis() > partition.beginMillis())
          .filteredOn(act -> act.endMillis() < partition.healedMillis())
          .allMatch(act -> (act.node() == partition.fault().node()) == Story.isWithMinority(id));
    }
  }

  @Test
  void shouldRepeatAnUnansweredDurableReportForTenSeconds() {
    assertThat(acts(play(1, node -> false)))
        .filteredOn(act -> act.action() == Action.JOB)
        .isNotEmpty()
        .allSatisfy(act -> {
          assertThat(act.outcome()).isEqualTo(Outcome.UNANSWERED);
          assertThat(act.endMillis() - act.beginMillis()).isBetween(10_000L, 12_000L);
        });
  }

  @Test
  void shouldKeepANodeDownUntilTheLastFaultEnds() {
    assertThat(steps(fault(Kind.KILL, 0, 10, 20), fault(Kind.KILL_ALL, 0, 15, 5)))
        .containsExactly(
            "10 kill n1", "15 kill n2", "15 kill n3", "20 start n2", "20 start n3", "30 start n1");
    assertThat(steps(fault(Kind.STOP, 0, 10, 5), fault(Kind.KILL, 0, 11, 1)))
        .containsExactly("10 stop n1", "11 kill n1", "16 start n1");
  }

  @Test
  void shouldEndAFreezeWithItsProcess() {
    assertThat(
            steps(
                fault(Kind.FREEZE, 0, 10, 10),
                fault(Kind.KILL, 0, 12, 2),
                fault(Kind.FREEZE, 0, 15, 10)))
        .containsExactly("10 freeze n1", "12 kill n1", "14 start n1", "15 freeze n1", "25 thaw n1");
  }

  @Test
  void shouldLoseADiskOnlyWhileTheClusterIsWhole() {
    assertThat(steps(fault(Kind.EMPTY_DISK, 0, 10, 5), fault(Kind.EMPTY_DISK, 1, 16, 5)))
        .containsSubsequence("10 replace disk n1", "15 start n1", "17 replace disk n2");
  }

  @Test
  void shouldFreezeANodeOnlyOnceItRuns() {
    assertThat(steps(fault(Kind.KILL, 0, 10, 5), fault(Kind.FREEZE, 0, 12, 5)))
        .containsExactly("10 kill n1", "15 start n1", "15 freeze n1", "20 thaw n1");
  }

  @Test
  void shouldLetTheFaultsOfABurstRecoverTogether() {
    assertThat(
            outages(
                fault(Kind.KILL, 0, 10, 5),
                fault(Kind.FREEZE, 1, 16, 4),
                fault(Kind.KILL, 0, 40, 5)))
        .extracting(Outage::endMillis)
        .containsExactly(22_000L, 22_000L, 47_000L);
  }

  @Test
  void shouldTellHowMuchOfTheClusterABurstHasHit() {
    NodeFault kill = fault(Kind.KILL, 0, 10, 5);
    assertThat(outages(kill, fault(Kind.CLOCK, 1, 11, 9)).get(0).extent()).isEqualTo(Extent.SINGLE);
    assertThat(outages(kill, fault(Kind.PARTITION, 1, 11, 9)).get(0).extent())
        .isEqualTo(Extent.SEVERAL);
    assertThat(outages(kill, fault(Kind.PARTITION, 0, 11, 9)).get(0).extent())
        .isEqualTo(Extent.COLD_START);
  }

  @Test
  void shouldLetEachSeedPickItsOwnMix() {
    List<Plan> plans = LongStream.range(1, 200).mapToObj(seed -> Plan.swarm(seed, 90_000)).toList();
    assertThat(plans).extracting(Plan::nodes).containsOnly(1, 2, 3, 5);
    for (Kind kind : Kind.values()) {
      assertThat(plans)
          .extracting(it -> it.faults().ofNodes().contains(kind))
          .contains(true, false);
    }
    for (ClientKind kind : ClientKind.values()) {
      assertThat(plans).extracting(it -> it.has(kind)).contains(true, false);
    }
  }

  @Test
  void shouldShrinkToThePartsThatAFindingNeeds() {
    var mix = new Plan.Faults(EnumSet.allOf(Kind.class), Set.of(BrokerFault.BROKER_AWAY), 4);
    Script script = Script.of(new Plan(1, 300_000, 3, mix, Plan.Clients.all(1_000)));
    List<String> needed = List.of("f2", "f5", "b1", "steady1/c3", "ops/j7");
    var finding = new Result.Finding(Result.Rule.ACCURACY, "steady1/c3", "");
    var another = new Result.Finding(Result.Rule.ACCURACY, "steady0/c0", "");
    Script small =
        Shrinker.shrink(
            script, finding, it -> List.of(it.names().containsAll(needed) ? finding : another));
    assertThat(small.names()).isEqualTo(needed);
  }

  private static NodeFault fault(Kind kind, int node, int at, int lasts) {
    return new NodeFault(kind, node, node, at * 1_000L, lasts * 1_000L);
  }

  private static List<String> steps(NodeFault... faults) {
    return inject(new History(false), faults).steps;
  }

  private static List<Outage> outages(NodeFault... faults) {
    History history = new History(false);
    inject(history, faults);
    return history.outages(0, Long.MAX_VALUE);
  }

  private static Puppet inject(History history, NodeFault... faults) {
    Puppet backend = new Puppet(node -> true);
    var mix = new Plan.Faults(Set.of(), Set.of(), Plan.OVERLAP_MAX);
    new Nemesis(
            new Plan(1, 100_000, 3, mix, Plan.Clients.all(1_000)),
            List.of(faults),
            backend,
            history,
            () -> {})
        .start();
    backend.runAll();
    return backend;
  }

  private static List<Act> acts(History history) {
    return history.ids().stream().flatMap(id -> history.acts(id).stream()).toList();
  }

  private static History play(long seed, IntPredicate answers) {
    return play(seed, answers, EnumSet.allOf(NodeFault.Kind.class));
  }

  private static History play(long seed, IntPredicate answers, Set<NodeFault.Kind> faults) {
    History history = new History(false);
    Puppet backend = new Puppet(answers);
    var mix = new Plan.Faults(faults, EnumSet.allOf(BrokerFault.class), 1);
    Plan plan = new Plan(seed, 900_000, 3, mix, Plan.Clients.all(3_000));
    new ScriptRunner(Script.of(plan), backend, history, backend.tasks::clear).start();
    backend.runAll();
    return history;
  }

  private static final class Puppet implements Backend, Backend.Broker, FaultInjector {
    final List<String> steps = new ArrayList<>();
    final TreeMap<Long, Queue<Runnable>> tasks = new TreeMap<>();
    private final IntPredicate answers;
    private Set<Integer> cutOffNodes = Set.of();
    private long nowMillis;

    Puppet(IntPredicate answers) {
      this.answers = answers;
    }

    void runAll() {
      while (!tasks.isEmpty()) {
        Map.Entry<Long, Queue<Runnable>> first = tasks.firstEntry();
        nowMillis = first.getKey();
        Runnable task = first.getValue().remove();
        if (first.getValue().isEmpty()) {
          tasks.remove(nowMillis);
        }
        task.run();
      }
    }

    @Override
    public long nowMillis() {
      return nowMillis;
    }

    @Override
    public void later(long millis, Runnable task) {
      tasks.computeIfAbsent(nowMillis + millis, at -> new ArrayDeque<>()).add(task);
    }

    @Override
    public ClientLink link(Protocol protocol, ClientLink.Sender sender, IntConsumer onSentAway) {
      return new ClientLink() {
        @Override
        public void send(int node, Message message, Consumer<Outcome> onOutcome) {
          if (answers.test(node)) {
            later(1, () -> onOutcome.accept(Outcome.ACKNOWLEDGED));
          }
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public Optional<Broker> broker() {
      return Optional.of(this);
    }

    @Override
    public void kill() {}

    @Override
    public void kill(int node) {
      note("kill", node);
    }

    @Override
    public void start() {}

    @Override
    public void start(int node) {
      note("start", node);
    }

    @Override
    public Set<Integer> cutOffNodes() {
      return cutOffNodes;
    }

    @Override
    public Optional<OperatorApi> api() {
      return Optional.empty();
    }

    @Override
    public void copyDisk(int node) {}

    @Override
    public void count(int node) {}

    @Override
    public int nodes() {
      return 3;
    }

    @Override
    public FaultInjector injector() {
      return this;
    }

    @Override
    public void log(Object line) {}

    @Override
    public void stop(int node, Runnable onEnded) {
      note("stop", node);
      later(2_000, onEnded);
    }

    @Override
    public void setFrozen(int node, boolean isFrozen) {
      note(isFrozen ? "freeze" : "thaw", node);
    }

    @Override
    public void setDiskFull(int node, boolean isFull) {}

    @Override
    public void replaceDisk(int node, boolean withCopy) {
      note("replace disk", node);
    }

    @Override
    public void setClock(int node, long aheadMillis) {}

    @Override
    public Runnable disturbNetwork(NodeFault fault) {
      cutOffNodes = fault.kind() == Kind.PARTITION ? Set.of(fault.node()) : Set.of();
      return () -> cutOffNodes = Set.of();
    }

    @Override
    public void askIfWhole(Consumer<Boolean> onAnswer) {
      later(1_600, () -> onAnswer.accept(true));
    }

    private void note(String step, int node) {
      steps.add(nowMillis / 1_000 + " " + step + " " + Backend.name(node));
    }
  }
}
