package io.phial.node.access;

import io.phial.core.registry.ClientSpec;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.Endpoint;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Receives beats from clients that have neither a connection nor a session. Each beat carries the
 * client id and goes to the slot's owner. Thread-safe and non-blocking.
 */
public interface SessionlessBeatSink {
  /** The node that monitors a client. */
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

    /** No owner is known, because this node is not in a view yet. */
    record Nobody() implements Owner {}
  }

  /** Like {@link BeatSink#profiled}. Call it on the node that owns the client. */
  default ClientSpec profiled(ClientSpec spec, ClientTraits usage, boolean mayChoose) {
    return spec;
  }

  /** As {@link BeatSink#ceilingProblem}. */
  default @Nullable String ceilingProblem(ClientSpec spec, int quietMillis) {
    return null;
  }

  /** As {@link BeatSink#payloadBytesMax}. */
  default int payloadBytesMax(ClientSpec spec) {
    return Integer.MAX_VALUE;
  }

  /**
   * Records a failed probe of a client that this node owns, and lists the client if it is new.
   *
   * @param cause the address and what went wrong
   */
  default void probeFailed(ClientSpec spec, String cause) {}

  /** Returns the owner of a client's slot. */
  Owner ownerOf(String id);

  /**
   * Records a beat of a client that this node owns. The first beat registers the client.
   *
   * @param spec with session 0; an interval of 0 keeps what was declared before
   * @param protocol the protocol name, one lower-case word
   * @param payload the new payload, or empty to keep the previous one
   */
  Future<BeatSink.Registration> beat(ClientSpec spec, String protocol, byte[] payload);

  /** Records a beat, and counts a new id against the quotas of its host:port and token subject. */
  default Future<BeatSink.Registration> beat(
      ClientSpec spec, String protocol, byte[] payload, String address, String subject) {
    return beat(spec, protocol, payload);
  }

  /**
   * Starts a quiet period for a client that this node owns and that has just sent a beat. The next
   * beat ends the period.
   *
   * @param millis 1 to {@value io.phial.core.wire.BeatCodec#SILENCE_MILLIS_MAX}
   * @return false if the client is unknown
   */
  Future<Boolean> silent(String id, int millis);

  /** Records a goodbye of a client that this node owns. Completes with false if it is unknown. */
  Future<Boolean> goodbye(String id);

  /** Notes the host:port of a beat's sender, to report duplicate ids. Call it before the beat. */
  default void sentFrom(ClientSpec spec, String address) {}
}
