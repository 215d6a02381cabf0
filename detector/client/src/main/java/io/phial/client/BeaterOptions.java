package io.phial.client;

import static io.phial.core.Bounds.check;

import io.phial.core.DurationText;
import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.Endpoint;
import java.util.List;

/**
 * The validated options of a client.
 *
 * @param id 1 to 128 printable characters without spaces
 * @param nodes 1 to 64 nodes of one cluster; the first is tried first
 * @param transport UDP or TCP
 * @param intervalNanos the promised time between beats
 * @param leavesInterval whether the node chooses the interval from the profile
 * @param incarnation grows with every start of the client
 * @param manual whether only the program triggers beats
 * @param usage the traits that the client declares
 * @param backgroundNanosMax the longest background interval over TCP
 * @param answerEvery one in this many datagrams requests an ack, 1 to {@value #ANSWER_EVERY_MAX}
 * @param payload ASCII text sent with each beat that requests an ack; empty for none
 */
record BeaterOptions(
    String id,
    List<Endpoint> nodes,
    Transport transport,
    long intervalNanos,
    boolean leavesInterval,
    long incarnation,
    boolean manual,
    ClientTraits usage,
    long backgroundNanosMax,
    int answerEvery,
    String payload) {
  static final int NODES_MAX = 64;
  static final int ANSWER_EVERY_MAX = 100;

  /** Caps the usual ack timeout of half an interval. */
  static final long ACK_TIMEOUT_NANOS_MAX = 1_000_000_000L;

  /** Caps the retry delay that a node can request. */
  static final long RETRY_AFTER_NANOS_MAX = 3_600_000_000_000L;

  private static final long MILLI = 1_000_000L;

  BeaterOptions {
    nodes = List.copyOf(nodes);
    if (!ClientIds.isAsciiWord(id)) {
      throw new IllegalArgumentException(
          "id must be 1 to 128 printable characters without spaces and must not start"
              + " with tcp:, was '"
              + id
              + "'");
    }
    if (transport == Transport.TCP && id.indexOf('=') >= 0) {
      throw new IllegalArgumentException("id must not contain = over TCP, was '" + id + "'");
    }
    check(!nodes.isEmpty() && nodes.size() <= NODES_MAX, "nodes", "1 to 64", nodes.size());
    check(!manual || transport == Transport.TCP, "transport", "TCP for manual beats", transport);
    if (transport == Transport.TCP && usage.graceMillis() > 0) {
      check(
          ClientIds.isJobTime(intervalNanos / MILLI),
          "interval",
          "10ms to 31d",
          DurationText.exact(intervalNanos));
    } else {
      checkInterval("interval", intervalNanos);
    }
    if (incarnation < 0 || incarnation > 999_999_999_999_999_999L) {
      throw new IllegalArgumentException(
          "incarnation must be 0 to 999999999999999999, was " + incarnation);
    }
    checkInterval("backgroundInterval", backgroundNanosMax);
    check(
        answerEvery >= 1 && answerEvery <= ANSWER_EVERY_MAX,
        "answerEvery",
        "1 to 100",
        answerEvery);
  }

  static void checkInterval(String name, long nanos) {
    boolean valid = nanos >= MILLI && ClientIds.isInterval(nanos / MILLI);
    check(valid, name, "10ms to 24h", DurationText.exact(nanos));
  }

  /** Options with the defaults for everything else. */
  static BeaterOptions of(
      String id, List<Endpoint> nodes, Transport transport, long intervalNanos, long incarnation) {
    return of(id, nodes, transport, intervalNanos, incarnation, ClientTraits.NONE);
  }

  static BeaterOptions of(
      String id,
      List<Endpoint> nodes,
      Transport transport,
      long intervalNanos,
      long incarnation,
      ClientTraits usage) {
    return new BeaterOptions(
        id,
        nodes,
        transport,
        intervalNanos,
        false,
        incarnation,
        false,
        usage,
        240_000 * MILLI,
        1,
        "");
  }

  /** Returns a copy with the less common options set. */
  BeaterOptions with(boolean manual, ClientTraits usage, long backgroundNanosMax, int answerEvery) {
    return copy(leavesInterval, manual, usage, backgroundNanosMax, answerEvery, payload);
  }

  /** Returns a copy with this payload. */
  BeaterOptions saying(String words) {
    return copy(leavesInterval, manual, usage, backgroundNanosMax, answerEvery, words);
  }

  /** Returns a copy that uses its interval only until a node chooses another. */
  BeaterOptions leavingInterval() {
    return copy(true, manual, usage, backgroundNanosMax, answerEvery, payload);
  }

  private BeaterOptions copy(
      boolean leavesInterval,
      boolean manual,
      ClientTraits usage,
      long backgroundNanosMax,
      int answerEvery,
      String payload) {
    return new BeaterOptions(
        id,
        nodes,
        transport,
        intervalNanos,
        leavesInterval,
        incarnation,
        manual,
        usage,
        backgroundNanosMax,
        answerEvery,
        payload);
  }

  /** Returns the interval to declare at registration, or 0 to let the node choose. */
  int declaredMillis() {
    return leavesInterval ? 0 : (int) (intervalNanos / MILLI);
  }

  boolean isJob() {
    return usage.graceMillis() > 0;
  }
}
