package io.phial.chaos.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.check.History.Act;
import io.phial.chaos.check.History.Outage;
import io.phial.chaos.check.Link.Outcome;
import io.phial.chaos.check.Story.Action;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

/** Plays runs in virtual time, against nodes that only acknowledge. */
class RunTest {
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
        .filteredOn(act -> act.action().isBeating() || act.action().isStatement())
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
          .filteredOn(act -> act.endMillis() < partition.endMillis())
          .allMatch(act -> (act.node() == partition.fault().node()) == Story.isWithMinority(id));
    }
  }

  @Test
  void shouldRepeatAnUnansweredStatementForTenSeconds() {
    assertThat(acts(play(1, node -> false)))
        .filteredOn(act -> act.action() == Action.JOB)
        .isNotEmpty()
        .allSatisfy(
            act -> {
              assertThat(act.outcome()).isEqualTo(Outcome.UNANSWERED);
              assertThat(act.endMillis() - act.beginMillis()).isBetween(10_000L, 12_000L);
            });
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
    Run.Plan plan = new Run.Plan(seed, 600_000, 2_000, faults);
    new Run(plan, backend, history, backend.tasks::clear).start();
    backend.runAll();
    return history;
  }

  private static final class Puppet implements Backend, Backend.Broker {
    final TreeMap<Long, Queue<Runnable>> tasks = new TreeMap<>();
    private final IntPredicate answers;
    private OptionalInt cutOffNode = OptionalInt.empty();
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
    public Link link(Protocol protocol, Link.Sender sender, IntConsumer onSentAway) {
      return new Link() {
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
    public void start() {}

    @Override
    public OptionalInt cutOffNode() {
      return cutOffNode;
    }

    @Override
    public Optional<Api> api() {
      return Optional.empty();
    }

    @Override
    public void copyDisk(int node) {}

    @Override
    public void count(int node) {}

    @Override
    public void inject(NodeFault fault, Runnable onRecovered) {
      if (fault.kind() == NodeFault.Kind.PARTITION) {
        cutOffNode = OptionalInt.of(fault.node());
      }
      later(fault.lastsMillis(), () -> cutOffNode = OptionalInt.empty());
      later(fault.lastsMillis(), onRecovered);
    }
  }
}
