package io.phial.adapters;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.ReachabilityEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sbr.SplitBrainResolverProvider;

/** Pekko Cluster over Artery TCP, with the split brain resolver. */
final class PekkoAdapter extends AbstractActor {
  private static final Map<String, String> TUNING =
      Map.of(
          "pekko.cluster.failure-detector.acceptable-heartbeat-pause", "1s",
          "pekko.cluster.split-brain-resolver.stable-after", "7s");

  private final Cluster cluster = Cluster.get(getContext().getSystem());
  private final List<Peer> peers;
  private final Verdicts verdicts;

  private PekkoAdapter(List<Peer> peers, Verdicts verdicts) {
    this.peers = peers;
    this.verdicts = verdicts;
  }

  static void run(Peer self, List<Peer> peers, Verdicts verdicts, boolean isTuned) {
    Map<String, Object> settings =
        Map.of(
            "pekko.actor.provider", "cluster",
            "pekko.remote.artery.canonical.hostname", self.ip(),
            "pekko.remote.artery.canonical.port", self.port(),
            "pekko.cluster.seed-nodes", peers.stream().map(PekkoAdapter::uri).toList(),
            "pekko.cluster.downing-provider-class", SplitBrainResolverProvider.class.getName());
    Config config = ConfigFactory.parseMap(settings);
    if (isTuned) {
      config = config.withFallback(ConfigFactory.parseMap(TUNING));
    }
    ActorSystem system = ActorSystem.create("compare", ConfigFactory.load(config));
    system.actorOf(Props.create(PekkoAdapter.class, () -> new PekkoAdapter(peers, verdicts)));
    // Pekko's own shutdown hook leaves the cluster.
    system.getWhenTerminated().toCompletableFuture().join();
  }

  private static String uri(Peer peer) {
    return "pekko://compare@" + peer.address();
  }

  @Override
  public void preStart() {
    cluster.subscribe(getSelf(), MemberEvent.class, ReachabilityEvent.class);
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(CurrentClusterState.class, this::onState)
        .matchAny(event -> cluster.sendCurrentClusterState(getSelf()))
        .build();
  }

  private void onState(CurrentClusterState state) {
    List<String> alive = new ArrayList<>();
    List<String> suspect = new ArrayList<>();
    for (Member member : state.getMembers()) {
      if (!List.of(MemberStatus.down(), MemberStatus.exiting()).contains(member.status())) {
        peers.stream()
            .filter(peer -> uri(peer).equals(member.address().toString()))
            .map(Peer::name)
            .forEach(state.getUnreachable().contains(member) ? suspect::add : alive::add);
      }
    }
    verdicts.onView(alive, suspect);
  }
}
