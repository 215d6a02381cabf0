package io.phial.node.query;

import io.phial.Verdict;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.shard.Shard;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.api.ClientJson;
import io.phial.node.api.ClientsQuery;
import io.phial.node.api.ClientsResponse;
import io.phial.node.api.GroupsResponse;
import io.phial.node.api.HealthReport;
import io.phial.node.api.Json;
import io.phial.node.api.NodeJson;
import io.phial.node.api.NodeQueries;
import io.phial.node.api.NodesResponse;
import io.phial.node.api.SummaryResponse;
import io.phial.node.api.TraceResponse;
import io.phial.node.api.ViewResponse;
import io.phial.node.auth.Rights;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.NodeBus;
import io.phial.node.cluster.ViewStore;
import io.phial.node.database.SavedNodeState;
import io.phial.node.events.VerdictEvent;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Answers API queries from this node's shards and, over the bus, from the other nodes. {@link
 * #isPartial} decides for all of them whether an answer is complete.
 */
public final class ClusterQueries implements NodeQueries {
  private static final String CLIENTS = "clients";
  private static final String CLIENT = "client";
  static final Duration PEER_TIMEOUT = Duration.ofSeconds(1);
  private static final NodeResult<ClientsResponse> UNANSWERED =
      new NodeResult<>(new ClientsResponse(0, true, List.of()), 0);

  /** Larger pages are encoded, decoded and merged on a worker thread. */
  private static final int ROWS_ON_LOOP_MAX = 128;

  private final Vertx vertx;
  private final SlotOwners slotOwners;
  private volatile boolean hasStarted;
  private volatile BooleanSupplier isViewOutdated = () -> false;
  private final Shards clients;
  final ClientPages pages;
  private final ClusterSummary summary;
  private final TraceQueries traces;
  private final PrefixCounts prefixCounts;
  private final ViewStore store;
  private final NodeBus bus;
  private final MembershipSource members;
  private final Supplier<SavedNodeState> replicatedStore;
  private final Supplier<List<String>> problems;

  /**
   * Creates the query service.
   *
   * @param vertx provides worker threads for large pages
   * @param problems what is wrong with this node, one sentence each
   */
  public ClusterQueries(
      Vertx vertx,
      String clusterName,
      SlotOwners slotOwners,
      Shards clients,
      ClusterBackend cluster,
      MembershipSource members,
      Supplier<SavedNodeState> replicatedStore,
      Supplier<List<String>> problems) {
    this.vertx = vertx;
    this.slotOwners = slotOwners;
    this.clients = clients;
    this.pages = new ClientPages(clients, slotOwners.selfId());
    this.store = cluster.store();
    this.bus = cluster.bus();
    this.members = members;
    this.replicatedStore = replicatedStore;
    this.problems = problems;
    String selfId = slotOwners.selfId();
    this.prefixCounts = new PrefixCounts(this, selfId, bus);
    this.traces = new TraceQueries(selfId, clients, bus);
    this.summary =
        new ClusterSummary(
            bus, clusterName, this, () -> NodeSummary.of(selfId, clients, members, problems.get()));
  }

  /** Registers the bus handlers. Call once, before the view store starts. */
  public void serve() {
    summary.serve();
    traces.serve();
    prefixCounts.serve();
    bus.serve(
        CLIENTS,
        body ->
            pages
                .page(Json.decode(body.getBytes(), ClientsQuery.class))
                .compose(part -> work(part.value().clients().size(), part::encode)));
    bus.serve(
        CLIENT,
        body -> localClient(body.toString(StandardCharsets.UTF_8)).compose(ClusterQueries::told));
  }

  private static Future<Buffer> told(Found found) {
    ClientJson row = found.row();
    if (row == null && !found.isWhole()) {
      return Future.failedFuture("failover still in progress");
    }
    return Future.succeededFuture(row == null ? Buffer.buffer() : Buffer.buffer(Json.encode(row)));
  }

  @Override
  public Future<NodesResponse> nodes() {
    View view = slotOwners.view();
    int[] slots = slotCounts(view);
    List<NodeJson> rows = new ArrayList<>();
    for (PeerStatus member : members.all().members()) {
      rows.add(NodeJson.of(member, slotsOf(view, slots, member.node().id())));
    }
    addSaved(rows);
    return Future.succeededFuture(
        new NodesResponse(
            slotOwners.selfId(),
            slotOwners.epoch(),
            slotOwners.formatLevel(),
            store.isUsable(),
            problems.get(),
            rows));
  }

  @Override
  public Future<SummaryResponse> summary(Rights rights) {
    Future<SummaryResponse> whole = summary.get(System.nanoTime());
    return rights.mayReadAll() ? whole : prefixCounts.narrow(whole, rights);
  }

  @Override
  public Future<GroupsResponse> groups(String prefix, int limit, Rights rights) {
    var query = new GroupCounts.Query(prefix, rights.read(), limit == 0 ? Set.of() : null, false);
    return prefixCounts.groups(query, limit);
  }

  @Override
  public Future<Optional<TraceResponse>> trace(String id) {
    return client(id, false)
        .compose(row -> row.map(traces::of).orElse(Future.succeededFuture(Optional.empty())));
  }

  @Override
  public List<String> nodeUrls() {
    return members.all().members().stream().map(m -> m.node().url()).toList();
  }

  @Override
  public String secureUrl(String url) {
    return members.all().members().stream()
        .filter(member -> member.node().url().equals(url))
        .map(member -> member.node().secureUrl())
        .findFirst()
        .orElse(url);
  }

  /** Adds saved nodes that have not been seen since the cluster restarted. */
  private void addSaved(List<NodeJson> rows) {
    Set<String> present = rows.stream().map(NodeJson::id).collect(Collectors.toSet());
    for (SavedNodeState.SavedNode row : replicatedStore.get().nodes()) {
      if (!present.contains(row.node().id())) {
        boolean over =
            row.state().equals(PeerState.DEAD.name()) || row.state().equals(PeerState.LEFT.name());
        String state = over ? row.state() : VerdictEvent.UNKNOWN;
        rows.add(NodeJson.ofSaved(row.node(), state, row.incarnation()));
      }
    }
    rows.sort(Comparator.comparing(NodeJson::id));
  }

  @Override
  public ViewResponse view() {
    View view = slotOwners.view();
    boolean partial = isViewPartial();
    if (view == null) {
      return new ViewResponse(0, partial, List.of(), List.of());
    }
    List<Integer> owners = new ArrayList<>(view.owners().length);
    for (short owner : view.owners()) {
      owners.add((int) owner);
    }
    List<String> nodes = view.nodes().stream().map(NodeInfo::id).toList();
    return new ViewResponse(view.epoch(), partial, nodes, owners);
  }

  private boolean isViewPartial() {
    return !members.all().majority() || !allAsked() || !slotOwners.isSettled();
  }

  /**
   * Returns whether the answers of the nodes may lack clients, or count some twice. Every query
   * over all owners must ask this. A slot is missing while its owner loads it or does not answer,
   * and one that is moving may be covered by neither of its owners, or by both.
   *
   * @param slots how many loaded slots an answer covers; see {@link Shards#steadySlots}
   */
  public <T> boolean isPartial(Collection<T> answers, ToIntFunction<T> slots) {
    return answers.stream().mapToInt(slots).sum() != Slots.COUNT || isViewPartial();
  }

  private static int[] slotCounts(@Nullable View view) {
    int[] counts = new int[view == null ? 0 : view.nodes().size()];
    if (view != null) {
      for (short owner : view.owners()) {
        counts[owner]++;
      }
    }
    return counts;
  }

  private static int slotsOf(@Nullable View view, int[] counts, String id) {
    for (int i = 0; i < counts.length; i++) {
      if (view != null && view.nodes().get(i).id().equals(id)) {
        return counts[i];
      }
    }
    return 0;
  }

  @Override
  public Future<ClientsResponse> clients(ClientsQuery query) {
    if (query.local()) {
      return pages.page(query).map(this::ownPage);
    }
    List<Future<NodeResult<ClientsResponse>>> parts = new ArrayList<>(List.of(pages.page(query)));
    Buffer question = Buffer.buffer(Json.encode(query.asLocal()));
    for (String peer : peers()) {
      parts.add(
          bus.request(peer, CLIENTS, question, PEER_TIMEOUT)
              .compose(
                  body -> work(query.limit(), () -> NodeResult.decode(body, ClientsResponse.class)))
              .otherwise(UNANSWERED));
    }
    return Future.join(parts).compose(done -> work(query.limit(), () -> merge(query, done.list())));
  }

  /** This node's own list is partial unless it covers all of this node's slots. */
  private ClientsResponse ownPage(NodeResult<ClientsResponse> part) {
    View view = slotOwners.view();
    boolean isPartial =
        view == null || part.slots() != slotsOf(view, slotCounts(view), slotOwners.selfId());
    return new ClientsResponse(part.value().total(), isPartial, part.value().clients());
  }

  /** Runs a task inline for a small page, or on a worker for a large one. */
  private <T> Future<T> work(int rows, Callable<T> task) {
    if (rows > ROWS_ON_LOOP_MAX) {
      return vertx.executeBlocking(task, false);
    }
    try {
      return Future.succeededFuture(task.call());
    } catch (Exception e) {
      return Future.failedFuture(e);
    }
  }

  // A moving client can briefly appear on two nodes. The node with the latest beat wins.
  private ClientsResponse merge(ClientsQuery query, List<NodeResult<ClientsResponse>> parts) {
    TreeMap<String, ClientJson> rows = new TreeMap<>();
    long total = 0;
    long doubles = 0;
    for (NodeResult<ClientsResponse> part : parts) {
      total += part.value().total();
      for (ClientJson row : part.value().clients()) {
        ClientJson other = rows.get(row.id());
        if (other != null) {
          doubles++;
        }
        if (other == null || row.silenceMs() < other.silenceMs()) {
          rows.put(row.id(), row);
        }
      }
    }
    return new ClientsResponse(
        total - doubles,
        isPartial(parts, NodeResult::slots),
        rows.values().stream().limit(query.limit()).toList());
  }

  @Override
  public Future<Optional<ClientJson>> client(String id, boolean local) {
    return (local ? localClient(id) : find(id))
        .compose(found ->
            found.row() == null && !found.isWhole()
                ? Future.failedFuture(new UndecidedException(id))
                : Future.succeededFuture(Optional.ofNullable(found.row())));
  }

  /**
   * The result of a client lookup.
   *
   * @param row null if no responding node knows the client
   * @param isWhole false if a node that may have better information did not respond
   */
  record Found(@Nullable ClientJson row, boolean isWhole) {
    private static final Found UNANSWERED = new Found(null, false);
  }

  /** Looks up a client across the cluster. */
  Future<Found> find(String id) {
    return localClient(id)
        .compose(here ->
            here.row() != null && !isOver(here.row())
                ? Future.succeededFuture(here)
                : askPeers(id, here).compose(this::confirmAbsence));
  }

  // No node knows a client whose slot is between two owners. An empty page shows such a gap.
  private Future<Found> confirmAbsence(Found found) {
    return found.row() != null || !found.isWhole()
        ? Future.succeededFuture(found)
        : clients(new ClientsQuery(null, 0, "", false)).map(all -> new Found(null, !all.partial()));
  }

  // After a partition, another node may have heard a client that is DEAD or LEFT here.
  private static boolean isOver(ClientJson row) {
    return row.verdict().equals(Verdict.DEAD.name()) || row.verdict().equals(Verdict.LEFT.name());
  }

  private Future<Found> askPeers(String id, Found here) {
    List<Future<Found>> answers = new ArrayList<>();
    answers.add(Future.succeededFuture(allAsked() ? here : new Found(here.row(), false)));
    for (String peer : peers()) {
      answers.add(
          bus.request(peer, CLIENT, Buffer.buffer(id), PEER_TIMEOUT)
              .map(ClusterQueries::found)
              .otherwise(Found.UNANSWERED));
    }
    return Future.join(answers).map(done -> best(answers.stream().map(Future::result).toList()));
  }

  private static Found found(Buffer body) {
    return new Found(
        body.length() == 0 ? null : Json.decode(body.getBytes(), ClientJson.class), true);
  }

  /** Picks the answer with the latest beat. ALIVE is conclusive even if answers are missing. */
  private static Found best(List<Found> answers) {
    ClientJson best = null;
    boolean isWhole = true;
    for (Found answer : answers) {
      ClientJson row = answer.row();
      isWhole &= answer.isWhole();
      if (row != null && (best == null || row.silenceMs() < best.silenceMs())) {
        best = row;
      }
    }
    boolean isAlive = best != null && best.verdict().equals(Verdict.ALIVE.name());
    return new Found(best, isWhole || isAlive);
  }

  private Future<Found> localClient(String id) {
    return clients
        .ofId(id)
        .ask((asked, now) -> {
          int row = asked.shard().rowOf(id);
          return row == Shard.NONE
              ? new Found(null, !asked.owner().isLoading())
              : new Found(pages.rowOf(asked, row, isPartial(asked, row), now), true);
        });
  }

  private boolean isPartial(ShardLoop shard, int row) {
    return slotOwners.isPartial(members.all(), shard.owner().isPartial(row));
  }

  /** Returns the peers that are likely to respond. Silent ones would delay every query. */
  public List<String> peers() {
    return members.sharing().members().stream()
        .filter(m -> m.state() == PeerState.ALIVE || m.state() == PeerState.SUSPECT)
        .map(m -> m.node().id())
        .filter(id -> !id.equals(slotOwners.selfId()))
        .toList();
  }

  // The set of nodes is unknown until the first view.
  private boolean allAsked() {
    View view = slotOwners.view();
    List<String> asked = peers();
    return view != null
        && view.nodes().stream()
            .map(NodeInfo::id)
            .allMatch(id -> id.equals(slotOwners.selfId()) || asked.contains(id));
  }

  @Override
  public Future<HealthReport> live() {
    return Future.all(clients.all().stream().map(shard -> shard.ask((asked, now) -> true)).toList())
        .map(turned -> new HealthReport(Map.of("shards", HealthReport.OK)));
  }

  @Override
  public Future<HealthReport> ready() {
    Map<String, String> checks = new LinkedHashMap<>();
    GossipLoop.Snapshot now = members.all();
    View view = slotOwners.view();
    boolean member =
        view != null && view.nodes().stream().anyMatch(n -> n.id().equals(slotOwners.selfId()));
    // A cluster-wide fault must not make every node unready, because they still acknowledge beats.
    // So the view store matters only until the first view. An impaired node is unready only while
    // a majority can serve its clients, and an outdated one only while another node is ahead.
    boolean others = now.majority();
    String ifMember = hasStarted ? HealthReport.OK : "this node is loading its clients";
    String ifCurrent = member ? ifMember : "this node is not among those that monitor clients";
    checks.put(
        "view",
        isViewOutdated.getAsBoolean()
            ? "this node has an outdated assignment of clients to nodes"
            : ifCurrent);
    checks.put(
        "gossip", now.impaired() && others ? "this node has paused judging" : HealthReport.OK);
    checks.put(
        "join", now.shutOut() ? "the nodes listed in join reject this node" : HealthReport.OK);
    return Future.succeededFuture(new HealthReport(checks, problems.get()));
  }

  /**
   * Lets this node be ready.
   *
   * @param isViewOutdated whether it refuses all clients, because another node has a newer view
   */
  public void onStarted(BooleanSupplier isViewOutdated) {
    this.isViewOutdated = isViewOutdated;
    hasStarted = true;
  }
}
