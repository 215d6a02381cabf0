package io.phial.node.kubernetes;

import io.phial.Verdict;
import io.phial.common.Nanos;
import io.phial.core.health.Health;
import io.phial.core.kubernetes.EjectionLimiter;
import io.phial.core.kubernetes.EjectionLimiter.Decision;
import io.phial.core.kubernetes.EjectionLimiter.Request;
import io.phial.core.kubernetes.EjectionTable;
import io.phial.node.admin.Expectations;
import io.phial.node.api.ClientJson;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.ClientsResponse;
import io.phial.node.api.Json;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.ControllerStatus;
import io.phial.node.config.Expectation;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.query.ClusterQueries;
import io.phial.protocol.PodIds;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes the requests of unhealthy pods to the one node that runs the {@link EjectionLimiter}: the
 * one with the lowest id on the side of the majority. Thread-safe.
 */
public final class EjectionService {
  private static final String OPERATION = "ejection";
  private static final Duration TIMEOUT = Duration.ofMillis(1_500);

  /** Listing a group scans all clients, so its pods share a list for this long. */
  private static final long SHARED_NANOS = Nanos.SECOND;

  /** A larger group counts as this large, which only lowers its limit. */
  private static final int LISTED_MAX = 1_000;

  private final String selfId;
  private final NodeBus bus;
  private final ClusterQueries queries;
  private final MembershipSource members;
  private final Expectations expectations;
  private final EjectionRecorder recorder;
  private final EjectionLimiter ejections = new EjectionLimiter();
  private final Map<String, Future<ClientsResponse>> lists = new HashMap<>();
  private long sweptNanos = System.nanoTime();

  /** Creates the service without answering other nodes yet. */
  public EjectionService(
      String selfId,
      NodeBus bus,
      ClusterQueries queries,
      MembershipSource members,
      Expectations expectations,
      EjectionRecorder recorder) {
    this.recorder = recorder;
    this.selfId = selfId;
    this.bus = bus;
    this.queries = queries;
    this.members = members;
    this.expectations = expectations;
  }

  /** Answers other nodes. Call before the view store starts. */
  public void serve() {
    recorder.start(this::isDeciding);
    bus.serve(
        OPERATION,
        body ->
            decide(Json.decode(body.getBytes(), Request.class))
                .map(decision -> Buffer.buffer(Json.encode(decision))));
  }

  /**
   * Asks the deciding node. Fails if there is none, or if it does not know the group well enough.
   */
  public Future<Decision> ask(Request request) {
    String node = decidingNode();
    return node.equals(selfId)
        ? decide(request)
        : bus.request(node, OPERATION, Buffer.buffer(Json.encode(request)), TIMEOUT)
            .map(body -> Json.decode(body.getBytes(), Decision.class));
  }

  /** Returns the latest decision about a pod, or null if it is not sick. */
  public EjectionTable.@Nullable Status statusOf(String id) {
    return recorder.statusOf(id);
  }

  private boolean isDeciding() {
    return members.all().majority() && decidingNode().equals(selfId);
  }

  private String decidingNode() {
    return queries.peers().stream().reduce(selfId, (a, b) -> a.compareTo(b) < 0 ? a : b);
  }

  private Future<Decision> decide(Request request) {
    if (!isDeciding()) {
      return Future.failedFuture("node " + selfId + " does not decide on ejections");
    }
    return list(EjectionLimiter.groupOf(request.id())).compose(list -> decide(request, list));
  }

  private synchronized Future<ClientsResponse> list(String group) {
    long nowNanos = System.nanoTime();
    if (nowNanos - sweptNanos >= SHARED_NANOS) {
      sweptNanos = nowNanos;
      lists.clear();
      ejections.sweep(nowNanos);
    }
    return lists.computeIfAbsent(
        group,
        first -> queries.clients(new ClientsQuery(Verdict.ALIVE, LISTED_MAX, "", false, group)));
  }

  private synchronized Future<Decision> decide(Request request, ClientsResponse list) {
    String prefix = EjectionLimiter.groupOf(request.id());
    Set<String> alive =
        list.clients().stream()
            .filter(row ->
                row.kind().equals("service") && EjectionLimiter.groupOf(row.id()).equals(prefix))
            .filter(row -> !row.health().equals(Health.UNCERTAIN.name()))
            .map(ClientJson::id)
            .collect(Collectors.toSet());
    String plain = Expectation.groupOf(prefix);
    List<String> kinds = PodIds.kindsOf(plain, request.id().substring(prefix.length()));
    // A workload keeps its kind in its id after its namesake has gone.
    Expectation expected =
        Stream.concat(Stream.of(plain), kinds.stream().map(kind -> PodIds.withKind(plain, kind)))
            .flatMap(id -> Stream.ofNullable(expectations.groups().get(id)))
            .findFirst()
            .orElse(null);
    ControllerStatus management = expected == null ? null : expected.management();
    var group =
        management == null
            ? new EjectionLimiter.Group(alive, list.partial(), -1, List.of())
            : new EjectionLimiter.Group(
                alive,
                list.partial(),
                management.ready(),
                Stream.of(management.unready().split(",", -1))
                    .filter(it -> !it.isEmpty())
                    .toList());
    Optional<Decision> decision = ejections.ask(request, group, System.nanoTime());
    decision.ifPresent(it -> recorder.onDecision(request, it));
    return decision
        .map(Future::succeededFuture)
        .orElseGet(() -> Future.failedFuture("some pods of " + prefix + " may be missing"));
  }
}
