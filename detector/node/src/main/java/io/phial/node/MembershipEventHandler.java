package io.phial.node;

import io.netty.channel.Channel;
import io.phial.membership.gossip.PeerEvent;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.net.GossipLoop;
import io.phial.node.cluster.ViewStore;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.ViewStoreKind;
import io.phial.node.events.EventService;
import io.phial.node.events.TransitionLogger;
import io.phial.node.events.VerdictEvent;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.sockets.OpenFileBudget;
import io.phial.node.view.ViewLifecycle;
import io.vertx.core.Vertx;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes membership changes to the view store, the view, the events and the shards. */
final class MembershipEventHandler implements GossipLoop.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipEventHandler.class);

  private final Vertx vertx;
  private final NodeConfig config;
  private final MembershipSource members;
  private final ViewStore store;
  private final ViewLifecycle view;
  private final EventService events;
  private final NodeWiring wiring;
  private volatile boolean rejoining;
  private boolean paused = true;

  MembershipEventHandler(
      Vertx vertx,
      NodeConfig config,
      MembershipSource members,
      ViewStore store,
      ViewLifecycle view,
      EventService events,
      NodeWiring wiring) {
    this.vertx = vertx;
    this.config = config;
    this.members = members;
    this.store = store;
    this.view = view;
    this.events = events;
    this.wiring = wiring;
  }

  @Override
  public void onMemberEvent(PeerEvent event) {
    if (event.node().id().equals(config.node().id()) && event.from() == PeerState.DEAD) {
      onOwnDeath(event);
      return;
    }
    VerdictEvent verdict = VerdictEvent.of(event, wiring.epochMillis());
    TransitionLogger.log(verdict);
    events.onNodeVerdict(verdict);
    if (event.to() == PeerState.DEAD) {
      store.memberDead(event.node().id(), event.incarnation());
    }
    view.onMembersChanged();
  }

  @Override
  public void onSnapshot(GossipLoop.Snapshot now) {
    pauseOrResume();
    wiring.onMembers(members.sharing());
  }

  @Override
  public void onStream(Channel channel, byte[] unread) {
    wiring.streams().accept(channel, unread);
  }

  @Override
  public void onListening(int port, int room) {
    OpenFileBudget.of(vertx).acceptInBatches(port, room, channel -> {});
  }

  // Peers declared this node dead and took over its clients, so its state is stale.
  private void onOwnDeath(PeerEvent event) {
    LOG.warn("this node was declared dead and is rejoining incarnation={}", event.incarnation());
    if (config.cluster().view() == ViewStoreKind.EMBEDDED) {
      return; // no other node took over its clients
    }
    rejoining = true;
    pauseOrResume();
    view.slots().outdate();
    wiring.routing().onOwnDeath();
    events.onOwnDeath();
    store
        .rejoin()
        .onFailure(e -> LOG.error("rejoining the cluster store failed", e))
        .onSuccess(joined -> LOG.info("rejoined the cluster store"))
        .onComplete(done -> onRejoined());
  }

  private void onRejoined() {
    rejoining = false;
    pauseOrResume();
    view.reload();
  }

  // While it rejoins, this node does not know which slots it owns.
  private synchronized void pauseOrResume() {
    boolean pause = members.all().impaired() || rejoining;
    if (pause != paused) {
      paused = pause;
      wiring.pauseJudging(pause);
    }
  }
}
