package io.phial.node.access;

import io.phial.core.registry.ClientSpec;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.Endpoint;
import io.vertx.core.Future;

/**
 * For clients that have neither a connection nor a session: each beat names them and goes to the
 * owner of their slot. Thread-safe; nothing blocks.
 */
public interface SessionlessBeatSink {
  /** Who judges a client. */
  sealed interface Owner {
    /** This node. */
    record Here() implements Owner {}

    /**
     * Another node.
     *
     * @param node its id
     * @param http its API
     */
    record There(String node, Endpoint http) implements Owner {}

    /** Nobody yet: this node is in no view. */
    record Nobody() implements Owner {}
  }

  /** As {@link BeatSink#profiled}; for where the client is judged. */
  default ClientSpec profiled(ClientSpec spec, ClientTraits usage, boolean mayChoose) {
    return spec;
  }

  /** As {@link BeatSink#payloadBytesMax}. */
  default int payloadBytesMax(ClientSpec spec) {
    return Integer.MAX_VALUE;
  }

  /** The owner of the slot of an id. */
  Owner ownerOf(String id);

  /**
   * Takes a beat of a client that this node owns; the first one registers it.
   *
   * @param spec with session 0; an interval of 0 keeps what was declared before
   * @param protocol how the beat came, one lower-case word
   * @param payload may be empty: then the last one stays
   */
  Future<BeatSink.Registration> beat(ClientSpec spec, String protocol, byte[] payload);

  /**
   * A client that this node owns, and that has just beaten, announced that nothing will be heard of
   * it for a while. Its next beat ends that.
   *
   * @param millis 1 to {@value io.phial.core.wire.BeatCodec#SILENCE_MILLIS_MAX}
   * @return false when this node does not know it
   */
  Future<Boolean> silent(String id, int millis);

  /** Takes a goodbye of a client that this node owns; false when it does not know it. */
  Future<Boolean> goodbye(String id);
}
