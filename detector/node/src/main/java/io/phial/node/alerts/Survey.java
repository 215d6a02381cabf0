package io.phial.node.alerts;

import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.Findings;
import io.phial.core.member.Member;
import io.phial.core.member.MemberState;
import io.phial.node.api.ExpectationsAnswer;
import io.phial.node.api.Json;
import io.phial.node.config.Expectation;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.expect.Expectations;
import io.phial.node.gossip.GossipLoop;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.owner.Shards;
import io.phial.node.query.ClusterQueries;
import io.phial.node.query.ExpectationCounts;
import io.phial.node.store.NodeBus;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** Asks all nodes what is wrong now, and answers that question for this node. Thread-safe. */
public final class Survey {
  private static final String OPERATION = "alert-survey";
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final String PAUSED = "this node has paused judging";
  static final String NO_STORE =
      "this node cannot reach the store, so alerts about groups may be missing";
  private static final int PROBLEMS_PER_NODE_MAX = 10;

  // How long each condition must last before it is worth an alert.
  private static final long LOST_MILLIS = 3_000;
  private static final long PROBLEM_MILLIS = 30_000;
  private static final long UNCERTAIN_MILLIS = 60_000;

  /**
   * The question of the evaluating node, which also tells the others that it is at work.
   *
   * @param version of its alerts
   * @param wasPartial whether its last survey was
   */
  record Question(
      String node, long version, boolean wasPartial, Set<String> watched, Set<String> toExplain) {}

  /** The answer of one node, with the version of its alerts and the slots that it has looked at. */
  record Answer(
      String node,
      long version,
      int slots,
      Findings clients,
      List<String> problems,
      List<Condition> machines) {}

  /** The state of the cluster, and the answer of the node with the newest alerts. */
  record Result(AlertTable.Present present, String newestNode, long newestVersion) {}

  /** What this node knows about the machines of Kubernetes. */
  public interface Machines {
    /** Returns the alerts about dark machines. */
    List<Condition> conditions();

    /** Returns whether a client is the agent of a machine that no longer exists. */
    boolean isRemoved(String id);
  }

  private final Vertx vertx;
  private final String selfId;
  private final NodeBus bus;
  private final ClusterQueries queries;
  private final MembershipSource members;
  private final Expectations expectations;
  private final ExpectationCounts counts;
  private final Machines machines;
  private final Duration within;
  private final List<FailureScan> scans;

  /** Creates the survey without answering yet. */
  public Survey(
      Vertx vertx,
      NodeConfig config,
      NodeBus bus,
      Shards shards,
      ClusterQueries queries,
      MembershipSource members,
      Expectations expectations,
      ExpectationCounts counts,
      Machines machines) {
    this.machines = machines;
    this.vertx = vertx;
    this.selfId = config.node().id();
    this.bus = bus;
    this.queries = queries;
    this.members = members;
    this.expectations = expectations;
    this.counts = counts;
    within = config.get(Settings.EXPECT_WITHIN);
    scans =
        shards.all().stream()
            .map(shard -> new FailureScan(shard, shards.all().size(), expectations, within))
            .toList();
  }

  /** Answers other nodes. Call before the store starts. */
  void serve(Consumer<Question> onQuestion, LongSupplier version) {
    bus.serve(
        OPERATION,
        body ->
            decode(body, Question.class)
                .andThen(asked -> Stream.ofNullable(asked.result()).forEach(onQuestion))
                .compose(question -> answer(question, version.getAsLong()))
                .compose(this::encode));
  }

  /** Returns the other nodes that are likely to answer. */
  List<String> peers() {
    return queries.peers();
  }

  /** Asks all nodes. Those that do not answer make the result partial. */
  Future<Result> ask(Question question) {
    List<Future<Answer>> answers = new ArrayList<>();
    answers.add(
        answer(question, question.version).timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    List<String> peers = peers();
    Future<Buffer> body = peers.isEmpty() ? Future.succeededFuture() : encode(question);
    for (String peer : peers) {
      answers.add(
          body.compose(bytes -> bus.request(peer, OPERATION, bytes, TIMEOUT))
              .compose(reply -> decode(reply, Answer.class)));
    }
    return Future.join(answers)
        .transform(done -> counts.get())
        .map(
            groups ->
                sum(
                    answers.stream().map(Future::result).filter(Objects::nonNull).toList(),
                    groups));
  }

  /** Returns whether the death of any client or group would be found now. */
  static boolean canJudge(AlertTable.Present present) {
    return !present.isPartial()
        && present.conditions().stream()
            .noneMatch(one -> Set.of(PAUSED, NO_STORE).contains(one.reason()));
  }

  private Future<Answer> answer(Question question, long version) {
    var parts =
        scans.stream().map(scan -> scan.find(question.watched, question.toExplain)).toList();
    return Future.all(parts)
        .compose(done -> queries.nodes())
        .map(
            nodes -> {
              List<String> problems = new ArrayList<>();
              if (members.all().impaired()) {
                problems.add(PAUSED);
              }
              if (!nodes.usable()) {
                problems.add(NO_STORE);
              }
              nodes.problems().stream().limit(PROBLEMS_PER_NODE_MAX).forEach(problems::add);
              int slots =
                  parts.stream()
                      .mapToInt(part -> part.result().slots())
                      .reduce(Shards::steadySlots)
                      .orElse(0);
              var found = parts.stream().map(part -> part.result().findings()).toList();
              return new Answer(
                  selfId, version, slots, Findings.sum(found), problems, machines.conditions());
            });
  }

  private Result sum(List<Answer> answers, ExpectationsAnswer groups) {
    List<Condition> conditions = new ArrayList<>();
    List<String> silent = new ArrayList<>(peers());
    answers.forEach(answer -> silent.remove(answer.node));
    if (!silent.isEmpty()) {
      String reason =
          "cannot ask these live nodes for their failures through the store, so alerts about groups may be missing: "
              + String.join(", ", silent);
      conditions.add(
          new Condition("problem:" + selfId, Kind.PHIAL, selfId, 0, reason, UNCERTAIN_MILLIS));
    }
    for (ExpectationsAnswer.Row row : groups.expectations()) {
      // A live node that does not answer still has its members.
      if (row.min() > 0 && !row.met() && silent.isEmpty()) {
        var group = new Expectation(row.id(), row.min());
        // Members that are still starting get as long as an expected client.
        long startMillis = counts.wasMet(group) ? 0 : within.toMillis();
        conditions.add(
            new Condition(
                "group:" + row.id(),
                Kind.GROUP,
                group.scope(),
                (int) (row.min() - row.live()),
                "is below its minimum: " + row.live() + " of " + row.min() + " members are live",
                Math.max(startMillis, groups.partial() ? UNCERTAIN_MILLIS : LOST_MILLIS)));
      }
    }
    for (Answer answer : answers) {
      conditions.addAll(answer.machines);
      for (String problem : answer.problems) {
        // Its numbers, and the cause after a colon, may change while a problem lasts.
        String stem = problem.replaceFirst(": .*", "").replaceAll("\\b\\d+\\b", "");
        // A store that is cut off soon continues without the others. That is still the same
        // problem.
        String suffix = problem.equals(NO_STORE) ? "" : ":" + Integer.toHexString(stem.hashCode());
        String key = "problem:" + answer.node + suffix;
        conditions.add(new Condition(key, Kind.PHIAL, answer.node, 0, problem, PROBLEM_MILLIS));
      }
    }
    GossipLoop.Snapshot gossip = members.all();
    for (Member member : gossip.members()) {
      MemberState state = member.state();
      if (state == MemberState.DEAD || state == MemberState.UNREACHABLE) {
        String reason = "this node is " + state + ": " + member.reason();
        long patienceMillis = state == MemberState.DEAD ? LOST_MILLIS : PROBLEM_MILLIS;
        conditions.add(Condition.lostNode(member.node().id(), reason, patienceMillis));
      }
    }
    boolean isPartial = queries.isPartial(answers, Answer::slots) || groups.partial();
    var present =
        new AlertTable.Present(
            Findings.sum(answers.stream().map(Answer::clients).toList()),
            conditions,
            gossip.ids(MemberState.ALIVE, MemberState.LEFT),
            id -> expectations.hasMinimum(id) || machines.isRemoved(id),
            isPartial);
    return answers.stream()
        .max(Comparator.comparingLong(Answer::version))
        .map(newest -> new Result(present, newest.node, newest.version))
        .orElse(new Result(present, selfId, 0));
  }

  // During a mass death, these messages are too large for an event loop.
  private <T> Future<T> decode(Buffer json, Class<T> type) {
    return vertx.executeBlocking(() -> Json.decode(json.getBytes(), type), false);
  }

  private Future<Buffer> encode(Object value) {
    return vertx.executeBlocking(() -> Buffer.buffer(Json.encode(value)), false);
  }
}
