package io.phial.node.api;

import io.phial.membership.gossip.PeerStatus;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A node as the API reports it.
 *
 * @param id its name
 * @param zone its failure domain, may be empty
 * @param state its membership state
 * @param incarnation increases when the node restarts or refutes a suspicion
 * @param phi suspicion, three decimals
 * @param silenceMs time since its last direct message, or -1 if there was none
 * @param roundTripMs the latest round-trip time to three decimals, or -1 if unknown
 * @param observed true when the answering node is one of its observers
 * @param slots the number of slots it owns
 * @param formats the format levels that it reads
 * @param endpoints its addresses
 * @param reason one sentence that explains the state
 */
public record NodeJson(
    String id,
    String zone,
    String state,
    long incarnation,
    double phi,
    long silenceMs,
    double roundTripMs,
    boolean observed,
    int slots,
    FormatLevels formats,
    Endpoints endpoints,
    String reason) {

  /** A node's addresses, each as host:port or null if that port is off, and its API's URL. */
  public record Endpoints(
      String gossip,
      @Nullable String tcp,
      @Nullable String udp,
      @Nullable String http,
      String url) {
    static Endpoints of(NodeInfo node) {
      return new Endpoints(
          node.gossip().toString(),
          Objects.toString(node.tcp(), null),
          Objects.toString(node.udp(), null),
          Objects.toString(node.http(), null),
          node.url());
    }
  }

  /**
   * Describes a node known only from before a restart.
   *
   * @param state LEFT or DEAD if that was its saved state, otherwise UNKNOWN
   */
  public static NodeJson ofSaved(NodeInfo node, String state, long incarnation) {
    return new NodeJson(
        node.id(),
        node.zone(),
        state,
        incarnation,
        0,
        -1,
        -1,
        false,
        0,
        node.formats(),
        Endpoints.of(node),
        "known from before the restart, not seen since");
  }

  /** Describes a member that owns some slots. */
  public static NodeJson of(PeerStatus member, int slots) {
    return new NodeJson(
        member.node().id(),
        member.node().zone(),
        member.state().name(),
        member.incarnation(),
        NumberRounding.rounded(member.phi()),
        NumberRounding.millis(member.silenceNanos()),
        NumberRounding.exactMillis(member.roundTripNanos()),
        member.observed(),
        slots,
        member.node().formats(),
        Endpoints.of(member.node()),
        member.reason());
  }
}
