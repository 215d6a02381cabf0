package io.phial.membership;

import io.phial.common.Nanos;
import io.phial.common.Xxh64;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.NodeInfo;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Turns what gossip knows into members, and tells the handlers of each change. Thread-safe. */
final class MemberList implements GossipLoop.Listener {
  private static final long CUT_OFF_NANOS = 3 * Nanos.SECOND;

  private final String selfId;
  private final NavigableMap<String, Member> byId = new TreeMap<>();
  private final List<Mailbox<Member>> listeners = new ArrayList<>();
  private final List<Mailbox<LocalStatus>> statusListeners = new ArrayList<>();
  private volatile List<Member> members = List.of();
  private volatile LocalStatus status = LocalStatus.MAJORITY;
  private volatile boolean isClosed;
  private boolean isDeaf;

  MemberList(String selfId) {
    this.selfId = selfId;
  }

  List<Member> members() {
    return members;
  }

  synchronized Member self() {
    return Objects.requireNonNull(byId.get(selfId), "the member must have joined");
  }

  LocalStatus status() {
    return status;
  }

  Optional<Member> ownerOf(String key) {
    return isClosed
        ? Optional.empty()
        : members.stream()
            .filter(Member::isLive)
            .max(Comparator.comparingLong(it -> Xxh64.hash(key, Xxh64.hash(it.id(), 0))));
  }

  synchronized Subscription listen(Context context, Handler<MemberEvent> handler) {
    // What each handler was told is kept on its side, so that it stays true after skipped events.
    Map<String, Member> told = new HashMap<>();
    Handler<Member> changes =
        member -> {
          Member previous = told.put(member.id(), member);
          if (told.size() > 2 * members.size()) {
            forgetUnlisted(told);
          }
          if (isChange(previous, member)) {
            handler.handle(new MemberEvent(member, previous));
          }
        };
    return add(listeners, new Mailbox<>(context, changes, byId::values));
  }

  private void forgetUnlisted(Map<String, Member> told) {
    Set<String> listed = new HashSet<>();
    members.forEach(member -> listed.add(member.id()));
    told.values().removeIf(member -> !member.isLive() && !listed.contains(member.id()));
  }

  synchronized Subscription listenToStatus(Context context, Handler<LocalStatus> handler) {
    return add(statusListeners, new Mailbox<>(context, handler, () -> List.of(status)));
  }

  private static <T> Subscription add(List<Mailbox<T>> all, Mailbox<T> mailbox) {
    all.removeIf(Mailbox::isCancelled);
    all.add(mailbox);
    mailbox.start();
    return mailbox;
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
    isDeaf = now.deaf() && now.members().stream().noneMatch(this::wasHeardLately);
    Set<String> listed = new HashSet<>();
    for (PeerStatus peer : now.members()) {
      listed.add(peer.node().id());
      put(toMember(peer.node(), peer.state(), peer.phi(), peer.reason()));
    }
    byId.keySet().retainAll(listed);
    members = List.copyOf(byId.values());
    LocalStatus next = now.majority() && !isDeaf ? LocalStatus.MAJORITY : LocalStatus.MINORITY;
    if (next != status) {
      status = next;
      statusListeners.removeIf(it -> !it.offer(next));
    }
  }

  /** While many members join, those that this one observes may not know yet that it does. */
  private boolean wasHeardLately(PeerStatus peer) {
    return !peer.node().id().equals(selfId)
        && peer.silenceNanos() >= 0
        && peer.silenceNanos() < CUT_OFF_NANOS;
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
    listeners.forEach(Mailbox::cancel);
    statusListeners.forEach(Mailbox::cancel);
  }

  private Member toMember(NodeInfo node, MemberState state, double phi, String reason) {
    Map<String, String> metadata = node.announcement().metadata();
    Member member = new Member(node.id(), node.gossip(), state, phi, reason, metadata);
    String why;
    if (!member.isLive()) {
      return member;
    } else if (!node.announcement().isHealthy()) {
      why = "its own health check does not pass";
    } else if (isDeaf && !node.id().equals(selfId)) {
      // Gossip then accuses nobody, because the fault may be here. The peer is still of no use.
      why = "this member hears no other member";
    } else {
      return member;
    }
    return new Member(node.id(), node.gossip(), MemberState.UNREACHABLE, phi, why, metadata);
  }

  private void put(Member member) {
    if (isChange(byId.put(member.id(), member), member)) {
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
