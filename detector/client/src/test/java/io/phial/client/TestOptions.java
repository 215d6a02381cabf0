package io.phial.client;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.protocol.ClientTraits;
import java.util.List;

/** Builds the options that tests of the state machines need. */
final class TestOptions {
  private static final long BACKGROUND_NANOS = 240_000_000_000L;

  private TestOptions() {}

  /** The options of a plain client. */
  static ProtocolOptions of(
      String id, List<Endpoint> nodes, Transport transport, long intervalNanos, long incarnation) {
    return new ProtocolOptions(
        id,
        nodes,
        transport,
        intervalNanos,
        false,
        incarnation,
        false,
        ClientTraits.NONE,
        BACKGROUND_NANOS,
        1,
        "");
  }

  static ProtocolOptions with(
      ProtocolOptions base,
      boolean manual,
      ClientTraits traits,
      long backgroundNanosMax,
      int answerEvery) {
    return new ProtocolOptions(
        base.id(),
        base.nodes(),
        base.transport(),
        base.intervalNanos(),
        base.leavesInterval(),
        base.incarnation(),
        manual,
        traits,
        backgroundNanosMax,
        answerEvery,
        base.payload());
  }

  static ProtocolOptions leavingInterval(ProtocolOptions base) {
    return new ProtocolOptions(
        base.id(),
        base.nodes(),
        base.transport(),
        base.intervalNanos(),
        true,
        base.incarnation(),
        base.manual(),
        base.traits(),
        base.backgroundNanosMax(),
        base.answerEvery(),
        base.payload());
  }
}
