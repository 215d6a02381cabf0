package io.phial.chaos.scenario;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster, a timeline of faults, and expectations. {@code scenario.schema.json} describes each
 * field. All times are seconds, and 0 is the end of the warm-up.
 *
 * @param faults in the order of their start, with repetitions written out
 */
public record Scenario(
    String description,
    Nodes cluster,
    List<Clients> clients,
    double warmUp,
    double duration,
    List<Step> faults,
    Map<String, Double> expect) {
  /** The nodes m1, m2 and so on, which take turns in the zones. */
  public record Nodes(int nodes, int zones) {}

  /** Clients that share a process. */
  public record Clients(String name, int count, double interval) {
    /** Returns the name, a hyphen and a number from 0 for each client. */
    public List<String> ids() {
      return IntStream.range(0, count).mapToObj(i -> name + "-" + i).toList();
    }
  }

  /** What a step does. */
  public enum Kind {
    /** SIGKILL, then a new start. */
    KILL,
    /** SIGTERM, then a new start. */
    RESTART,
    /** SIGKILL, then a node with another id starts at the same address. */
    REPLACE,
    /** SIGSTOP, then SIGCONT. */
    FREEZE,
    /** No packets pass between the members and the others. */
    PARTITION,
    /** No packets pass from the members to the others. */
    BLOCK,
    /** A share of the inbound packets is dropped. */
    LOSS,
    /** All packets arrive late. */
    DELAY,
    /** Processor time is limited. */
    THROTTLE,
    /** The wall clock is wrong. */
    CLOCK_JUMP,
    /** Hazelcast's connections stay open, but nothing arrives. */
    HANG_HAZELCAST;

    boolean stopsProcess() {
      return this == KILL || this == RESTART || this == REPLACE || this == FREEZE;
    }

    boolean cutsLinks() {
      return this == PARTITION || this == BLOCK;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /**
   * One fault.
   *
   * @param members names of nodes and groups of clients
   * @param others the nodes on the far side of a partition or block
   * @param amount a share, seconds or cores, depending on the fault
   * @param suspectedWithin 0 if detection is not expected; the same for {@code deadWithin}
   * @param survives true if this fault is too mild to excuse a DEAD verdict
   */
  public record Step(
      double at,
      @JsonProperty("for") double lasts,
      Kind fault,
      List<String> members,
      List<String> others,
      double amount,
      double suspectedWithin,
      double deadWithin,
      boolean survives) {
    double end() {
      return at + lasts;
    }

    @Override
    public String toString() {
      return fault + " " + String.join(", ", members);
    }
  }

  /** Returns the names of the nodes. */
  public List<String> nodes() {
    return nodeNames(cluster.nodes());
  }

  static List<String> nodeNames(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(i -> "m" + i).toList();
  }

  /** Returns the names of the nodes, then those of the groups of clients. */
  public List<String> names() {
    return Stream.concat(nodes().stream(), clients.stream().map(Clients::name)).toList();
  }

  /** Returns the id of the node that takes the address of a replaced one. */
  public static String successor(String node) {
    return node + "b";
  }

  boolean has(Kind kind) {
    return faults.stream().anyMatch(step -> step.fault() == kind);
  }
}
