package io.phial.client;

import static io.phial.common.Bounds.check;
import static io.phial.common.Nanos.HOUR;
import static io.phial.common.Nanos.MILLI;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.common.DurationText;
import io.phial.phi.model.PhiModel;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import java.util.List;

/**
 * The validated options of a client.
 *
 * @param id 1 to 128 bytes of printable UTF-8
 * @param nodes 1 to 64 nodes of one cluster; the first is tried first
 * @param transport UDP or TCP
 * @param intervalNanos the promised time between beats
 * @param leavesInterval whether the node chooses the interval from the profile
 * @param incarnation grows with every start of the client
 * @param manual whether only the program triggers beats
 * @param traits the traits that the client declares
 * @param backgroundNanosMax the longest background interval over TCP
 * @param answerEvery one in this many datagrams requests an ack, 1 to {@value #ANSWER_EVERY_MAX}
 * @param payload text sent with each beat that requests an ack; empty for none
 */
record ProtocolOptions(
    String id,
    List<Endpoint> nodes,
    Transport transport,
    long intervalNanos,
    boolean leavesInterval,
    long incarnation,
    boolean manual,
    ClientTraits traits,
    long backgroundNanosMax,
    int answerEvery,
    String payload) {
  static final int NODES_MAX = 64;
  static final int ANSWER_EVERY_MAX = 100;

  /** Caps the usual ack timeout of half an interval. */
  static final long ACK_TIMEOUT_NANOS_MAX = 1_000_000_000L;

  /** Caps the retry delay that a node can request. */
  static final long RETRY_AFTER_NANOS_MAX = HOUR;

  ProtocolOptions {
    nodes = List.copyOf(nodes);
    if (!ClientIds.isValid(id)) {
      throw new IllegalArgumentException("id " + ClientIds.problem(id));
    }
    check(!nodes.isEmpty() && nodes.size() <= NODES_MAX, "nodes", "1 to 64", nodes.size());
    check(
        !manual || transport == Transport.TCP, "transport", "TCP for manual heartbeats", transport);
    if (transport == Transport.TCP && intervalNanos > ClientIds.INTERVAL_MILLIS_MAX * MILLI) {
      check(
          intervalNanos <= PhiModel.INTERVAL_NANOS_MAX,
          "interval",
          "10ms to " + DurationText.exact(PhiModel.INTERVAL_NANOS_MAX),
          DurationText.exact(intervalNanos));
    } else {
      checkInterval("interval", intervalNanos);
    }
    boolean fits = incarnation >= 0 && incarnation <= 999_999_999_999_999_999L;
    check(fits, "incarnation", "0 to 999999999999999999", incarnation);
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

  /** Returns these options for the same nodes at their HTTP ports. */
  ProtocolOptions overHttp(List<Endpoint> apis) {
    return new ProtocolOptions(
        id,
        apis,
        transport,
        intervalNanos,
        leavesInterval,
        incarnation,
        manual,
        traits,
        backgroundNanosMax,
        answerEvery,
        payload);
  }

  /** Returns the interval to declare at registration, or 0 to let the node choose. */
  int declaredMillis() {
    return leavesInterval ? 0 : (int) (intervalNanos / MILLI);
  }

  /** Whether no profile may change the interval: there is a fixed timeout, or it exceeds a day. */
  boolean keepsInterval() {
    return traits.graceMillis() > 0 || intervalNanos > ClientIds.INTERVAL_MILLIS_MAX * MILLI;
  }
}
