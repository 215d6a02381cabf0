package io.phial.chaos.membership;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import java.util.List;

/**
 * Baseline for idle cost: a stock Hazelcast member with the same heartbeat interval as a node's
 * member.
 */
public final class BareMember {
  static final int PORT = 5701;

  private static final int POLL_MILLIS = 500;

  private BareMember() {}

  /**
   * Joins, prints {@code ready} once all members are present, and runs until killed.
   *
   * @param args the addresses of all members, its own one first
   */
  public static void main(String[] args) throws InterruptedException {
    Config config = new Config();
    config
        .setProperty("hazelcast.heartbeat.interval.seconds", "1")
        .setProperty("hazelcast.max.no.heartbeat.seconds", "30")
        .setProperty("hazelcast.phone.home.enabled", "false")
        .setProperty("hazelcast.logging.type", "slf4j");
    config.getNetworkConfig().setPort(PORT).setPortAutoIncrement(false);
    config.getNetworkConfig().getInterfaces().setEnabled(true).addInterface(args[0]);
    JoinConfig join = config.getNetworkConfig().getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getMulticastConfig().setEnabled(false);
    join.getTcpIpConfig().setEnabled(true).setMembers(List.of(args));
    HazelcastInstance member = Hazelcast.newHazelcastInstance(config);
    while (member.getCluster().getMembers().size() < args.length) {
      Thread.sleep(POLL_MILLIS);
    }
    System.out.println("ready");
    Thread.currentThread().join();
  }
}
