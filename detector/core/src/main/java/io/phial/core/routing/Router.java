package io.phial.core.routing;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static io.phial.core.report.Reply.Refused.Cause.UNDELIVERED;

import io.phial.common.Nanos;
import io.phial.common.UsageCounts;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.report.Message;
import io.phial.core.report.Message.Answer;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Message.Notice;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.StreamPacket;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ProtocolTimes;
import io.phial.protocol.RegistrationMessage;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The access node's side of the protocol: takes each report to the owner of its slot. It keeps a
 * request until it is answered, and sends it to the next owner after a change of view. It then also
 * tells that owner about the open connections. Not thread-safe. Callbacks must not call back.
 */
public final class Router {
  /** Call {@link #flush} at least this often, unless the router {@linkplain #isIdle is idle}. */
  public static final long TICK_NANOS = 50 * MILLI;

  /** How long a report that is not retried waits for its answer. */
  public static final long ANSWER_NANOS = 2 * SECOND;

  /** The reply while the owner is unknown or does not answer. */
  public static final Reply.Refused NOT_REACHED =
      new Reply.Refused(UNDELIVERED, RegistrationMessage.Refused.NOT_REACHED, 500);

  /** The reply if there is no room or no time for a report. */
  public static final Reply.Refused BUSY = new Reply.Refused(UNDELIVERED, "busy", 1_000);

  private static final Reply.Refused STARTING = new Reply.Refused(UNDELIVERED, "starting", 500);

  /**
   * How long a retried report waits for its answer. That ends before its client stops repeating it.
   */
  public static final long CONFIRMATION_NANOS = ProtocolTimes.DURABLE_REPORT_NANOS * 4 / 5;

  private static final long RETRY_NANOS = 250 * MILLI;
  private static final int REPEATED_OPENS_PER_TICK = 2_000;

  /** An unanswered opening keeps its socket's memory, even after the socket has closed. */
  private static final int OPENINGS_MAX = 4_096;

  /** A tenant may hold this multiple of the free openings, which is 89 % if it is alone. */
  private static final int OPENINGS_MULTIPLE = 8;

  /** What the router asks its node to do. */
  public interface Actions {
    /** Hands a report to this node's owner. Returns false if its queue is full. */
    boolean deliver(Delivery delivery);

    /** Tells this node's owners that the connections of another node are no longer known. */
    void onAccessNodeLost(String node);

    /** Passes an owner's instruction on to a datagram client, with its next ack. */
    void onNotice(Sender.Datagram to, Reply reply);

    /** Sends a packet over the connection to a node. It may be lost. */
    void transmit(String node, StreamPacket packet);

    /** Replaces the connection to a node. */
    void reconnect(String node);

    /** Counts something that an operator may want to know. */
    void count(Outcome outcome);
  }

  /** What the router counts. */
  public enum Outcome {
    /** A report was queued for another node. */
    FORWARDED,
    /** A report that is not durable was dropped, because its owner is gone or a queue was full. */
    DROPPED,
    /** A full socket or queue has cost some reports. Their owner is told. */
    SHED,
    /** A durable report was given up without a confirmation. */
    ABANDONED,
    /** A stream made no progress for a second. */
    STALLED,
    /** This node passed on a packet between two others. */
    RELAYED,
    /** A message from another node could not be read. */
    MALFORMED
  }

  /**
   * The state of the stream to one node.
   *
   * @param relay the third node that it passes, or null
   * @param isLate whether reports have waited over a second for a node that gossip lists as live
   */
  public record StreamState(String peer, @Nullable String relay, boolean isLate) {}

  private static final class Request {
    Delivery delivery;

    /** The node that must answer a report without a slot; otherwise null. */
    final @Nullable String addressee;

    Consumer<Reply> handler;
    @Nullable String sentTo;
    boolean wasSent;

    /** The requests that wait for the answer to this one, and whether this one waits. */
    final List<Request> followers = new ArrayList<>();

    boolean isHeld;

    /** Why the owner has refused the opening that this request waited for. */
    Reply.@Nullable Refused refusalOfOpening;

    /** Introduces the connection whose end or silence this request reports. */
    @Nullable Delivery reopening;

    /** The connection that it opens, which may have ended since. */
    @Nullable RoutedConnection connection;

    Request(Delivery delivery, @Nullable String addressee, Consumer<Reply> handler) {
      this.delivery = delivery;
      this.addressee = addressee;
      this.handler = handler;
    }

    void answer(Reply reply) {
      Consumer<Reply> waiting = handler;
      handler = ignored -> {};
      waiting.accept(reply);
    }
  }

  private final String selfId;
  private final int requestsMax;
  private final Actions actions;
  private final PeerStreams streams;
  private final ShedInputs shed;
  private final Map<Long, Request> requests = new LinkedHashMap<>();

  /**
   * The unanswered opening of each connection. Its later requests wait for the answer, because an
   * owner may put off the opening and accept the goodbye behind it.
   */
  private final Map<Sender, Request> openings = new HashMap<>();

  private UsageCounts openingsByTenant = new UsageCounts();

  private final ConnectionTable connections = new ConnectionTable();

  /**
   * The slots whose owner may not know our connections, and how many of these are left to check.
   */
  private final BitSet unannounced = new BitSet();

  private int connectionsToCheck;
  private @Nullable View view;
  private List<PeerStatus> members = List.of();
  private long lastRequest;
  private long retryNanos;
  private long tickNanos;
  private long registrationNanos;

  /**
   * Creates a router without a view.
   *
   * @param firstIncarnation higher at each start of the node, such as the time of day in
   *     microseconds
   * @param requestsMax how many requests may wait for an answer
   * @param queueBytesMax the size of each stream's queue
   */
  public Router(
      String selfId,
      long firstIncarnation,
      int requestsMax,
      int queueBytesMax,
      Actions actions,
      long nowNanos) {
    this.selfId = selfId;
    this.requestsMax = requestsMax;
    this.actions = actions;
    this.streams = new PeerStreams(selfId, firstIncarnation, queueBytesMax, this, actions);
    // An answer to an earlier incarnation of this node must not match a request of this one.
    this.lastRequest = firstIncarnation;
    this.shed = new ShedInputs(nowNanos);
    this.retryNanos = nowNanos;
    this.tickNanos = nowNanos;
  }

  /** Routes by this view from now on. */
  public void onView(View next, long nowNanos) {
    View before = view;
    view = next;
    updatePeers(nowNanos);
    resend(
        slot -> before == null || !before.owner(slot).id().equals(next.owner(slot).id()), nowNanos);
  }

  /**
   * Stops routing until the next view, because this node was declared dead. Its clients have gone
   * elsewhere meanwhile, so the requests that it kept would be outdated. But a new client may have
   * hung here instead, so its opening still goes to an owner that does not know it.
   */
  public void onOwnDeath(long nowNanos) {
    view = null;
    List<Delivery> unconfirmed =
        requests.values().stream()
            .map(this::unconfirmedOpening)
            .flatMap(Stream::ofNullable)
            .toList();
    refuseAll(List.copyOf(openings.keySet()), STARTING, nowNanos);
    requests.values().forEach(request -> request.answer(STARTING));
    requests.clear();
    openings.clear();
    openingsByTenant = new UsageCounts();
    for (Delivery opening : unconfirmed) {
      var from = (Sender.Connected) opening.report().from();
      var closed = new Report.Closed(from, Report.Closed.Cause.REDIRECTED);
      Request end = newRequest(closed, 0, null, ignored -> {}, nowNanos);
      end.reopening = opening;
      requests.put(end.delivery.request(), end);
    }
  }

  /**
   * Returns the opening of a request's client, if no owner has confirmed it and it still counts.
   */
  private @Nullable Delivery unconfirmedOpening(Request request) {
    dateByLastUse(request);
    Delivery opening = request.reopening == null ? request.delivery : request.reopening;
    boolean counts =
        opening.report() instanceof Report.Open open
            && !open.isRepeat()
            && !open.from().isAnonymous()
            && opening.waitedNanos() <= StallDetector.STALL_NANOS
            && request.followers.stream()
                .noneMatch(it -> it.delivery.report() instanceof Report.Goodbye);
    return counts ? opening : null;
  }

  /** Updates the nodes that share this node's clients, as gossip sees them. */
  public void onMembers(List<PeerStatus> now, long nowNanos) {
    members = now;
    updatePeers(nowNanos);
  }

  private void updatePeers(long nowNanos) {
    Set<String> running = new HashSet<>();
    List<String> reached = new ArrayList<>();
    for (PeerStatus member : members) {
      String id = member.node().id();
      PeerState state = member.state();
      if (id.equals(selfId)) {
        continue;
      }
      if (state == PeerState.ALIVE || state == PeerState.SUSPECT) {
        running.add(id);
        reached.add(id);
      } else if (member.pausing()
          || (state == PeerState.UNREACHABLE && view != null && view.contains(id))) {
        running.add(id);
      }
    }
    streams.onPeers(running, reached, nowNanos);
  }

  /** Returns the other nodes that may still be running. Do not modify the set. */
  public Set<String> peers() {
    return streams.peers();
  }

  /** Returns whether a node is this one or may still be running. */
  public boolean isRunning(String node) {
    return node.equals(selfId) || peers().contains(node);
  }

  /**
   * Returns whether a node keeps pausing. It leaves the view, but it hands its slots over first and
   * goes on forwarding reports.
   */
  public boolean isPausing(String node) {
    return members.stream().anyMatch(member -> member.pausing() && member.node().id().equals(node));
  }

  /** Returns whether gossip lists a node, in any state. */
  public boolean isListed(String node) {
    return members.stream().anyMatch(member -> member.node().id().equals(node));
  }

  /** Returns for how long gossip had not heard a node that has died; 0 for any other node. */
  public long silenceOfDeadNanos(String node) {
    return members.stream()
        .filter(member -> member.state() == PeerState.DEAD && member.node().id().equals(node))
        .mapToLong(member -> Math.max(1, member.silenceNanos()))
        .findAny()
        .orElse(0);
  }

  /** Returns whether other nodes have had a newer view for so long that this one is of no use. */
  public boolean isViewOutdated(long nowNanos) {
    return streams.isViewOutdated(nowNanos);
  }

  /** Returns the epoch of each node's view, if it has sent a message; 0 if it has no view. */
  public Map<String, Long> peerEpochs() {
    return streams.peerEpochs();
  }

  /** Returns whether {@link #refusal} refuses any slot. */
  public boolean isRefusing(long nowNanos) {
    return view == null
        || streams.isViewOutdated(nowNanos)
        || view.nodes().stream().anyMatch(node -> streams.isCutOff(node.id(), nowNanos));
  }

  /** Returns why clients of a slot should try another node, or null if this one serves them. */
  public Reply.@Nullable Refused refusal(int slot, long nowNanos) {
    if (view == null || streams.isViewOutdated(nowNanos)) {
      return STARTING;
    }
    return streams.isCutOff(view.owner(slot).id(), nowNanos) ? NOT_REACHED : null;
  }

  private Reply.@Nullable Refused refusal(Report report, long nowNanos) {
    return report.from().isAnonymous() ? null : refusal(report.slot(), nowNanos);
  }

  /** Sends a report that may be lost. */
  public void send(Report report, long waitedNanos, long nowNanos) {
    RoutedConnection connection = connections.of(report.from());
    Reply.Refused refusal = connection == null ? null : refusal(report, nowNanos);
    if (connection != null && refusal != null) {
      refuse(connection, refusal, nowNanos);
      return;
    }
    track(connection, report, nowNanos - waitedNanos);
    Delivery delivery = new Delivery(selfId, 0, report, nowNanos, waitedNanos);
    if (!offer(ownerOf(report), delivery, nowNanos)) {
      actions.count(Outcome.DROPPED);
    }
  }

  /** Sends a report that may be lost to every node of the view. */
  public void broadcast(Report.ForNode report, long nowNanos) {
    for (NodeInfo node : view == null ? List.<NodeInfo>of() : view.nodes()) {
      offer(node.id(), new Delivery(selfId, 0, report, nowNanos, 0), nowNanos);
    }
  }

  /**
   * Sends a report and calls the handler once: with the owner's reply, or with a refusal after
   * {@link #ANSWER_NANOS}. A report that {@linkplain Report#isRetried is retried} gets {@link
   * #CONFIRMATION_NANOS}, and is still sent after that.
   */
  public void request(Report report, long waitedNanos, Consumer<Reply> handler, long nowNanos) {
    RoutedConnection connection = connections.of(report.from());
    Delivery reopening =
        connection == null || connection.isReplaced() ? null : reopeningFor(report, connection);
    track(connection, report, nowNanos - waitedNanos);
    if (report instanceof Report.Closed && connection != null && connection.isReplaced()) {
      // A new owner would take it for the end of the client's present connection.
      handler.accept(Reply.APPLIED);
      return;
    }
    Request request = newRequest(report, waitedNanos, null, handler, nowNanos);
    request.reopening = reopening;
    request.connection = report instanceof Report.Open ? connection : null;
    Reply.Refused refusal = refusal(report, nowNanos);
    if (isFull(report)) {
      onFull(ownerOf(report), report, nowNanos);
      abandon(request, BUSY);
      return;
    }
    if (refusal != null) {
      request.answer(refusal);
    }
    if (refusal == null || report.isRetried()) {
      holdBehindOpening(request);
      transmit(request, nowNanos);
      // Last, so that a report that cannot be encoded is not tried again and again.
      requests.put(request.delivery.request(), request);
    }
  }

  /** The last quarter is for durable reports. */
  private boolean isFull(Report report) {
    return requests.size() >= (isSpare(report) ? requestsMax - requestsMax / 4 : requestsMax);
  }

  /** Whether silence or the next beat makes up for the loss of a report. */
  private static boolean isSpare(Report report) {
    return !report.isRetried()
        || report instanceof Report.Open
        || report instanceof Report.Closed
        || report instanceof Report.BrokerMessage
        || (report instanceof Report.DeclaredBeat beat && beat.quietMillis() == 0);
  }

  private void holdBehindOpening(Request request) {
    Report report = request.delivery.report();
    Request opening =
        report instanceof Report.Open
            ? openings.put(report.from(), request)
            : openings.get(report.from());
    if (opening != null) {
      opening.followers.add(request);
      request.isHeld = true;
    } else if (report instanceof Report.Open open) {
      openingsByTenant.add(ClientIds.tenant(open.from().id()), 1);
    }
  }

  private void sendFollowers(Request ended, long nowNanos) {
    if (ended.delivery.report() instanceof Report.Open open
        && openings.remove(open.from(), ended)) {
      openingsByTenant.add(ClientIds.tenant(open.from().id()), -1);
    }
    for (Request follower : ended.followers) {
      follower.isHeld = false;
      transmit(follower, nowNanos);
    }
  }

  /**
   * Asks one node. The handler gets a refusal if that node is gone or takes over {@link
   * #CONFIRMATION_NANOS}.
   */
  public void ask(String node, Report.ForNode report, Consumer<Reply> handler, long nowNanos) {
    Request request = newRequest(report, 0, node, handler, nowNanos);
    transmit(request, nowNanos);
    requests.put(request.delivery.request(), request);
  }

  private Request newRequest(
      Report report,
      long waitedNanos,
      @Nullable String addressee,
      Consumer<Reply> handler,
      long nowNanos) {
    return new Request(
        new Delivery(selfId, ++lastRequest, report, nowNanos, waitedNanos), addressee, handler);
  }

  /** Reports a new connection, or new values of an open one. Refusals go to its listener. */
  public void open(
      RoutedConnection connection,
      ClientSpec spec,
      long waitedNanos,
      Consumer<Reply> handler,
      long nowNanos) {
    boolean isCrowded =
        connection.number == 0
            && !openingsByTenant.allows(
                ClientIds.tenant(spec.id()),
                OPENINGS_MULTIPLE,
                Math.min(OPENINGS_MAX, requestsMax / 2) - openings.size());
    if (connection.number == 0) {
      connections.add(connection);
    }
    connection.declare(spec);
    Report open = opening(connection, nowNanos - waitedNanos - connection.openedNanos, false);
    if (isCrowded) {
      // No owner knows this connection, so its end needs no report.
      connections.remove(connection);
      onFull(ownerOf(open), open, nowNanos);
    }
    Reply.Refused refusal = isCrowded || isFull(open) ? BUSY : refusal(open, nowNanos);
    if (refusal == null) {
      request(open, waitedNanos, handler, nowNanos);
    } else {
      refuse(connection, refusal, nowNanos);
      handler.accept(refusal);
    }
  }

  private static Report opening(RoutedConnection connection, long openNanos, boolean isRepeat) {
    return new Report.Open(
        connection.sender(),
        connection.spec(),
        connection.listener,
        Math.max(0, openNanos),
        isRepeat);
  }

  /** Ends a connection. This node ends it, so only the client's silence counts. */
  public void refuse(RoutedConnection connection, Reply.Refused refusal, long nowNanos) {
    if (connection.number != 0) {
      request(
          new Report.Closed(connection.sender(), Report.Closed.Cause.REDIRECTED),
          0,
          ignored -> {},
          nowNanos);
    }
    connection.listener.refused(refusal);
  }

  /** Keeps what a new owner will be told about a connection up to date. */
  private void track(@Nullable RoutedConnection connection, Report report, long earliestNanos) {
    if (connection == null) {
      return;
    }
    if (report instanceof Report.Closed
        || report instanceof Report.Goodbye
        || report instanceof Report.Failure) {
      connections.remove(connection);
    } else if (report instanceof Report.Quiet) {
      connection.forgetBeat();
    } else if (!(report instanceof Report.Payload || report instanceof Report.Checks)) {
      connection.onBeat(earliestNanos);
    }
  }

  private @Nullable String ownerOf(Report report) {
    if (report.from().isAnonymous()) {
      return selfId;
    }
    return view == null ? null : view.owner(report.slot()).id();
  }

  private boolean offer(@Nullable String node, Delivery delivery, long nowNanos) {
    boolean isOwn = selfId.equals(node);
    boolean isQueued =
        isOwn ? actions.deliver(delivery) : node != null && streams.offer(node, delivery, nowNanos);
    if (!isQueued) {
      onFull(node, delivery.report(), nowNanos);
    } else if (!isOwn) {
      actions.count(Outcome.FORWARDED);
    }
    return isQueued;
  }

  /** The takeover makes up for the reports to an owner that is gone. */
  private void onFull(@Nullable String owner, Report report, long nowNanos) {
    if (owner != null && isRunning(owner) && !(report instanceof Report.ForNode)) {
      shed.add(owner, Report.Input.of(report), nowNanos, nowNanos);
      actions.count(Outcome.SHED);
    }
  }

  /**
   * Tells all owners that this node has dropped or refused some of an input since an instant.
   *
   * @param untilNanos now, or when the last refused client will be back
   */
  public void onShed(Report.Input input, long sinceNanos, long untilNanos) {
    for (NodeInfo node : view == null ? List.<NodeInfo>of() : view.nodes()) {
      shed.add(node.id(), input, sinceNanos, untilNanos);
    }
  }

  /** Tells a client's owner that this node has told it to register at a later instant. */
  public void onRefused(String id, long untilNanos, long nowNanos) {
    if (view != null) {
      shed.addRefused(view.owner(Slots.slotOf(id)).id(), id, untilNanos, nowNanos);
    }
  }

  /** Returns how long the oldest registration had waited for its owner, at the last look. */
  public long registrationNanos() {
    return registrationNanos;
  }

  private void transmit(Request request, long nowNanos) {
    String node =
        request.addressee != null ? request.addressee : ownerOf(request.delivery.report());
    request.sentTo = !request.isHeld && offer(node, request.delivery, nowNanos) ? node : null;
    request.wasSent |= request.sentTo != null;
    if (request.sentTo != null && request.delivery.report() instanceof Report.Quiet quiet) {
      // Beats never wait, so the one that has ended this silence may have overtaken it.
      RoutedConnection connection = connections.of(quiet.from());
      repeatOpen(connection == null ? null : reopening(connection), nowNanos);
    }
  }

  private void abandon(Request request, Reply.Refused refusal) {
    actions.count(isSpare(request.delivery.report()) ? Outcome.DROPPED : Outcome.ABANDONED);
    request.answer(refusal);
  }

  /** Sends the requests and connections of these slots to their owners again. */
  private void resend(IntPredicate slots, long nowNanos) {
    for (Request request : requests.values()) {
      Report report = request.delivery.report();
      if (request.addressee == null && !report.from().isAnonymous() && slots.test(report.slot())) {
        request.sentTo = null;
      }
    }
    IntStream.range(0, Slots.COUNT).filter(slots).forEach(unannounced::set);
    connectionsToCheck = connections.bound();

    retry(nowNanos);
  }

  void onStreamLost(String peer, long nowNanos) {
    for (Request request : requests.values()) {
      request.sentTo = peer.equals(request.sentTo) ? null : request.sentTo;
    }
    View current = view;
    resend(slot -> current != null && current.owner(slot).id().equals(peer), nowNanos);
  }

  /** Sends the requests that no owner has, in their order, and ends those that took too long. */
  private void retry(long nowNanos) {
    retryNanos = nowNanos + RETRY_NANOS;
    registrationNanos = 0;
    List<Sender> unconfirmed = new ArrayList<>();
    for (Iterator<Request> all = requests.values().iterator(); all.hasNext(); ) {
      Request request = all.next();
      if (registrationNanos == 0 && request.delivery.report() instanceof Report.Register) {
        registrationNanos = nowNanos - request.delivery.readNanos();
      }
      if (isSpent(request)) {
        dateByLastUse(request);
      }
      if (isExpired(request, nowNanos)) {
        all.remove();
        sendFollowers(request, nowNanos);
        abandon(request, NOT_REACHED);
        if (request.delivery.report() instanceof Report.Open open) {
          unconfirmed.add(open.from());
        }
        continue;
      }
      if (nowNanos - request.delivery.readNanos() >= CONFIRMATION_NANOS) {
        request.answer(NOT_REACHED);
      }
      if (request.sentTo == null) {
        if (request.delivery.report() instanceof Report.Failure && !request.isHeld) {
          // A new owner must know which incarnation has failed, or the client's next try would
          // revive it.
          repeatOpen(request.reopening, nowNanos);
        }
        transmit(request, nowNanos);
      }
    }
    refuseAll(unconfirmed, NOT_REACHED, nowNanos);
  }

  /**
   * Ends connections that no owner has confirmed, or their clients would think they are watched.
   */
  private void refuseAll(List<Sender> unconfirmed, Reply.Refused refusal, long nowNanos) {
    unconfirmed.stream()
        .map(connections::of)
        .flatMap(Stream::ofNullable)
        .forEach(connection -> refuse(connection, refusal, nowNanos));
  }

  private boolean isExpired(Request request, long nowNanos) {
    Delivery delivery = request.delivery;
    long ageNanos = nowNanos - delivery.readNanos();
    if (request.addressee != null) {
      return ageNanos >= CONFIRMATION_NANOS || !isRunning(request.addressee);
    }
    return isSpent(request)
        || ageNanos >= (delivery.report().isRetried() ? Report.AGE_NANOS_MAX : ANSWER_NANOS);
  }

  /** Only the present owner has heard enough to tell whether input from a stall is outdated. */
  private static boolean isSpent(Request request) {
    return request.delivery.waitedNanos() > StallDetector.STALL_NANOS
        && request.wasSent
        && request.sentTo == null;
  }

  /**
   * An opening from a stall is not outdated if its client has used the connection since. It then
   * counts from that use, because no owner would hear of a client that has hung meanwhile.
   */
  private void dateByLastUse(Request request) {
    RoutedConnection connection = request.connection;
    if (connection == null || !(request.delivery.report() instanceof Report.Open open)) {
      return;
    }
    long usedNanos = connection.openedNanos + connection.beatAfterNanos();
    for (Request follower : request.followers) {
      if (!(follower.delivery.report() instanceof Report.Closed)) {
        usedNanos = Nanos.later(usedNanos, follower.delivery.earliestNanos());
      }
    }
    if (usedNanos - request.delivery.readNanos() > 0) {
      Report again = new Report.Open(open.from(), open.spec(), open.details(), 0, false);
      request.delivery = new Delivery(selfId, request.delivery.request(), again, usedNanos, 0);
    }
  }

  private void announceConnections(long nowNanos) {
    for (int left = REPEATED_OPENS_PER_TICK; left > 0 && connectionsToCheck > 0; ) {
      RoutedConnection connection = connections.at(--connectionsToCheck);
      if (connection != null && unannounced.get(Slots.slotOf(connection.spec().id()))) {
        repeatOpen(reopening(connection), nowNanos);
        left--;
      }
    }
    if (connectionsToCheck == 0) {
      unannounced.clear();
    }
  }

  /** Carries the time of the connection's last beat. Null while the client is quiet. */
  private @Nullable Delivery reopening(RoutedConnection connection) {
    long openNanos = connection.beatAfterNanos();
    return openNanos < 0 ? null : reopening(connection, openNanos);
  }

  private Delivery reopening(RoutedConnection connection, long openNanos) {
    long beatNanos = connection.openedNanos + openNanos;
    return new Delivery(selfId, 0, opening(connection, openNanos, true), beatNanos, 0);
  }

  /** Returns what an owner needs first if it does not know the connection of a report, or null. */
  private @Nullable Delivery reopeningFor(Report report, RoutedConnection connection) {
    return switch (report) {
      // The opening stands in for the last beat of a quiet client.
      case Report.Goodbye _, Report.Failure _, Report.Quiet _ ->
          reopening(connection, Math.max(0, connection.beatAfterNanos()));
      case Report.Closed end when end.cause() == Report.Closed.Cause.LOST -> reopening(connection);
      default -> null;
    };
  }

  /** If it is lost, the connection's next beat asks for it. */
  private void repeatOpen(@Nullable Delivery reopening, long nowNanos) {
    if (reopening != null) {
      offer(ownerOf(reopening.report()), reopening, nowNanos);
    }
  }

  /** Sends an owner's answer or notice to the access node, which may be this one. */
  public void reply(String node, Message message, long nowNanos) {
    if (node.equals(selfId)) {
      onMessage(selfId, message, nowNanos);
    } else {
      streams.reply(node, message, nowNanos);
    }
  }

  /** Handles a packet for this node, or passes on one for another. */
  public void onPacket(StreamPacket packet, long nowNanos) {
    streams.onPacket(packet, nowNanos);
  }

  void onMessage(String node, Message message, long nowNanos) {
    if (message instanceof Answer answer) {
      onAnswer(node, answer, nowNanos);
    } else if (message instanceof Notice notice) {
      onNotice(notice.to(), notice.reply(), nowNanos);
    } else if (message instanceof Delivery delivery && !actions.deliver(delivery)) {
      actions.count(Outcome.DROPPED);
      onFull(selfId, delivery.report(), nowNanos);
      if (delivery.request() != 0) {
        reply(node, new Answer(delivery.request(), Status.NOT_NOW), nowNanos);
      }
    }
  }

  private void onAnswer(String node, Answer answer, long nowNanos) {
    Request request = requests.get(answer.request());
    if (request == null || !node.equals(request.sentTo)) {
      // The report has gone to a new owner since, and only that one can confirm it.
      return;
    }
    if (answer.reply() == Status.NOT_NOW) {
      request.sentTo = null;
      return;
    }
    // If the last owner failed before it saved the client, nobody else would report it. And a new
    // owner may have heard only of an older connection, which does not replace this one.
    boolean mayBeUnknown =
        answer.reply() == Status.UNKNOWN
            || (answer.reply() == Status.REPLACED && request.refusalOfOpening == null);
    // Sent again, a silence would follow the end of its connection, and could undo a goodbye.
    boolean isOvertaken =
        request.delivery.report() instanceof Report.Quiet quiet
            && connections.of(quiet.from()) == null;
    if (mayBeUnknown && request.reopening != null && !isOvertaken) {
      holdBehind(request.reopening, request, nowNanos);
      request.reopening = null;
      return;
    }
    requests.remove(answer.request());
    if (answer.reply() instanceof Reply.Refused refused) {
      request.followers.forEach(follower -> follower.refusalOfOpening = refused);
    } else if (answer.reply() == Status.REPLACED && request.refusalOfOpening != null) {
      // The other connection may be an earlier one of the same client, which must try again.
      request.answer(request.refusalOfOpening);
    }
    sendFollowers(request, nowNanos);
    if (request.delivery.report().from() instanceof Sender.Connected from) {
      onNotice(from, answer.reply(), nowNanos);
    }
    // An unknown client's goodbye leaves nothing to confirm, but nobody has heard of this failure.
    boolean isUnheard =
        answer.reply() == Status.UNKNOWN
            && request.delivery.report() instanceof Report.Failure failure
            && failure.from() instanceof Sender.Connected;
    request.answer(isUnheard ? NOT_REACHED : answer.reply());
  }

  /** Sends an opening until it is answered, and then a report of its connection again. */
  private void holdBehind(Delivery reopening, Request held, long nowNanos) {
    Request opening =
        newRequest(
            reopening.report(),
            reopening.waitedNanos(),
            null,
            ignored -> {},
            reopening.readNanos());
    opening.followers.add(held);
    held.isHeld = true;
    held.sentTo = null;
    holdBehindOpening(opening);
    transmit(opening, nowNanos);
    requests.put(opening.delivery.request(), opening);
  }

  private void onNotice(Sender to, Reply reply, long nowNanos) {
    RoutedConnection connection = connections.of(to);
    if (to instanceof Sender.Datagram datagram) {
      actions.onNotice(datagram, reply);
    } else if (connection == null) {
      return;
    } else if (reply instanceof Reply.Refused refused) {
      refuse(connection, refused, nowNanos);
    } else if (reply instanceof Reply.Applied applied && applied.intervalMillis() > 0) {
      connection.listener.interval(connection.spec(), applied.intervalMillis());
    } else if (reply == Status.UNKNOWN) {
      repeatOpen(reopening(connection), nowNanos);
    } else if (reply == Status.REPLACED) {
      connection.onReplaced();
      connection.listener.replaced();
    } else if (reply == Status.RECOVERED) {
      connection.listener.recovered();
    }
  }

  /**
   * Sends what is queued, and does what is due.
   *
   * @param backlogNanos for how long input may be waiting at this node without having been read
   */
  public void flush(long backlogNanos, long nowNanos) {
    if (nowNanos - retryNanos >= 0) {
      retry(nowNanos);
    }
    if (nowNanos - tickNanos >= 0) {
      tickNanos = nowNanos + TICK_NANOS * 4 / 5;
      announceConnections(nowNanos);
    }
    shed.tell(
        (node, report) ->
            !isRunning(node) || offer(node, new Delivery(selfId, 0, report, nowNanos, 0), nowNanos),
        nowNanos);
    streams.flush(nowNanos - backlogNanos, view == null ? 0 : view.epoch(), nowNanos);
  }

  /** Returns for how long reports from other nodes may be missing; 0 if none send any. */
  public long lagNanos(long nowNanos) {
    return streams.lagNanos(nowNanos);
  }

  /** Returns whether there is nothing to do until the next input. */
  public boolean isIdle() {
    return requests.isEmpty() && connectionsToCheck == 0 && shed.isEmpty() && streams.isIdle();
  }

  /** Returns how many requests wait for an answer. */
  public int requestsWaiting() {
    return requests.size();
  }

  /** Returns the state of each open stream. */
  public List<StreamState> streams(long nowNanos) {
    return streams.states(nowNanos);
  }
}
