package io.phial.membership;

import io.netty.util.NetUtil;
import io.phial.Endpoint;
import io.phial.common.Nanos;
import io.phial.common.Xxh64;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.NodeInfo;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Turns what gossip knows into members, and tells the handlers of each change. Thread-safe. */
final class MemberList implements GossipLoop.Listener {

  static final String STOPPED = "this member's gossip has stopped, as it does when memory runs out";

  /** Gossip has skipped a snapshot after this time. */
  private static final long LATE_NANOS = 2 * GossipLoop.SNAPSHOT_NANOS;

  private static final long TIMEOUT_NANOS = 3 * Nanos.SECOND;

  /** When somebody first saw that no snapshot had followed this one. */
  private record Gap(long snapshotNanos, long noticedNanos) {}

  private final String selfId;
  private final @Nullable SeedQuorum seedQuorum;
  private final NavigableMap<String, Member> byId = new TreeMap<>();
  private final List<ListenerQueue<Member>> listeners = new ArrayList<>();
  private final List<ListenerQueue<LocalStatus>> statusListeners = new ArrayList<>();
  private volatile List<Member> members = List.of();
  private volatile LocalStatus status = LocalStatus.MINORITY;
  private volatile @Nullable String shortfall;
  private volatile boolean isClosed;
  private volatile boolean hasMetPeer;
  private volatile long snapshotNanos = System.nanoTime();
  private volatile Gap gap = new Gap(snapshotNanos - 1, 0);
  private final Map<MemberState, Long> verdicts = new EnumMap<>(MemberState.class);

  /**
   * Creates an empty list.
   *
   * @param seedQuorum null if the options have a quorum, which gossip checks
   */
  MemberList(String selfId, @Nullable SeedQuorum seedQuorum) {
    this.selfId = selfId;
    this.seedQuorum = seedQuorum;
  }

  /** Returns why this member lacks the {@link SeedQuorum}, or null. */
  @Nullable String shortfall() {
    return shortfall;
  }

  List<Member> members() {
    return hasStopped(System.nanoTime())
        ? members.stream().map(MemberList::unconfirmed).toList()
        : members;
  }

  /**
   * Whether the list is out of date. The wait begins when somebody notices, so that a pause of the
   * whole process does not count. Takes no lock, because gossip may hang while it holds one.
   */
  boolean hasStopped(long nowNanos) {
    long lastNanos = snapshotNanos;
    if (isClosed || nowNanos - lastNanos < LATE_NANOS) {
      return false;
    }
    Gap seen = gap;
    if (seen.snapshotNanos != lastNanos) {
      gap = new Gap(lastNanos, nowNanos);
      return false;
    }
    return nowNanos - seen.noticedNanos >= TIMEOUT_NANOS;
  }

  /** Tells the handlers if gossip has stopped. Its next snapshot undoes that. */
  synchronized void tellIfStopped(long nowNanos) {
    if (hasStopped(nowNanos)) {
      members.stream().map(MemberList::unconfirmed).forEach(this::put);
      setStatus(LocalStatus.MINORITY);
    }
  }

  private static Member unconfirmed(Member it) {
    return it.isLive()
        ? new Member(it.id(), it.address(), MemberState.UNREACHABLE, 0, STOPPED, it.metadata())
        : it;
  }

  Member self() {
    return members().stream().filter(it -> it.id().equals(selfId)).findAny().orElseThrow();
  }

  /** Whether another member has answered, even one whose health check fails. */
  boolean hasMetPeer() {
    return hasMetPeer;
  }

  LocalStatus status() {
    return isClosed || hasStopped(System.nanoTime()) ? LocalStatus.MINORITY : status;
  }

  Optional<Member> ownerOf(String key, Predicate<Member> isCandidate) {
    return isClosed
        ? Optional.empty()
        : members().stream()
            .filter(Member::isLive)
            .filter(isCandidate)
            .max(Comparator.comparingLong(it -> Xxh64.hash(key, Xxh64.hash(it.id(), 0))));
  }

  synchronized Subscription listen(Executor executor, Consumer<MemberEvent> handler) {
    // What each handler was told is kept on its side, so that it stays true after skipped events.
    Map<String, Member> told = new HashMap<>();
    Consumer<Member> changes =
        member -> {
          Member previous = told.put(member.id(), member);
          if (told.size() > 2 * members.size()) {
            forgetUnlisted(told);
          }
          if (isChange(previous, member)) {
            handler.accept(new MemberEvent(member, previous));
          }
        };
    return add(listeners, new ListenerQueue<>(executor, changes, byId::values));
  }

  private void forgetUnlisted(Map<String, Member> told) {
    Set<String> listed = new HashSet<>();
    members.forEach(member -> listed.add(member.id()));
    told.values().removeIf(member -> !member.isLive() && !listed.contains(member.id()));
  }

  synchronized Subscription listenToStatus(Executor executor, Consumer<LocalStatus> handler) {
    return add(statusListeners, new ListenerQueue<>(executor, handler, () -> List.of(status)));
  }

  private static <T> Subscription add(List<ListenerQueue<T>> all, ListenerQueue<T> listenerQueue) {
    all.removeIf(ListenerQueue::isCancelled);
    all.add(listenerQueue);
    listenerQueue.start();
    return listenerQueue;
  }

  @Override
  public synchronized void onMemberEvent(PeerEvent event) {
    if (event.node().id().equals(selfId)) {
      statusListeners.removeIf(it -> !it.offer(LocalStatus.DECLARED_DEAD) || !it.offer(status));
    } else {
      put(toMember(event.node(), event.to(), event.phi(), event.reason()));
    }
  }

  @Override
  public synchronized void onSnapshot(GossipLoop.Snapshot now) {
    if (isClosed) {
      return;
    }
    snapshotNanos = System.nanoTime();
    listeners.forEach(ListenerQueue::schedule);
    statusListeners.forEach(ListenerQueue::schedule);
    Set<String> listed = new HashSet<>();
    for (PeerStatus peer : now.members()) {
      listed.add(peer.node().id());
      put(toMember(peer.node(), peer.state(), peer.phi(), peer.reason()));
    }
    byId.keySet().retainAll(listed);
    members = List.copyOf(byId.values());
    shortfall = seedQuorum == null ? null : seedQuorum.shortfall(now.members());
    setStatus(now.majority() && shortfall == null ? LocalStatus.MAJORITY : LocalStatus.MINORITY);
    if (!hasMetPeer && now.ids(PeerState.ALIVE).size() > 1) {
      hasMetPeer = true;
    }
  }

  private void setStatus(LocalStatus next) {
    if (next != status) {
      status = next;
      statusListeners.removeIf(it -> !it.offer(next));
    }
  }

  synchronized Map<String, Long> counters() {
    return Stream.of(MemberState.values())
        .collect(
            Collectors.toMap(
                state -> "verdicts." + state.name().toLowerCase(Locale.ROOT),
                state -> verdicts.getOrDefault(state, 0L)));
  }

  /** Lists this member as LEFT. Nothing changes after that. */
  synchronized void onClosed() {
    Member self = byId.get(selfId);
    isClosed = true;
    if (self != null) {
      put(new Member(selfId, self.address(), MemberState.LEFT, 0, "closed", self.metadata()));
    }
  }

  synchronized void cancelHandlers() {
    listeners.forEach(ListenerQueue::cancel);
    statusListeners.forEach(ListenerQueue::cancel);
  }

  private static Member toMember(NodeInfo node, PeerState seen, double phi, String reason) {
    MemberState state = MemberState.valueOf(seen.name());
    Map<String, String> metadata = node.announcement().metadata();
    Member member = new Member(node.id(), addressOf(node.gossip()), state, phi, reason, metadata);
    String why = "its own health check does not pass";
    return member.isLive() && !node.announcement().isHealthy()
        ? new Member(node.id(), member.address(), MemberState.UNREACHABLE, phi, why, metadata)
        : member;
  }

  /** Never looks a name up. */
  static InetSocketAddress addressOf(Endpoint numeric) {
    return new InetSocketAddress(
        NetUtil.createInetAddressFromIpAddressString(numeric.host()), numeric.port());
  }

  private void put(Member member) {
    Member before = byId.put(member.id(), member);
    if (before == null || before.state() != member.state()) {
      verdicts.merge(member.state(), 1L, Long::sum);
    }
    if (isChange(before, member)) {
      // First, so that a handler which asks for the members or an owner finds the change there.
      members = List.copyOf(byId.values());
      listeners.removeIf(it -> !it.offer(member));
    }
  }

  private static boolean isChange(@Nullable Member before, Member now) {
    return before == null
        || before.state() != now.state()
        || !before.metadata().equals(now.metadata())
        || !before.address().equals(now.address());
  }
}
