package io.phial.core.report;

/** What a stream carries between an access node and an owner. Immutable. */
public sealed interface Message {
  /**
   * A report on its way. Times are on the clock of the node that holds this object.
   *
   * @param origin the id of the access node
   * @param request what the owner repeats in its answer; 0 if nobody waits for one
   * @param readNanos when the access node read the input
   * @param waitedNanos how much earlier the client may have sent it, for example during a stall
   */
  record Delivery(String origin, long request, Report report, long readNanos, long waitedNanos)
      implements Message {
    /** Returns the earliest time at which the client may have sent the report. */
    public long earliestNanos() {
      return readNanos - waitedNanos;
    }
  }

  /** The reply to a request. */
  record Answer(long request, Reply reply) implements Message {}

  /** A reply that nobody waits for. The access node passes it on to the client. */
  record Notice(Sender to, Reply reply) implements Message {}
}
