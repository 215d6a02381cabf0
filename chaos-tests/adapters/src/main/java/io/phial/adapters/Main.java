package io.phial.adapters;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Runs one member until it is stopped, or until its library shuts it down. */
public final class Main {
  private static final String KINDS =
      "pekko, hazelcast, jgroups or scalecube, with or without -tuned";
  private static final int EXIT_FAILED = 1;
  private static final int EXIT_USAGE = 2;
  private static final int EXIT_REMOVED = 3;

  private Main() {}

  /** Takes {@code KIND SELF name=ip:port...}. */
  public static void main(String[] args) {
    System.setProperty("java.net.preferIPv4Stack", "true");
    Verdicts verdicts = new Verdicts(System.out);
    System.setOut(System.err); // Pekko and JGroups log to standard output
    try {
      run(args, verdicts);
      // After SIGTERM this call blocks, and the JVM exits with the signal's code.
      System.exit(EXIT_REMOVED);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(EXIT_USAGE);
    } catch (Exception e) {
      System.err.println("cannot run " + String.join(" ", args) + ": " + e);
      System.exit(EXIT_FAILED); // the library's threads would keep the JVM running
    }
  }

  private static void run(String[] args, Verdicts verdicts) throws Exception {
    if (args.length < 3) {
      throw new IllegalArgumentException("usage: KIND SELF name=ip:port...; KIND is " + KINDS);
    }
    // All members must agree on the order: Pekko's first seed founds the cluster.
    List<Peer> peers =
        Stream.of(args).skip(2).map(Peer::parse).sorted(Comparator.comparing(Peer::name)).toList();
    int index = peers.stream().map(Peer::name).toList().indexOf(args[1]);
    if (index < 0) {
      throw new IllegalArgumentException("SELF must be the name of a MEMBER, was " + args[1]);
    }
    Peer self = peers.get(index);
    boolean isTuned = args[0].endsWith("-tuned");
    switch (args[0].replaceFirst("-tuned$", "")) {
      case "pekko" -> PekkoAdapter.run(self, peers, verdicts, isTuned);
      case "hazelcast" -> HazelcastAdapter.run(self, peers, verdicts, isTuned);
      case "jgroups" -> JGroupsAdapter.run(self, peers, verdicts, isTuned);
      case "scalecube" -> ScaleCubeAdapter.run(self, peers, verdicts, isTuned);
      default -> throw new IllegalArgumentException("KIND must be " + KINDS + ", was " + args[0]);
    }
  }
}
