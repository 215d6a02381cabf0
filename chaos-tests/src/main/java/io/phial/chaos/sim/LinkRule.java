package io.phial.chaos.sim;

/** A condition of the network while a fault lasts. Pure. */
interface LinkRule {
  /**
   * How likely a packet of one node to another is lost now.
   *
   * @param from index of the sender
   * @param to index of the receiver
   * @return 0 to 1; 1 is a cut
   */
  double loss(int from, int to, long nowNanos);

  /** Returns the delay that this rule adds to a packet. */
  default long delayNanos(int from, int to) {
    return 0;
  }

  /** Returns a rule that delays all packets to and from a node. */
  static LinkRule delay(int node, long nanos) {
    return new LinkRule() {
      @Override
      public double loss(int from, int to, long nowNanos) {
        return 0;
      }

      @Override
      public long delayNanos(int from, int to) {
        return from == node || to == node ? nanos : 0;
      }
    };
  }

  /** True if blocked connections are refused, as by a firewall with REJECT. */
  default boolean rejects() {
    return false;
  }

  /** Returns a copy of this rule that refuses blocked connections. */
  default LinkRule rejecting() {
    LinkRule dropping = this;
    return new LinkRule() {
      @Override
      public double loss(int from, int to, long nowNanos) {
        return dropping.loss(from, to, nowNanos);
      }

      @Override
      public boolean rejects() {
        return true;
      }
    };
  }
}
