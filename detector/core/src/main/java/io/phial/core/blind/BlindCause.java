package io.phial.core.blind;

/** Why a node may not have heard a client. See {@code docs/how-it-works/deadline.md}. */
public enum BlindCause {
  /** The shard's thread did not run. */
  STALL("this node stood still"),
  /** Reports were still on their way, from another node or from this one's sockets. */
  LATE_REPORTS("reports were reaching this node late"),
  /** New connections had to queue for a handshake or a token check. */
  ADMISSION("this node was slow to admit connections"),
  /** Gossip heard no peer, or the node was rejoining the cluster. */
  IMPAIRED("this node had lost touch with the cluster"),
  /** The client's slot had no owner, or its records were not read yet. */
  TAKEOVER("clients were moving to a new owner"),
  /** A node that forwarded beats has gone, so its clients must find another. */
  NODE_LOST("a node that clients were using was gone"),
  /** This node is in a minority, and the client may be with the other nodes. */
  PARTITION("this node could not reach most nodes"),
  /** All nodes have restarted, perhaps at new addresses. */
  RESTART("the cluster had restarted"),
  /** No node was subscribed at the MQTT broker. */
  BROKER_AWAY("the MQTT broker was away"),
  /** So many services fell silent together that the network is the likelier fault. */
  CROWD("most services fell silent together"),
  /** This node has started, and a majority has yet to tell it which runs it has missed. */
  CATCHING_UP("this node had not caught up with most nodes since its start"),
  /** The wall clock has passed the deadlines of some jobs in one step, as after a sleep. */
  CLOCK_JUMP("this node slept through a run, or its clock jumped over one"),
  /** A probe has no result, because no node could make its call. */
  NOT_PROBED("no node could call them");

  private final String text;

  BlindCause(String text) {
    this.text = text;
  }

  /** Returns a clause in the past tense that can follow "because". */
  public String text() {
    return text;
  }
}
