package io.phial.chaos.view;

import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Drops Hazelcast traffic between nodes without affecting gossip or clients. Requires permission to
 * run {@code iptables}.
 */
final class PortsCut implements HazelcastFault {
  private final DemoCluster cluster;
  private final List<List<String>> set = new ArrayList<>();

  PortsCut(DemoCluster cluster) {
    this.cluster = cluster;
  }

  @Override
  public void begin() throws IOException, InterruptedException {
    for (List<String> rule : rules()) {
      if (!iptables("-I", rule)) {
        throw new DemoException("iptables may not be used here");
      }
      set.add(rule);
    }
  }

  @Override
  public void end() throws IOException, InterruptedException {
    for (List<String> rule : set) {
      iptables("-D", rule);
    }
    set.clear();
  }

  private List<List<String>> rules() {
    List<List<String>> rules = new ArrayList<>();
    for (DemoNode node : cluster.nodes()) {
      String port = Integer.toString(node.ports().hazelcast());
      for (String side : List.of("--dport", "--sport")) {
        rules.add(List.of("INPUT", "-i", "lo", "-p", "tcp", side, port, "-j", "DROP"));
      }
    }
    return rules;
  }

  private static boolean iptables(String what, List<String> rule)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("iptables", "-w", "5", what));
    command.addAll(rule);
    Process process;
    try {
      process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      return false;
    }
    return process.waitFor(10, TimeUnit.SECONDS) && process.exitValue() == 0;
  }
}
