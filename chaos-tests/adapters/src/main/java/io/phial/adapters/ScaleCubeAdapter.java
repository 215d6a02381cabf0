package io.phial.adapters;

import io.scalecube.cluster.Cluster;
import io.scalecube.cluster.ClusterConfig;
import io.scalecube.cluster.ClusterImpl;
import io.scalecube.cluster.ClusterMessageHandler;
import io.scalecube.cluster.Member;
import io.scalecube.cluster.membership.MembershipEvent;
import io.scalecube.transport.netty.tcp.TcpTransportFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A ScaleCube member over TCP, with its preset for a LAN or, tuned, its fastest preset. */
final class ScaleCubeAdapter implements ClusterMessageHandler {
  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  private final Set<Member> members = new HashSet<>();
  private final Verdicts verdicts;

  private ScaleCubeAdapter(Member self, Verdicts verdicts) {
    this.verdicts = verdicts;
    members.add(self);
    verdicts.onView(List.of(self.alias()));
  }

  static void run(Peer self, List<Peer> peers, Verdicts verdicts, boolean isTuned)
      throws IOException {
    // ScaleCube does not start unless the host name resolves, which it may not in a namespace.
    Path hosts = Files.createTempFile("phial-hosts", null);
    Cluster cluster;
    try {
      if (Files.exists(HOST_NAME)) {
        Files.write(hosts, List.of(self.ip() + " " + Files.readAllLines(HOST_NAME).get(0)));
        System.setProperty("jdk.net.hosts.file", hosts.toString());
      }
      cluster =
          new ClusterImpl(
                  isTuned ? ClusterConfig.defaultLocalConfig() : ClusterConfig.defaultLanConfig())
              .config(config -> config.memberAlias(self.name()).externalHost(self.ip()))
              .membership(config -> config.seedMembers(peers.stream().map(Peer::address).toList()))
              .transport(config -> config.port(self.port()))
              .transportFactory(TcpTransportFactory::new)
              .handler(started -> new ScaleCubeAdapter(started.member(), verdicts))
              .startAwait();
    } finally {
      Files.delete(hosts);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(() -> leave(cluster)));
    cluster.onShutdown().block();
  }

  private static void leave(Cluster cluster) {
    cluster.shutdown();
    cluster.onShutdown().block();
  }

  @Override
  public synchronized void onMembershipEvent(MembershipEvent event) {
    if (event.isAdded()) {
      members.add(event.member());
    } else if (event.isRemoved() || event.isLeaving()) {
      members.remove(event.member());
    }
    verdicts.onView(members.stream().map(Member::alias).toList());
  }
}
