package io.phial.core.blind;

/** Why a node may not have heard a client. See {@code docs/how-it-works/deadline.md}. */
public enum BlindCause {
  /** The shard's thread did not run. */
  STALL("this node stood still", "it cannot keep up", "this node's clients"),
  /** Reports were still on their way, from another node or from this one's sockets. */
  LATE_REPORTS(
      "reports were reaching this node late",
      "reports are reaching this node late",
      "silent clients"),
  /** A socket or a queue was full, on this node or on one that passes beats on. */
  DROPPED(
      "a node was overloaded and dropped heartbeats",
      "a node is overloaded and drops heartbeats",
      "some clients"),
  /** New connections had to queue for a handshake or a token check, or registrations to wait. */
  ADMISSION(
      "a node was slow to admit clients",
      "a node is slow to admit clients",
      "reconnecting clients"),
  /** Gossip heard no peer, or the node was rejoining the cluster. */
  IMPAIRED(
      "this node had lost touch with the cluster",
      "it has lost touch with the cluster",
      "this node's clients"),
  /** The client's slot had no owner, or its records were not read yet. */
  TAKEOVER("a node was taking over clients", "a node is still taking them over", "some clients"),
  /** A node that forwarded beats has gone, so its clients must find another. */
  NODE_LOST("a node that clients were using was gone"),
  /** This node is in a minority, and the client may be with the other nodes. */
  PARTITION(
      "this node could not reach most nodes",
      "this node cannot reach most nodes",
      "silent clients"),
  /** All nodes have restarted, perhaps at new addresses. */
  RESTART("Phial was down or had just started"),
  /** No node was subscribed at the MQTT broker, or messages were dropped on their way. */
  BROKER_AWAY(
      "the MQTT broker was away or its messages were lost",
      "the MQTT broker is away",
      "the devices behind the broker"),
  /** So many services fell silent together that the network is the likelier fault. */
  CROWD("most services fell silent together"),
  /** This node has started, and a majority has yet to tell it which runs it has missed. */
  CATCHING_UP(
      "this node had not received the data of most nodes since its start",
      "this node has not received the data of most nodes since its start",
      "jobs"),
  /** The wall clock has passed the deadlines of some jobs in one step, as after a sleep. */
  CLOCK_JUMP("this node slept through a run, or its clock jumped over one"),
  /** A probe has no result, because no node could make its call. */
  NOT_PROBED("no node could call them", "no node can call them", "probed clients");

  private final String text;
  private final String presentText;
  private final String affected;

  /** Creates a cause that is over at once. */
  BlindCause(String text) {
    this(text, text, "some clients");
  }

  BlindCause(String text, String presentText, String affected) {
    this.text = text;
    this.presentText = presentText;
    this.affected = affected;
  }

  /** Returns {@link #text} for a cause that goes on. */
  public String presentText() {
    return presentText;
  }

  /** Returns which clients it can hide, as a plural noun. */
  public String affected() {
    return affected;
  }

  /** Returns a clause in the past tense that can follow "because". */
  public String text() {
    return text;
  }
}
