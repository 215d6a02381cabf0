package io.phial.membership.wire;

/**
 * A claim about one node, carried by beats and gossip. Rumours about an outdated incarnation are
 * ignored.
 */
public sealed interface Rumour {
  /** The id of the node this rumour is about. */
  String subject();

  /** The subject's incarnation. */
  long incarnation();

  /** An upper bound of its encoded size. */
  int bytesMax();

  /** The deduplication key. A newer rumour with the same topic supersedes this one. */
  default String topic() {
    return subject();
  }

  /**
   * Announces that a node is alive. A higher incarnation refutes earlier accusations and verdicts.
   *
   * @param node the node's identity and addresses
   * @param birth the incarnation with which its process started
   * @param incarnation its incarnation now
   */
  record Alive(NodeInfo node, long birth, long incarnation) implements Rumour {
    @Override
    public String subject() {
      return node.id();
    }

    @Override
    public int bytesMax() {
      return 1 + NodeInfoCodec.bytesMax(node) + 9 + 9;
    }
  }

  /**
   * Reports that observers agreed on a state, or that the node said goodbye.
   *
   * @param standing UNREACHABLE, DEAD or LEFT
   * @param phi the fused suspicion, in steps of 0.01
   * @param observers how many agreed
   * @param kind the strongest evidence from any observer
   * @param silenceMillis how long it was silent
   */
  record Verdict(
      String subject,
      long incarnation,
      GossipedNodeState standing,
      double phi,
      int observers,
      AccusationKind kind,
      long silenceMillis)
      implements Rumour {
    @Override
    public int bytesMax() {
      return 1 + 1 + subject.length() + 9 + 1 + 3 + 2 + 1 + 9;
    }
  }

  /**
   * One observer's accusation. Receivers count it but never relay it.
   *
   * @param observer the accusing node
   * @param kind the evidence
   * @param phi the observer's own suspicion, in steps of 0.01
   * @param lastSequence the last beat that the observer heard, -1 for none
   * @param silenceMillis how long ago that was
   */
  record Accusation(
      String subject,
      long incarnation,
      String observer,
      AccusationKind kind,
      double phi,
      long lastSequence,
      long silenceMillis)
      implements Rumour {
    @Override
    public int bytesMax() {
      return 1 + 1 + subject.length() + 9 + 1 + observer.length() + 1 + 3 + 9 + 9;
    }
  }

  /**
   * Reports that an observer heard the subject, which cancels accusations based on earlier beats.
   *
   * @param observer the vouching node
   * @param sequence the last beat that it heard
   */
  record Vouch(String subject, long incarnation, String observer, long sequence) implements Rumour {
    @Override
    public int bytesMax() {
      return 1 + 1 + subject.length() + 9 + 1 + observer.length() + 9;
    }
  }

  /**
   * Asks other observers to probe the subject immediately, after a lost connection.
   *
   * @param observer the requesting node
   */
  record ProbeRequest(String subject, long incarnation, String observer) implements Rumour {
    @Override
    public int bytesMax() {
      return 1 + 1 + subject.length() + 9 + 1 + observer.length();
    }
  }

  /**
   * Reports that most of the subject's beats are lost. A refutation does not cancel this, because a
   * live node can still be hard to reach.
   *
   * <p>A node that names itself as the observer reports that it keeps pausing. It numbers these
   * reports in {@code sequence}, and sends a loss of 100 or, at the end, 0.
   *
   * @param incarnation identifies the subject's process; later refutations do not matter
   * @param observer the reporting node
   * @param sequence the last beat received, used to order reports
   * @param observers how many observers agreed; 0 for a single observer's report, which is counted
   *     but not relayed
   * @param lossPercent the loss rate, 1 to 100; 0 signals recovery
   */
  record Lossy(
      String subject,
      long incarnation,
      String observer,
      long sequence,
      int observers,
      int lossPercent)
      implements Rumour {
    /** Validates the loss rate. */
    public Lossy {
      if (lossPercent < 0 || lossPercent > 100) {
        throw new IllegalArgumentException("lossPercent must be 0 to 100, was " + lossPercent);
      }
    }

    /** Returns whether this is a node's report about its own pauses. */
    public boolean isAboutPauses() {
      return observer.equals(subject);
    }

    @Override
    public int bytesMax() {
      return 1 + 1 + subject.length() + 9 + 1 + observer.length() + 9 + 2 + 1;
    }

    @Override
    public String topic() {
      // Use a separate topic so that this never replaces a queued liveness rumour.
      return (isAboutPauses() ? "pausing " : "frail ") + subject;
    }
  }
}
