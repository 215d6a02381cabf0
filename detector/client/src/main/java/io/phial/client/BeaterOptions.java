package io.phial.client;

import static io.phial.core.Bounds.check;

import io.phial.core.registry.Transport;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.Endpoint;
import java.util.List;

/**
 * Everything a client needs to know; checked before anything starts.
 *
 * @param id 1 to 128 printable characters without blanks
 * @param nodes 1 to 64 nodes of one cluster; the first is tried first
 * @param transport how beats travel
 * @param intervalNanos the promised time between beats
 * @param leavesInterval the interval is not declared where a node can choose one by the profile
 * @param incarnation grows with every start of the client
 * @param manual beats are sent when the program says so, never by themselves
 * @param usage what the client says of its kind and use
 * @param backgroundNanosMax over a connection, beats may be this far apart in the background
 * @param answerEvery of so many datagrams one asks for an answer, 1 to {@value #ANSWER_EVERY_MAX}
 * @param payload what each datagram that asks for an answer carries, in ASCII; empty for nothing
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

  /** A beat is repeated after half an interval, but not later than this. */
  static final long ACK_TIMEOUT_NANOS_MAX = 1_000_000_000L;

  /** However long a node asks a client to stay away, it tries again after this. */
  static final long RETRY_AFTER_NANOS_MAX = 3_600_000_000_000L;

  private static final long MILLI = 1_000_000L;

  BeaterOptions {
    nodes = List.copyOf(nodes);
    if (!ClientIds.isValid(id)) {
      throw new IllegalArgumentException(
          "id must be 1 to 128 printable characters without blanks, not tcp:, was '" + id + "'");
    }
    if (transport == Transport.TCP && id.indexOf('=') >= 0) {
      throw new IllegalArgumentException("id must be without = for TCP, was '" + id + "'");
    }
    check(!nodes.isEmpty() && nodes.size() <= NODES_MAX, "nodes", "1 to 64", nodes.size());
    check(!manual || transport == Transport.TCP, "transport", "TCP for manual beats", transport);
    checkInterval("interval", intervalNanos);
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

  private static void checkInterval(String name, long nanos) {
    boolean valid = nanos >= MILLI && ClientIds.isInterval(nanos / MILLI);
    check(valid, name, "10 ms to 24 h", nanos + " ns");
  }

  /** Options with the defaults for everything else. */
  static BeaterOptions of(
      String id, List<Endpoint> nodes, Transport transport, long intervalNanos, long incarnation) {
    return new BeaterOptions(
        id,
        nodes,
        transport,
        intervalNanos,
        false,
        incarnation,
        false,
        ClientTraits.NONE,
        240_000 * MILLI,
        1,
        "");
  }

  /** The same with what few programs choose. */
  BeaterOptions with(boolean manual, ClientTraits usage, long backgroundNanosMax, int answerEvery) {
    return copy(leavesInterval, manual, usage, backgroundNanosMax, answerEvery, payload);
  }

  /** The same with something to say in each datagram. */
  BeaterOptions saying(String words) {
    return copy(leavesInterval, manual, usage, backgroundNanosMax, answerEvery, words);
  }

  /** The same, beating at this interval only until a node has chosen another one. */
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

  /** What a registration declares, in milliseconds; 0 to leave it to the node. */
  int declaredMillis() {
    return leavesInterval ? 0 : (int) (intervalNanos / MILLI);
  }
}
