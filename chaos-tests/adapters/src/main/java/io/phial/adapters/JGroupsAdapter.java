package io.phial.adapters;

import static java.util.stream.Collectors.joining;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jgroups.conf.ConfiguratorFactory;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.ProtocolStackConfigurator;
import org.jgroups.util.UUID;

/** A JGroups channel with the shipped {@code tcp.xml}. Tuning shortens its timeouts. */
record JGroupsAdapter(List<Peer> peers, Verdicts verdicts) implements Receiver {
  static void run(Peer self, List<Peer> peers, Verdicts verdicts, boolean isTuned)
      throws Exception {
    String hosts =
        peers.stream().map(peer -> peer.ip() + "[" + peer.port() + "]").collect(joining(","));
    Map<String, String> transport =
        Map.of(
            "bind_addr",
            self.ip(),
            "bind_port",
            Integer.toString(self.port()),
            "port_range",
            "0",
            "diag.enabled",
            "false");
    Map<String, Map<String, String>> changes =
        Map.of(
            "TCP",
            transport,
            "TCPPING",
            Map.of("initial_hosts", hosts, "port_range", "0"),
            "FD_SOCK2",
            Map.of("bind_addr", self.ip(), "offset", "1"),
            "FD_ALL3",
            isTuned ? Map.of("interval", "1000", "timeout", "5000") : Map.of(),
            "MERGE3",
            isTuned ? Map.of("min_interval", "5000", "max_interval", "10000") : Map.of());
    ProtocolStackConfigurator stack = ConfiguratorFactory.getStackConfigurator("tcp.xml");
    for (ProtocolConfiguration protocol : stack.getProtocolStack()) {
      protocol.getProperties().putAll(changes.getOrDefault(protocol.getProtocolName(), Map.of()));
    }
    JChannel channel = new JChannel(stack);
    // A view can arrive before the names of its members, so each address carries its index.
    channel.addAddressGenerator(
        () -> new UUID(ThreadLocalRandom.current().nextLong(), peers.indexOf(self)));
    channel.name(self.name()).setReceiver(new JGroupsAdapter(peers, verdicts)).connect("compare");
    Runtime.getRuntime().addShutdownHook(new Thread(channel::close));
    Thread.currentThread().join(); // an excluded member keeps running and merges back
  }

  @Override
  public void viewAccepted(View view) {
    verdicts.onView(view.getMembers().stream().map(this::name).toList());
  }

  private String name(Address address) {
    return peers.get((int) ((UUID) address).getLeastSignificantBits()).name();
  }
}
