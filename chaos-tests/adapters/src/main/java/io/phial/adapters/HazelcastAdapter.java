package io.phial.adapters;

import com.hazelcast.cluster.InitialMembershipEvent;
import com.hazelcast.cluster.InitialMembershipListener;
import com.hazelcast.cluster.Member;
import com.hazelcast.cluster.MembershipEvent;
import com.hazelcast.config.Config;
import com.hazelcast.config.ListenerConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.LifecycleEvent;
import com.hazelcast.core.LifecycleListener;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/** A Hazelcast member that joins over TCP. */
final class HazelcastAdapter implements InitialMembershipListener, LifecycleListener {
  private final CountDownLatch shutDown = new CountDownLatch(1);
  private final Verdicts verdicts;

  private HazelcastAdapter(Verdicts verdicts) {
    this.verdicts = verdicts;
  }

  static void run(Peer self, List<Peer> peers, Verdicts verdicts, boolean isTuned)
      throws InterruptedException {
    Config config =
        new Config()
            .setProperty("hazelcast.phone.home.enabled", "false")
            .setProperty("hazelcast.socket.bind.any", "false")
            .setProperty("hazelcast.shutdownhook.policy", "GRACEFUL");
    if (isTuned) {
      config
          .setProperty("hazelcast.heartbeat.interval.seconds", "1")
          .setProperty("hazelcast.max.no.heartbeat.seconds", "5")
          .setProperty("hazelcast.merge.first.run.delay.seconds", "10")
          .setProperty("hazelcast.merge.next.run.delay.seconds", "10");
    }
    config.getMemberAttributeConfig().setAttribute("name", self.name());
    NetworkConfig network = config.getNetworkConfig();
    network.setPort(self.port()).setPortAutoIncrement(false);
    network.getInterfaces().setEnabled(true).addInterface(self.ip());
    List<String> addresses = peers.stream().map(Peer::address).toList();
    network.getJoin().getTcpIpConfig().setEnabled(true).setMembers(addresses);
    HazelcastAdapter adapter = new HazelcastAdapter(verdicts);
    Hazelcast.newHazelcastInstance(config.addListenerConfig(new ListenerConfig(adapter)));
    adapter.shutDown.await();
  }

  @Override
  public void init(InitialMembershipEvent event) {
    onMembers(event.getMembers());
  }

  @Override
  public void memberAdded(MembershipEvent event) {
    onMembers(event.getMembers());
  }

  @Override
  public void memberRemoved(MembershipEvent event) {
    onMembers(event.getMembers());
  }

  private void onMembers(Set<Member> members) {
    verdicts.onView(members.stream().map(member -> member.getAttribute("name")).toList());
  }

  @Override
  public void stateChanged(LifecycleEvent event) {
    if (event.getState() == LifecycleEvent.LifecycleState.SHUTDOWN) {
      shutDown.countDown();
    }
  }
}
