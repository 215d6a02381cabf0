package io.phial.node.access;

import io.phial.core.registry.ClientSpec;
import io.phial.core.wire.ClientTraits;
import io.vertx.core.Context;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * What the ingresses tell the node about clients. Thread-safe; every call returns at once and may
 * be made from any event loop.
 */
public interface BeatSink {
  /** The result of a registration. */
  sealed interface Registration {
    /**
     * The client is judged from now on.
     *
     * @param session the handle for datagrams; 0 for connections
     * @param intervalMillis what the node chose for it to keep from now on; 0 when it keeps what it
     *     declared, or is told by other means
     */
    record Accepted(int session, int intervalMillis) implements Registration {
      /** Nothing is said about its interval. */
      public Accepted(int session) {
        this(session, 0);
      }
    }

    /**
     * Not now.
     *
     * @param reason for the client, one short sentence
     * @param retryAfterMillis when to try again
     */
    record Refused(String reason, int retryAfterMillis) implements Registration {}
  }

  /**
   * A client whose connection lives here; it is judged here. One handle per id is in force: {@link
   * #connect} of the same id replaces the one before, whose calls change nothing from then on.
   */
  interface Connected {
    /** It beat. */
    void beat();

    /**
     * It beat and said something, which is kept as its latest word.
     *
     * @param payload within the bound that is configured; not changed afterwards
     */
    void beat(byte[] payload);

    /**
     * It beat and announced that nothing will be heard of it for a while, which is no reason for a
     * verdict. Nor is the end of its connection in that time; its next beat ends it.
     *
     * @param millis 1 to {@value io.phial.core.wire.BeatCodec#SILENCE_MILLIS_MAX}
     */
    void silent(int millis);

    /**
     * It has shown that it keeps a shorter interval than it may have promised. Counts as a beat.
     *
     * @param intervalMillis above 0
     */
    void keeps(int intervalMillis);

    /** Its connection ended without a goodbye. */
    void closed();

    /**
     * Its connection ended because it was told to go elsewhere: no verdict for that, but it is
     * judged by its silence here until another node hears of it.
     */
    void moving();

    /** It said goodbye. */
    void goodbye();

    /**
     * Its process is gone, as who beats for it has seen.
     *
     * @param how it was seen, for people; may be empty
     */
    void gone(String how);

    /**
     * What it says about itself now; kept for as long as its connection lives.
     *
     * @param text 1 to 64 printable ASCII characters
     */
    void payload(String text);

    /**
     * This connection does not speak for it any more, which says nothing about its life: forget it
     * here without a verdict. An anonymous connection has named itself, or this ingress stops.
     */
    void dropped();
  }

  /** What the node tells a connection. Called on any thread, and must return at once. */
  @FunctionalInterface
  interface Listener {
    /**
     * There is no room for its client; called at most once for each registration.
     *
     * @param client as it was registered: its connection may have declared something else since
     */
    void refused(ClientSpec client, Registration.Refused refusal);

    /** Another connection, here or at another node, speaks for its client from now on. */
    default void takenOver() {}

    /**
     * True when its connection has registered the client before, and only declares more of it.
     * Asked during {@link #connect} only.
     */
    default boolean isKnown() {
      return false;
    }

    /**
     * True when the interval of its client is a keep alive: the longest silence that it promises,
     * and nothing that it says sooner tells of another pace.
     */
    default boolean isKeepAlive() {
      return false;
    }

    /**
     * Its client should beat at another interval from now on; told again after each beat until it
     * does. Only for clients whose terms say that they follow.
     *
     * @param client as it was registered: what it declared since is not answered by this
     */
    default void interval(ClientSpec client, int millis) {}

    /** How its beats travel, one lower-case word. */
    default String protocol() {
      return "tcp";
    }
  }

  /**
   * Registers a client of a connection that lives here. Never refused while there is room; the
   * handle works at once and beats may follow without waiting. Counts as a beat.
   *
   * @param spec with session 0
   * @param listener told what becomes of the connection's claim
   */
  Connected connect(ClientSpec spec, Listener listener);

  /** Registers a client that sends datagrams at the owner of its slot, wherever that is. */
  Future<Registration> register(ClientSpec spec);

  /**
   * Beats and goodbyes of one event loop, handed over in batches. Not thread-safe: for that loop
   * only.
   */
  interface Datagrams {
    /**
     * A beat whose MAC was right; it counts from the next {@link #flush} on at the latest.
     *
     * @return false when the session is known to be unknown: the client should register again
     */
    boolean beat(int session, int sequence);

    /**
     * A beat with a payload whose MAC was right; as a beat.
     *
     * @param payload 1 to 64 bytes, not changed afterwards
     */
    default boolean beat(int session, int sequence, byte[] payload) {
      return beat(session, sequence);
    }

    /**
     * An announcement of silence whose MAC was right; as a beat.
     *
     * @param millis 0 to {@value io.phial.core.wire.BeatCodec#SILENCE_MILLIS_MAX}
     */
    boolean silent(int session, int sequence, int millis);

    /** A goodbye whose MAC was right; as a beat. */
    void goodbye(int session, int sequence);

    /** Hands over what has gathered. */
    void flush();
  }

  /** A way for the datagrams of an event loop; for a socket that reads many at a time. */
  Datagrams datagrams(Context loop);

  /**
   * Where a connection of this client is better served.
   *
   * @return host:port of the plain TCP port of the owner of its slot, or null when that is this
   *     node or not known
   */
  @Nullable String elsewhere(String id);

  /**
   * Gives a client the zone that it names, and its profile: the one that it names, or else the one
   * that claims the beginning of its id; a name that nobody knows is counted and means none.
   *
   * @param mayChoose true when the client can be told another interval than it declares
   * @return the client with the number of its profile and the interval to keep
   */
  ClientSpec profiled(ClientSpec spec, ClientTraits usage, boolean mayChoose);

  /** The longest interval that clients of its profile keep, in nanoseconds; 0 without a profile. */
  default long longestIntervalNanos(ClientSpec spec) {
    return 0;
  }

  /** The longest payload of a client; what the configuration allows for all is another bound. */
  default int payloadBytesMax(ClientSpec spec) {
    return Integer.MAX_VALUE;
  }

  /** When the first beat of a client is due, in milliseconds from now: spreads them evenly. */
  int firstBeatMillis(int intervalMillis);

  /** The interval that a client of this declared interval is told to keep, in milliseconds. */
  int intervalMillis(long declaredNanos);

  /**
   * The interval that the acknowledgement of a beat should mention, in milliseconds.
   *
   * @param sequence the counter of the beat
   * @return 0 to say nothing
   */
  default int ackIntervalMillis(int session, int sequence) {
    return 0;
  }
}
