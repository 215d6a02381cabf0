package io.phial.node.alert;

import io.phial.core.alert.AlertTable;
import io.phial.core.alert.AlertTable.Condition;
import io.phial.core.alert.FailureScan;
import io.phial.core.alert.HealthSurvey;
import io.phial.core.alert.HealthSurvey.Answer;
import io.phial.core.alert.HealthSurvey.Coverage;
import io.phial.core.alert.HealthSurvey.MachineWatch;
import io.phial.core.alert.HealthSurvey.Question;
import io.phial.core.alert.NodeProblem;
import io.phial.core.alert.ScanResult;
import io.phial.membership.net.GossipLoop;
import io.phial.node.admin.CertificateExpiries;
import io.phial.node.admin.Expectations;
import io.phial.node.api.ExpectationsResponse;
import io.phial.node.api.Json;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.AuthSettings;
import io.phial.node.config.ControllerStatus;
import io.phial.node.config.Expectation;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.phial.node.query.ClusterQueries;
import io.phial.node.query.ExpectationCounts;
import io.phial.node.replication.QuorumMembers;
import io.phial.node.replication.ReplicatedStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Collects the health survey from all nodes, and supplies this node's part. Thread-safe. */
public final class HealthSurveyCollector {
  private static final String OPERATION = "alert-survey";
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final int PROBLEMS_PER_CAUSE_MAX = 3;

  /** What a shard finds, and how many slots of its node that covers. */
  private record Part(ScanResult findings, int slots) {}

  /** What this node knows about the machines of Kubernetes. */
  public interface Machines {
    /** Returns the alerts about dark machines. */
    List<Condition> conditions();

    /** Returns whether a client is the agent of a machine that no longer exists. */
    boolean isRemoved(String id);
  }

  private final Vertx vertx;
  private final String selfId;
  private final String host;
  private final NodeBus bus;
  private final ClusterQueries queries;
  private final MembershipSource members;
  private final Expectations expectations;
  private final ExpectationCounts counts;
  private final CertificateExpiries certificates;
  private final Machines machines;
  private final MachineWatch machineWatch;
  private final Shards shards;
  private final ReplicatedStore replicatedStore;
  private final Supplier<List<NodeProblem>> problems;
  private final Supplier<List<String>> receivers;
  private final NodeProblem.Ages ages = new NodeProblem.Ages();

  /** Creates the collector without answering yet. */
  public HealthSurveyCollector(
      Vertx vertx,
      NodeConfig config,
      NodeBus bus,
      Shards shards,
      ClusterQueries queries,
      MembershipSource members,
      Expectations expectations,
      ExpectationCounts counts,
      CertificateExpiries certificates,
      Machines machines,
      ReplicatedStore replicatedStore,
      Supplier<List<NodeProblem>> problems,
      Supplier<List<String>> receivers) {
    this.certificates = certificates;
    this.machines = machines;
    this.machineWatch = machineWatch(config.auth());
    this.replicatedStore = replicatedStore;
    this.vertx = vertx;
    this.selfId = config.node().id();
    this.host = config.get(Settings.NODE_MACHINE);
    this.bus = bus;
    this.queries = queries;
    this.members = members;
    this.expectations = expectations;
    this.counts = counts;
    this.shards = shards;
    this.problems = problems;
    this.receivers = receivers;
  }

  private static MachineWatch machineWatch(AuthSettings auth) {
    if (!auth.machineAccount().isEmpty()) {
      return MachineWatch.AGENTS;
    }
    return auth.controllerAccount().isEmpty() ? MachineWatch.NONE : MachineWatch.CONTROLLER;
  }

  /** Answers other nodes. Call before the view store starts. */
  void serve(Consumer<Question> onQuestion) {
    bus.serve(
        OPERATION,
        body ->
            decode(body, Question.class)
                .andThen(asked -> Stream.ofNullable(asked.result()).forEach(onQuestion))
                .compose(this::answer)
                .compose(this::encode));
  }

  /** Returns the other nodes that are likely to answer. */
  List<String> peers() {
    return queries.peers();
  }

  /** Returns whether this node has blind time to report. */
  boolean isBlind() {
    return !shards.blindness().isEmpty();
  }

  /** Asks all nodes. Those that do not answer make the result partial. */
  Future<HealthSurvey> ask(Question question) {
    List<Future<Answer>> answers = new ArrayList<>();
    answers.add(answer(question).timeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    List<String> peers = peers();
    Future<Buffer> body = peers.isEmpty() ? Future.succeededFuture() : encode(question);
    for (String peer : peers) {
      answers.add(
          body.compose(bytes -> bus.request(peer, OPERATION, bytes, TIMEOUT))
              .compose(reply -> decode(reply, Answer.class)));
    }
    return Future.join(answers)
        .transform(done -> counts.ofGroups())
        .map(groups ->
            sum(answers.stream().map(Future::result).filter(Objects::nonNull).toList(), groups));
  }

  private Future<Answer> answer(Question question) {
    List<Future<Part>> parts =
        shards.all().stream()
            .map(shard -> shard.ask((own, now) -> find(own, question.interest(), now)))
            .toList();
    return Future.all(parts)
        .compose(done -> queries.nodes())
        .map(nodes ->
            new Answer(
                selfId,
                parts.stream()
                    .mapToInt(part -> part.result().slots())
                    .reduce(Shards::steadySlots)
                    .orElse(0),
                System.currentTimeMillis(),
                ScanResult.sum(parts.stream().map(part -> part.result().findings()).toList()),
                ownProblems(nodes.usable()),
                Stream.concat(
                        machines.conditions().stream(),
                        question.node().equals(selfId)
                            ? certificates.conditions().stream()
                            : Stream.empty())
                    .toList(),
                receivers.get(),
                host));
  }

  private static Part find(ShardLoop shard, AlertTable.ScanRequest interest, long nowNanos) {
    FailureScan scan = shard.failures();
    boolean wasScanning = scan.isScanning();
    ScanResult findings = scan.find(interest, nowNanos);
    if (!wasScanning) {
      scanLater(shard);
    }
    return new Part(findings, scan.hasScanned() ? shard.owner().loadedSlots() : 0);
  }

  private static void scanLater(ShardLoop shard) {
    if (shard.failures().isScanning()) {
      shard.later(
          1,
          (own, now) -> {
            own.failures().scanMore(now);
            scanLater(own);
          });
    }
  }

  private List<NodeProblem> ownProblems(boolean hasStore) {
    List<NodeProblem> own = new ArrayList<>();
    if (!hasStore) {
      own.add(
          new NodeProblem(
              NodeProblem.Cause.STORE_AWAY,
              "this node cannot reach the store, so alerts about groups may be missing"));
    }
    for (NodeProblem problem : problems.get()) {
      if (own.stream().filter(one -> one.cause() == problem.cause()).count()
          < PROBLEMS_PER_CAUSE_MAX) {
        own.add(problem);
      }
    }
    return ages.of(own, System.nanoTime());
  }

  /** Notes when problems begin, since a calm cluster is asked rarely. Call once a second. */
  void onSecond() {
    queries.nodes().onSuccess(nodes -> ownProblems(nodes.usable()));
  }

  private HealthSurvey sum(List<Answer> answers, ExpectationsResponse counted) {
    List<String> silent = new ArrayList<>(peers());
    answers.forEach(answer -> silent.remove(answer.node()));
    List<HealthSurvey.Group> groups = new ArrayList<>();
    for (ExpectationsResponse.ExpectationJson row : counted.expectations()) {
      var group = new Expectation(row.id(), row.min());
      if (group.isGroup()) {
        groups.add(
            new HealthSurvey.Group(
                row.id(),
                group.scope(),
                row.min(),
                row.live(),
                counts.wasMet(group),
                counted.partial(),
                managed(expectations.groups().get(row.id()))));
      }
    }
    GossipLoop.Snapshot gossip = members.all();
    QuorumMembers quorum = replicatedStore.nodes();
    boolean isPartial = queries.isPartial(answers, Answer::slots) || counted.partial();
    Coverage seen = isPartial ? Coverage.PARTIAL : Coverage.WHOLE;
    return new HealthSurvey(
        selfId,
        answers,
        silent,
        groups,
        // Gossip lists such a node as DEAD for a day, but nobody waits for it.
        gossip.members().stream()
            .filter(it -> quorum.whoDeclaredGone(it.node().id()) == null)
            .toList(),
        quorum.ids(),
        replicatedStore.uncopiedNodes(),
        expectations.expectedGroups(),
        machines::isRemoved,
        gossip.majority() && !expectations.mayBeOutdated() ? seen : Coverage.MINORITY,
        machineWatch);
  }

  private static HealthSurvey.@Nullable Managed managed(@Nullable Expectation group) {
    ControllerStatus own = group == null ? null : group.management();
    return own == null
        ? null
        : new HealthSurvey.Managed(
            own.controller(),
            own.fault(),
            own.failing(),
            own.isCritical(),
            own.machine(),
            own.live() < 0 ? own.ready() : -1,
            List.of(own.unready().split(",", -1)),
            own.replaceWithin().toMillis());
  }

  // During a mass failure, these messages are too large for an event loop.
  private <T> Future<T> decode(Buffer json, Class<T> type) {
    return vertx.executeBlocking(() -> Json.decode(json.getBytes(), type), false);
  }

  private Future<Buffer> encode(Object value) {
    return vertx.executeBlocking(() -> Buffer.buffer(Json.encode(value)), false);
  }
}
