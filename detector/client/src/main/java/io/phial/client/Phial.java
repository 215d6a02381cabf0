package io.phial.client;

import io.phial.core.registry.Transport;
import io.phial.core.wire.BeatCodec;
import io.phial.core.wire.BeatLine;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.Endpoint;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A heart-beating client. From {@link #connect} on it beats by itself until it is closed:
 *
 * <pre>{@code
 * try (Phial phial = Phial.connect("worker-7", "10.0.0.1:7070", "10.0.0.2:7070")) {
 *   work();
 * }
 * }</pre>
 *
 * <p>And with all that can be said:
 *
 * <pre>{@code
 * Phial phone =
 *     Phial.builder()
 *         .id("phone-7")
 *         .nodes(List.of(Endpoint.parse("10.0.0.1:7070"), Endpoint.parse("10.0.0.2:7070")))
 *         .transport(Transport.TCP)
 *         .interval(Duration.ofSeconds(30))
 *         .profile("im")
 *         .listener(
 *             new ConnectionStatusListener() {
 *               @Override
 *               public void onRedirected(Endpoint from, Endpoint to) {
 *                 log("beats go to " + to);
 *               }
 *             })
 *         .connect();
 * phone.background(true);
 * }</pre>
 *
 * <p>All clients of a process share one daemon thread. Thread-safe.
 */
public final class Phial implements AutoCloseable {
  private static final long ANSWER_WAIT_MILLIS = 2_000;

  private final String id;
  private final ClientChannel channel;
  private final CountDownLatch registered;
  private final boolean manual;

  private Phial(String id, ClientChannel channel, CountDownLatch registered, boolean manual) {
    this.id = id;
    this.manual = manual;
    this.channel = channel;
    this.registered = registered;
  }

  /**
   * Starts a client that beats once a second by datagrams.
   *
   * @param id its name, 1 to 128 printable ASCII characters without blanks
   * @param nodes host:port of 1 to 64 nodes of the cluster, the favourite first
   * @throws IllegalArgumentException when one of them is none; nothing was started
   */
  public static Phial connect(String id, String... nodes) {
    return builder().id(id).nodes(Stream.of(nodes).map(Endpoint::parse).toList()).connect();
  }

  /** Starts to describe a client. */
  public static Builder builder() {
    return new Builder();
  }

  /** The id that it beats under. */
  public String id() {
    return id;
  }

  /** How it stands with the cluster now. */
  public ConnectionStatus status() {
    return channel.status();
  }

  /**
   * Waits for the first registration. Not needed before anything, but a good place to find out that
   * an address is wrong.
   *
   * @return false when the limit was reached first; {@link ConnectionStatus#problem} tells why
   */
  public boolean awaitRegistered(Duration limit) throws InterruptedException {
    return registered.await(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Says whether anybody looks at the program. In the background beats are further apart, to spare
   * the battery: over datagrams as far as the profile says ({@link Builder#profile}); over a
   * connection up to {@link Builder#backgroundInterval}, as far as the network permits, which the
   * client finds out and remembers for each network. Never blocks.
   */
  public void background(boolean value) {
    channel.submit(() -> channel.beater().background(value, System.nanoTime()));
  }

  /**
   * Announces that nothing will be heard of the program until an instant: its device sleeps, or a
   * new version of it is started. The cluster gives no verdict before that, and expects the client
   * within an interval after it; when it does not return, it is DEAD as after any silence.
   *
   * <p>The client beats again by itself when the time has come. {@link #close} says no goodbye
   * meanwhile, so that a program may end and its successor, of the same id, take over in time. An
   * instant that has passed ends a silence early.
   *
   * <p>Waits for an acknowledgement up to two seconds, but not when called from a listener. Without
   * one the client goes on announcing the silence with every beat.
   *
   * @param until at most 24 h from now
   * @return true when the cluster knows of it, so that the device may go to sleep
   * @throws IllegalArgumentException when it is further away; nothing was announced
   * @throws IllegalStateException when the client uses manual beats; nothing was announced
   */
  public boolean quietUntil(Instant until) {
    if (manual) {
      throw new IllegalStateException("beats must not be manual, id=" + id);
    }
    Duration left = Duration.between(Instant.now(), until);
    if (left.toSeconds() >= BeatCodec.SILENCE_MILLIS_MAX / 1_000) {
      throw new IllegalArgumentException("until must be at most 24 h from now, was " + until);
    }
    CountDownLatch announced = new CountDownLatch(1);
    long end = left.isNegative() ? 0 : until.toEpochMilli();
    AnnouncedSilence silence =
        new AnnouncedSilence(end, System::currentTimeMillis, announced::countDown);
    channel.submit(() -> channel.beater().quiet(silence, System.nanoTime()));
    try {
      return !channel.loop().isLoopThread()
          && announced.await(ANSWER_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Beats now; only for a client with {@link Builder#manual manual} beats. Never blocks. */
  public void beat() {
    beat("");
  }

  /**
   * Beats now and tells something about the program; only for a client with {@link Builder#manual
   * manual} beats. Never blocks.
   *
   * @param payload up to 64 printable ASCII characters without blanks; empty for nothing new
   * @throws IllegalArgumentException when the payload is none; nothing was sent
   * @throws IllegalStateException when the client beats by itself
   */
  public void beat(String payload) {
    requireManual();
    requirePayload(payload);
    channel.submit(() -> channel.beater().beat(payload, System.nanoTime()));
  }

  /**
   * Says that the program this client beats for is gone, so that the cluster lists it as DEAD at
   * once, and stops. Waits for that up to two seconds. For who beats for another process, over TCP.
   *
   * @param how it was seen, for people; cut after 100 characters
   * @throws IllegalStateException when the client does not use manual beats; nothing was said
   */
  public void gone(String how) {
    requireManual();
    channel.submit(() -> channel.beater().gone(how, System.nanoTime()));
    awaitEnd();
  }

  /**
   * Leaves the program, which lives, to the next one who beats for it, and stops: the cluster gives
   * no verdict until then, or until a limit. Waits for that up to two seconds. For who beats for
   * another process, over TCP.
   *
   * @param limit how long that may take, 10 ms to 24 h
   * @throws IllegalArgumentException when it is another; nothing was said
   * @throws IllegalStateException when the client does not use manual beats; nothing was said
   */
  public void handOver(Duration limit) {
    requireManual();
    if (limit.compareTo(Duration.ofMillis(10)) < 0 || limit.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException("limit must be 10 ms to 24 h, was " + limit);
    }
    channel.submit(() -> channel.beater().handOver((int) limit.toMillis(), System.nanoTime()));
    awaitEnd();
  }

  private static void requirePayload(String payload) {
    if (!BeatLine.isPayload(payload)) {
      throw new IllegalArgumentException(
          "payload must be at most 64 printable characters without blanks, was " + payload);
    }
  }

  private void requireManual() {
    if (!manual) {
      throw new IllegalStateException("beats must be manual, id=" + id);
    }
  }

  /**
   * Says goodbye, so that the cluster lists this client as LEFT, and stops; after {@link
   * #quietUntil} it only stops. Waits for that up to two seconds, but not when called from a
   * listener. Further calls do nothing.
   */
  @Override
  public void close() {
    channel.submit(() -> channel.beater().goodbye(System.nanoTime()));
    awaitEnd();
  }

  private void awaitEnd() {
    if (channel.loop().isLoopThread()) {
      return;
    }
    try {
      if (!channel.ended().await(ANSWER_WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
        abandon();
      }
    } catch (InterruptedException e) {
      abandon();
      Thread.currentThread().interrupt();
    }
  }

  /** Stops without a goodbye, as a crash would: the cluster sees silence or a closed connection. */
  public void abandon() {
    channel.loop().execute(channel::abandon);
  }

  /** Describes a client. Not thread-safe. */
  public static final class Builder {
    private String id = "";
    private List<Endpoint> nodes = List.of();
    private Transport transport = Transport.UDP;
    private @Nullable Duration interval;
    private @Nullable Long incarnation;
    private ConnectionStatusListener listener = new ConnectionStatusListener() {};
    private RandomGenerator random = new SplittableRandom();
    private boolean manual;
    private String profile = "";
    private String zone = "";
    private Duration backgroundInterval = Duration.ofMinutes(4);
    private int answerEvery = 1;

    private Builder() {}

    /** Its name: 1 to 128 printable ASCII characters without blanks. Needed. */
    public Builder id(String value) {
      id = value;
      return this;
    }

    /**
     * Nodes of the cluster, at their port for the transport, the favourite first. 1 to 64; needed.
     * Here, unlike elsewhere, a host may be a name: it is looked up when needed, on a thread of its
     * own, and stands for all its addresses, which are tried one after the other.
     */
    public Builder nodes(List<Endpoint> value) {
      nodes = List.copyOf(value);
      return this;
    }

    /** How beats travel; datagrams if not given. */
    public Builder transport(Transport value) {
      transport = value;
      return this;
    }

    /**
     * The promised time between beats, 10 ms to 24 h. If not given, the cluster chooses it for a
     * {@link #profile}, by the profile's wanted time of detection; else, and for {@link #manual}
     * beats, it is 1 s.
     */
    public Builder interval(Duration value) {
      interval = value;
      return this;
    }

    /**
     * What kind of client it is, a name that the cluster knows: {@code game}, {@code service},
     * {@code im}, {@code iot} or a further one. The cluster then chooses the interval and changes
     * it with losses and load, but for {@link #manual} beats.
     *
     * @throws IllegalArgumentException when it is not 1 to 16 of a-z, 0-9 and -
     */
    public Builder profile(String value) {
      if (!ClientTraits.isProfile(value)) {
        throw new IllegalArgumentException("profile must be 1 to 16 of a-z, 0-9 and -");
      }
      profile = value;
      return this;
    }

    /**
     * Failure domain that it shares with others, such as a rack, a site or an availability zone.
     * When many clients of a zone fall silent together, they are SUSPECT at once but DEAD slowly:
     * the zone's network is likelier than their deaths.
     *
     * @throws IllegalArgumentException when it is not 1 to 64 of A-Z, a-z, 0-9 and . _ -
     */
    public Builder zone(String value) {
      if (!ClientTraits.isZone(value)) {
        throw new IllegalArgumentException("zone must be 1 to 64 of A-Z, a-z, 0-9 and . _ -");
      }
      zone = value;
      return this;
    }

    /**
     * The longest time between beats over a connection while in the background; 4 min if not given.
     */
    public Builder backgroundInterval(Duration value) {
      backgroundInterval = value;
      return this;
    }

    /**
     * Of so many datagrams only one asks for an answer, 1 to 100; 1 if not given. Saves the node
     * most of its work and a phone's radio half of its packets; a node that is gone is noticed that
     * many intervals later. Whatever the node has to say still comes at once.
     */
    public Builder answerEvery(int beats) {
      answerEvery = beats;
      return this;
    }

    /**
     * Grows with every start of the client; the time in milliseconds at {@link #connect} if not
     * given.
     */
    public Builder incarnation(long value) {
      incarnation = value;
      return this;
    }

    /**
     * Beats only when {@link Phial#beat()} is called, which should be once an interval: for who
     * beats for another program. Needs TCP. Without a call nothing is sent, not even a connection
     * is made.
     */
    public Builder manual() {
      manual = true;
      return this;
    }

    /** Is told how the client stands. */
    public Builder listener(ConnectionStatusListener value) {
      listener = value;
      return this;
    }

    /** The source of pauses, phases and nonces; used on the beat thread only. */
    public Builder random(RandomGenerator value) {
      random = value;
      return this;
    }

    /**
     * Starts the client; returns at once.
     *
     * @throws IllegalArgumentException when an option is out of its bounds; nothing was started
     */
    public Phial connect() {
      BeaterOptions options = options();
      CountDownLatch registered = new CountDownLatch(1);
      ConnectionStatusListener guarded = new GuardedListener(listener, registered::countDown);
      BeatLoop loop = BeatLoop.shared();
      ClientChannel channel =
          switch (transport) {
            case UDP -> new UdpChannel(loop, options, guarded, random);
            case TCP -> new TcpChannel(loop, options, guarded, random);
          };
      loop.execute(() -> channel.start(System.nanoTime()));
      return new Phial(id, channel, registered, manual);
    }

    /**
     * Describes a datagram client that runs on the caller's clock, thread and network. Returns at
     * once; {@link DrivenClient#start} begins.
     *
     * @param network takes what it sends
     * @throws IllegalArgumentException when an option is out of its bounds, or the transport is not
     *     UDP
     */
    public DrivenClient driven(DrivenClient.Network network) {
      return driven(network, "");
    }

    /**
     * The same with a fixed payload in every beat that asks for an answer.
     *
     * @param network takes what it sends
     * @param payload up to 64 printable ASCII characters without blanks; empty for none
     */
    public DrivenClient driven(DrivenClient.Network network, String payload) {
      requirePayload(payload);
      if (transport != Transport.UDP) {
        throw new IllegalArgumentException("transport must be UDP, was " + transport);
      }
      return new DrivenClient(
          options().saying(payload), new GuardedListener(listener, () -> {}), random, network);
    }

    private BeaterOptions options() {
      ClientTraits usage =
          new ClientTraits(profile, ClientTraits.Mode.UNSAID, ClientTraits.UNSAID, zone);
      Duration promised = interval == null ? Duration.ofSeconds(1) : interval;
      long life = incarnation == null ? Incarnations.next(id) : incarnation;
      BeaterOptions options =
          BeaterOptions.of(id, nodes, transport, nanos(promised), life)
              .with(manual, usage, nanos(backgroundInterval), answerEvery);
      return interval == null && !profile.isEmpty() ? options.leavingInterval() : options;
    }

    private static long nanos(Duration interval) {
      return interval.compareTo(Duration.ofDays(2)) > 0 ? Long.MAX_VALUE : interval.toNanos();
    }
  }
}
