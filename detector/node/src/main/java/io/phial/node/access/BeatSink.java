package io.phial.node.access;

import io.phial.core.registry.ClientSpec;
import io.phial.core.wire.ClientTraits;
import io.vertx.core.Context;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * Receives registrations and beats from the ingresses. Thread-safe and non-blocking, so any event
 * loop may call it.
 */
public interface BeatSink {
  /** The result of a registration. */
  sealed interface Registration {
    /**
     * The client is now monitored.
     *
     * @param session the handle for datagrams; 0 for connections
     * @param intervalMillis the interval that the node chose; 0 if the declared interval applies or
     *     the client is notified separately
     */
    record Accepted(int session, int intervalMillis) implements Registration {
      /** Accepts a client without choosing an interval. */
      public Accepted(int session) {
        this(session, 0);
      }
    }

    /**
     * The registration was rejected for now.
     *
     * @param reason one short sentence for the client
     * @param retryAfterMillis how long to wait before retrying
     */
    record Refused(String reason, int retryAfterMillis) implements Registration {}
  }

  /**
   * A handle for a client that is connected to this node and monitored here. Each id has one active
   * handle. Another {@link #connect} with the same id replaces it, and calls on the old handle are
   * ignored.
   */
  interface Connected {
    /** Records a beat. */
    void beat();

    /**
     * Records a beat and stores its payload as the client's latest.
     *
     * @param payload within the configured size limit; must not be modified afterwards
     */
    void beat(byte[] payload);

    /**
     * Records a beat that announces a quiet period. During that period, neither silence nor a
     * closed connection causes a verdict. The next beat ends the period.
     *
     * @param millis 1 to {@value io.phial.core.wire.BeatCodec#SILENCE_MILLIS_MAX}
     */
    void silent(int millis);

    /** Throws if the client's profile forbids this quiet period. Call it before {@link #silent}. */
    default void checkQuiet(int millis) throws BeatUrlParameters.Unreadable {}

    /**
     * Reports that the client is seen to use a shorter interval than it registered with. Counts as
     * a beat.
     *
     * @param intervalMillis above 0
     */
    void keeps(int intervalMillis);

    /** Reports that the connection closed without a goodbye. */
    void closed();

    /**
     * Reports that the connection closed after a redirect. The close causes no verdict, but this
     * node monitors the client's silence until another node hears from it.
     */
    void moving();

    /** Records a goodbye. */
    void goodbye();

    /** Records a goodbye with a reason, which may be empty. By default, the reason is ignored. */
    default void goodbye(String how) {
      goodbye();
    }

    /**
     * Records the agent's report that the client's process is gone.
     *
     * @param how a human-readable explanation; may be empty
     */
    void gone(String how);

    /**
     * Sets the client's payload, which is kept while the connection is open.
     *
     * @param text 1 to 64 printable ASCII characters
     */
    void payload(String text);

    /**
     * Forgets the client on this node without a verdict. Used when an anonymous connection declares
     * an id and when the ingress stops.
     */
    void dropped();
  }

  /** Callbacks from the node to a connection. They run on any thread and must not block. */
  @FunctionalInterface
  interface Listener {
    /**
     * Called when the node has no capacity for the client, at most once per registration.
     *
     * @param client the client as registered; the connection may have declared other values since
     */
    void refused(ClientSpec client, Registration.Refused refusal);

    /** Called when another connection, on any node, has taken over the client's id. */
    default void takenOver() {}

    /** Called when an anonymous client beats again after it was SUSPECT or DEAD. */
    default void recovered() {}

    /**
     * Returns true if the connection already registered the client and is only updating it. Called
     * only during {@link #connect}.
     */
    default boolean isKnown() {
      return false;
    }

    /**
     * Returns true if the client's interval is a keep-alive, that is, an upper bound on its
     * silence. Earlier messages then do not indicate a shorter interval.
     */
    default boolean isKeepAlive() {
      return false;
    }

    /**
     * Asks the client to switch to another interval. Repeated after each beat until the client
     * complies. Called only for clients that accept interval changes.
     *
     * @param client the client as registered; this call does not apply to later declarations
     */
    default void interval(ClientSpec client, int millis) {}

    /** Returns the client's address as host:port, or an empty string if unknown. */
    default String address() {
      return "";
    }

    /** Returns the subject of the client's token or certificate, or an empty string. */
    default String subject() {
      return "";
    }

    /** Returns the protocol name, one lower-case word. */
    default String protocol() {
      return "tcp";
    }
  }

  /**
   * Registers a client that is connected to this node. Counts as a beat. The node accepts it as
   * long as there is capacity, and the handle is usable immediately.
   *
   * @param spec with session 0
   * @param listener receives rejections, takeovers and interval changes
   */
  Connected connect(ClientSpec spec, Listener listener);

  /** Registers a UDP client with the owner of its slot, which may be another node. */
  Future<Registration> register(ClientSpec spec);

  /** Like {@link #register(ClientSpec)}, with the sender's host:port to report duplicate ids. */
  default Future<Registration> register(ClientSpec spec, String address) {
    return register(spec);
  }

  /** Like {@link #register(ClientSpec, String)}, with the token's subject, which has a quota. */
  default Future<Registration> register(ClientSpec spec, String address, String subject) {
    return register(spec, address);
  }

  /**
   * Batches the beats and goodbyes of one event loop. Each comes with the ticket that authenticated
   * it, which is 0 on an open node. Not thread-safe.
   */
  interface Datagrams {
    /**
     * Returns false while this node does not know who judges the session. Its datagrams must then
     * go unacknowledged, so that the client tries another node.
     */
    boolean canRoute(int session);

    /**
     * Records an authenticated beat. It takes effect no later than the next {@link #flush}.
     *
     * @return false if the session is definitely unknown, so the client should register again
     */
    boolean beat(int session, long ticket, int sequence);

    /**
     * Records an authenticated beat with a payload.
     *
     * @param payload 1 to 64 bytes; must not be modified afterwards
     */
    default boolean beat(int session, long ticket, int sequence, byte[] payload) {
      return beat(session, ticket, sequence);
    }

    /**
     * Records an authenticated beat that announces a quiet period.
     *
     * @param millis 0 to {@value io.phial.core.wire.BeatCodec#SILENCE_MILLIS_MAX}
     */
    boolean silent(int session, long ticket, int sequence, int millis);

    /** Records an authenticated goodbye. It is batched like a beat. */
    void goodbye(int session, long ticket, int sequence);

    /** Delivers the current batch. */
    void flush();
  }

  /** Creates a batch for the datagrams that one event loop reads. */
  Datagrams datagrams(Context loop);

  /**
   * Returns the address to redirect this client to.
   *
   * @return host:port of the slot owner's plain TCP port, or null if the owner is this node or
   *     unknown
   */
  @Nullable String elsewhere(String id);

  /**
   * Applies the client's zone and profile. The profile is the one whose prefix matches its id, or
   * else the one it names. A name that does not apply is counted and ignored.
   *
   * @param mayChoose true if the node may override the declared interval
   * @return the client with its profile number and effective interval
   */
  ClientSpec profiled(ClientSpec spec, ClientTraits usage, boolean mayChoose);

  /**
   * Returns the longest interval of the client's profile in nanoseconds, or 0 without a profile.
   */
  default long longestIntervalNanos(ClientSpec spec) {
    return 0;
  }

  /** Returns why the client's profile forbids its schedule or this quiet time, or null. */
  default @Nullable String ceilingProblem(ClientSpec spec, int quietMillis) {
    return null;
  }

  /** Returns the longest quiet time that the client's profile allows, in milliseconds. */
  default long quietMillisMax(ClientSpec spec) {
    return Long.MAX_VALUE;
  }

  /** Returns the client's payload size limit. The node-wide limit also applies. */
  default int payloadBytesMax(ClientSpec spec) {
    return Integer.MAX_VALUE;
  }

  /**
   * Returns the delay before a client's first beat in milliseconds, chosen to spread beats evenly.
   */
  int firstBeatMillis(int intervalMillis);

  /** Returns the interval in milliseconds to assign to a client that declared the given one. */
  int intervalMillis(long declaredNanos);

  /**
   * Returns the interval in milliseconds to include in a beat's acknowledgement.
   *
   * @param sequence the beat's sequence number
   * @return 0 to include none
   */
  default int ackIntervalMillis(int session, int sequence) {
    return 0;
  }
}
