package io.phial.demo;

/**
 * A fault that the user started on the page.
 *
 * @param kind what goes wrong
 * @param target a node id, a client id, or a group of clients, which ends in a slash
 */
record Fault(Kind kind, String target) {
  /** What goes wrong. Each lasts long enough for a verdict, or for false alarms to add up. */
  enum Kind {
    /** The process gets SIGKILL. Healing starts it again. */
    KILL(20),
    /** The process gets SIGSTOP. Healing sends SIGCONT. */
    FREEZE(20),
    /** A node's datagrams do not reach the next node, or a client's reach no node. */
    CUT(20),
    /** Datagrams are lost and delayed in both directions. */
    LOSS(60),
    /** A crowd of new clients hits a node, or clients restart together again and again. */
    STORM(20);

    final long millis;

    Kind(int seconds) {
      this.millis = seconds * 1_000L;
    }
  }

  boolean affects(String id) {
    return target.endsWith("/") ? id.startsWith(target) : id.equals(target);
  }
}
