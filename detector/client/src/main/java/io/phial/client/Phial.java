package io.phial.client;

import static io.phial.common.Bounds.check;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.client.DurableReport.Kind;
import io.phial.client.access.Credentials;
import io.phial.client.access.CredentialsBuilder;
import io.phial.client.access.GivenNodes;
import io.phial.client.access.NodeList;
import io.phial.client.access.PortKind;
import io.phial.common.DurationText;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.BeatLine;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.ProtocolTimes;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client that sends heartbeats automatically from {@link #connect} until it is closed:
 *
 * <pre>{@code
 * Phial.connect("worker-7", "10.0.0.1:7070", "10.0.0.2:7070").run(() -> work());
 * }</pre>
 *
 * <p>The client is LEFT if the work returns, and DEAD with the exception as its reason if it
 * throws. Prefer {@link #run} to try-with-resources, which cannot tell the exception to {@link
 * #close}. Beats prove only that the JVM runs, unless you add a {@linkplain Builder#healthyWhen
 * health check}.
 *
 * <p>Use the builder for more options:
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
 * <p>A goodbye, a failure and a silence are <em>durable reports</em>. The client repeats a durable
 * report for up to 10 s, at other nodes too, until the cluster confirms it. Otherwise it logs a
 * warning. Methods that return the outcome block meanwhile. In a listener they return false at
 * once.
 *
 * <p>All clients of a process share one daemon thread. Thread-safe.
 */
public final class Phial implements AutoCloseable {
  // Matters only if the beat thread is stuck.
  private static final long WAIT_NANOS = ProtocolTimes.DURABLE_REPORT_NANOS + 2_000_000_000L;

  private final String id;
  private final ClientChannel channel;
  private final boolean manual;

  /**
   * What a program does while it beats.
   *
   * @param <E> its checked exception, if it has one
   */
  @FunctionalInterface
  public interface Work<E extends Exception> {
    /** Does the work. */
    void run() throws E;
  }

  private Phial(String id, ClientChannel channel, ProtocolOptions options) {
    this.id = id;
    this.manual = options.manual();

    this.channel = channel;
  }

  /**
   * Starts a client that beats once a second, over UDP unless the nodes start with tls://.
   *
   * @param id the client id, 1 to 128 bytes of printable UTF-8
   * @param nodes host:port of 1 to 64 nodes, the preferred one first
   * @throws IllegalArgumentException if an argument is invalid
   */
  public static Phial connect(String id, String... nodes) {
    return builder().id(id).nodes(nodes).connect();
  }

  /** Returns a new builder. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Does the work on this thread, then stops the client. If the work returns, the client says
   * goodbye. If the work throws, the client {@linkplain #gone(Throwable) reports that} and throws
   * it again.
   */
  public <E extends Exception> void run(Work<E> work) throws E {
    try {
      work.run();
    } catch (Throwable e) {
      gone(e);
      throw e;
    }
    left("");
  }

  /** Replaces the {@linkplain Builder#payload payload} from the next beat on. Never blocks. */
  public void payload(String value) {
    String payload = BeatLine.toPayload(value);
    channel.submit(() -> channel.protocol().payload(payload));
  }

  /** Returns the client id. */
  public String id() {
    return id;
  }

  /** Returns the current connection status. */
  public ConnectionStatus status() {
    return channel.status();
  }

  /**
   * Waits until the client is registered. This is optional, but helps to detect a wrong address
   * early.
   *
   * @return false on timeout or if the client is closed; {@link ConnectionStatus#problem} gives the
   *     reason
   */
  public boolean awaitRegistered(Duration limit) throws InterruptedException {
    return channel.awaitRegistered(TimeUnit.NANOSECONDS.convert(limit));
  }

  /**
   * Switches between foreground and background. Never blocks.
   *
   * <p>In the background the client beats less often to save battery. Over UDP, the {@link
   * Builder#profile profile} sets the interval. Over TCP, the client finds and remembers the
   * longest interval that each network allows, up to {@link Builder#backgroundInterval}.
   */
  public void background(boolean value) {
    channel.submit(() -> channel.protocol().background(value, System.nanoTime()));
  }

  /**
   * Announces that the program will be silent until the given time, for example during sleep or an
   * upgrade. The cluster issues no verdict before then and expects a beat within one interval
   * afterwards. A client that does not return becomes DEAD as usual.
   *
   * <p>Beats resume automatically. During the silence {@link #close} sends no goodbye, so the
   * program can exit and a successor with the same id can take over. Pass a time in the past to end
   * the silence early; that is a plain beat and returns true at once.
   *
   * <p>The cluster refuses a silence that is longer than its {@code silence-max}. {@link
   * ConnectionStatusListener#onRefused} then gets the limit. If the silence is refused or not
   * confirmed, the client keeps beating. An earlier silence ends too.
   *
   * @param until at most 24 h from now
   * @return true if the cluster confirmed the silence, so the device may sleep
   * @throws IllegalArgumentException if {@code until} is too far ahead
   * @throws IllegalStateException if the client uses manual beats
   */
  public boolean quietUntil(Instant until) {
    if (manual) {
      throw new IllegalStateException(
          "quietUntil() does not work with manual heartbeats, id=" + id);
    }
    Duration left = Duration.between(Instant.now(), until);
    check(
        left.compareTo(Duration.ofMillis(BeatCodec.SILENCE_MILLIS_MAX)) <= 0,
        "until",
        "at most 24 h from now",
        until);
    // Use the wall clock, because the monotonic clock stops while a device sleeps.
    long end = left.isNegative() ? 0 : until.toEpochMilli();
    return state(DurableReport.silence(Kind.QUIET, () -> end - System.currentTimeMillis()));
  }

  /** Beats now; only for a client with {@link Builder#manual manual} beats. Never blocks. */
  public void beat() {
    beat("");
  }

  /**
   * Sends a beat with a payload. Requires {@link Builder#manual manual} beats. Never blocks.
   *
   * @param payload as for {@link Builder#payload}; empty to keep the previous payload
   * @throws IllegalStateException if the client does not use manual beats
   */
  public void beat(String payload) {
    requireManual();
    String fitting = BeatLine.toPayload(payload);
    channel.submit(() -> channel.protocol().beat(fitting, System.nanoTime()));
  }

  /**
   * Reports that the program has failed and stops this client. The cluster declares it DEAD
   * immediately, even if it was not registered yet. A later {@link #close} does nothing.
   *
   * @param how a human-readable reason, truncated to 100 characters, or to 100 bytes over UDP
   * @return true if the cluster confirmed the failure
   */
  public boolean gone(String how) {
    // Work that was interrupted often sets the flag again before it throws.
    boolean interrupted = Thread.interrupted();
    boolean confirmed = state(DurableReport.of(Kind.FAILURE, how));
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return confirmed;
  }

  /** Like {@link #gone(String)}, with the type and message of the root cause as the reason. */
  public boolean gone(Throwable failure) {
    return gone(HealthCheck.describe(failure));
  }

  /**
   * Like {@link #close}, with a reason and a result.
   *
   * @param how as in {@link #gone(String)}, or empty; only TCP carries it
   * @return true if the cluster confirmed the goodbye, or the silence that replaces it
   */
  public boolean left(String how) {
    return state(DurableReport.of(Kind.GOODBYE, how));
  }

  /**
   * Stops this client so that another can take over sending beats for a running program. The
   * cluster issues no verdict until beats resume or the limit expires.
   *
   * @param limit how long the handover may take, 10 ms to 24 h. If the cluster's {@code
   *     silence-max} is shorter, the client uses that and calls {@link
   *     ConnectionStatusListener#onRefused}
   * @return true if the cluster confirmed the handover
   * @throws IllegalArgumentException if the limit is out of range
   * @throws IllegalStateException if the client does not use manual beats
   */
  public boolean handOver(Duration limit) {
    requireManual();
    boolean fits =
        limit.compareTo(Duration.ofMillis(10)) >= 0
            && limit.compareTo(Duration.ofMillis(BeatCodec.SILENCE_MILLIS_MAX)) <= 0;
    check(fits, "limit", "10ms to 24h", DurationText.exact(limit));
    return state(DurableReport.silence(Kind.HANDOVER, limit::toMillis));
  }

  void requireManual() {
    if (!manual) {
      throw new IllegalStateException("this method requires manual heartbeats, id=" + id);
    }
  }

  /**
   * Sends a goodbye and stops, so the cluster lists this client as LEFT. During a silence announced
   * with {@link #quietUntil}, it stops without a goodbye. Further calls do nothing.
   *
   * <p>If an exception leaves a try-with-resources statement of this client, it reports a failure
   * instead. Elsewhere, as in a finally block, call {@link #gone(Throwable)} first. If a
   * {@linkplain Builder#healthyWhen health check} has never passed or has made the client DEAD, it
   * reports that failure instead of a goodbye.
   *
   * <p>Blocks until the cluster confirms the goodbye, for up to 10 s. It gives up after about a
   * second if every node refuses the connection or, over UDP, if the client has already lost
   * contact.
   */
  @Override
  public void close() {
    StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
        .walk(frames -> frames.skip(1).findFirst())
        .filter(TryWithResources::isUnwinding)
        .ifPresentOrElse(
            caller ->
                gone(
                    "an exception left the try block at "
                        + caller.getFileName()
                        + ":"
                        + caller.getLineNumber()),
            () -> left(""));
  }

  void submit(DurableReport durableReport) {
    channel.submit(() -> channel.protocol().state(durableReport, System.nanoTime()));
  }

  void submit(HealthCheckState health) {
    channel.submit(() -> channel.protocol().onHealth(health, System.nanoTime()));
  }

  boolean state(DurableReport durableReport) {
    submit(durableReport);
    if (channel.loop().isLoopThread()) {
      return false;
    }
    CompletableFuture<Boolean> outcome =
        durableReport.isLast() ? channel.ended() : durableReport.confirmed();
    try {
      CompletableFuture.anyOf(outcome, channel.ended()).get(WAIT_NANOS, TimeUnit.NANOSECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      if (durableReport.isLast()) {
        abandon();
      }
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
    }
    return durableReport.confirmed().getNow(false);
  }

  /** Stops without a goodbye, as a crash would: the cluster sees silence or a closed connection. */
  public void abandon() {
    channel.loop().execute(channel::abandon);
  }

  /** Configures a client. Not thread-safe. */
  public static final class Builder extends CredentialsBuilder<Builder> {
    private String id = "";
    private NodeList nodes = NodeList.EMPTY;
    private boolean usesHttp;
    private NodeList sessionApis = NodeList.EMPTY;
    private @Nullable Transport transport;
    private @Nullable Duration interval;
    private @Nullable Long incarnation;
    private ConnectionStatusListener listener = new ConnectionStatusListener() {};
    private boolean hasListener;
    private RandomGenerator random = new SplittableRandom();
    private boolean manual;
    private String profile = "";
    private String zone = "";
    private String machine = "";
    private String address = "";
    private @Nullable Duration backgroundInterval;
    private String payload = "";
    private @Nullable Callable<Boolean> healthCheck;
    private Duration healthPeriod = Duration.ofSeconds(1);
    private int failures = CheckResults.FAILURES;
    private int answerEvery = 1;
    private long graceMillis;
    private String cron = "";
    private long runMillisMax;

    private Builder() {}

    private Credentials credentials() {
      return Credentials.of(this);
    }

    /** Sets the client id: 1 to 128 bytes of printable UTF-8. Required. */
    public Builder id(String value) {
      id = value;
      return this;
    }

    /**
     * Sets 1 to 64 nodes, the preferred one first. Required. Use each node's port for the chosen
     * transport. Host names are resolved in the background, and their addresses are tried in turn.
     * The JVM caches them for 30 s unless your program calls {@link NameCache#shorten} first.
     */
    public Builder nodes(List<Endpoint> value) {
      nodes = new NodeList(value, false);
      usesHttp = false;
      return this;
    }

    /**
     * Like {@link #nodes(List)}, as {@code host:port} or all as {@code tls://host:port}. With URLs
     * such as {@code https://example.com/phial}, the client sends HTTP requests instead of using
     * TCP. They pass a reverse proxy, but the cluster then notices a crash only by its silence.
     */
    public Builder nodes(String... value) {
      usesHttp = value.length > 0 && Stream.of(value).allMatch(NodeList::isUrl);
      nodes = usesHttp ? NodeList.ofApis(List.of(value)) : NodeList.ofBeatPorts(List.of(value));
      return this;
    }

    /**
     * Sets the nodes' APIs, as {@code https://host:port}, where a UDP client trades its token for a
     * key. It asks in the background, at its start and when the nodes replace their secret.
     */
    public Builder sessionUrls(List<String> value) {
      sessionApis = NodeList.ofApis(value);
      return this;
    }

    /**
     * Sets the transport. The default is UDP, unless an option needs TCP: TLS, a token without
     * session URLs, manual beats, a background interval, or an interval above 24 h.
     */
    public Builder transport(Transport value) {
      transport = value;
      return this;
    }

    /**
     * Sets the time between beats, 10 ms to 24 h, or to 7 days over TCP. For {@link #startRun} it
     * is the time between runs, up to 31 days. By default the cluster derives it from the target
     * detection time of the {@link #profile}. Without a profile, or with {@link #manual} beats, the
     * default is 1 s.
     */
    public Builder interval(Duration value) {
      interval = value;
      return this;
    }

    /**
     * Sets the profile: {@code game}, {@code service}, {@code im}, {@code iot} or a custom one
     * defined in the cluster. The cluster then chooses the interval and adapts it to loss and load,
     * unless beats are {@link #manual}.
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
     * Sets the failure domain, such as a rack, site or availability zone. Alerts and the API show
     * it.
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
     * Names the host that this client runs on. Alerts carry it as a label, and a chat hears of the
     * deaths on one machine together. It changes no verdict.
     *
     * @throws IllegalArgumentException when it is not 1 to 64 of A-Z, a-z, 0-9 and . _ -
     */
    public Builder machine(String value) {
      check(ClientTraits.isZone(value), "machine", "1 to 64 of A-Z, a-z, 0-9 and . _ -", value);
      machine = value;
      return this;
    }

    /**
     * Says where peers can call this client. Those who may read it get that from a watcher's {@code
     * pick}. Phial itself never calls it.
     *
     * @param host a name, or an IPv4 or IPv6 literal
     * @throws IllegalArgumentException when the port is not 1 to 65535, or both have more than 64
     *     characters
     */
    public Builder address(String host, int port) {
      String value = new Endpoint(host, port).toString();
      check(ClientTraits.isAddress(value), "address", ClientTraits.ADDRESS_RULE, value);
      address = value;
      return this;
    }

    /**
     * Replaces phi with a fixed timeout: the client is DEAD once it has been silent for its
     * interval plus this time, even if it disconnects earlier. For {@link #startRun}, it says how
     * late a run may be.
     *
     * @throws IllegalArgumentException when it is not 10 ms to 31 days
     */
    public Builder grace(Duration value) {
      long millis = nanos(value) / 1_000_000;
      check(ClientIds.isJobTime(millis), "grace", "10ms to 31d", DurationText.exact(value));
      graceMillis = millis;
      return this;
    }

    /**
     * Sets the times of a job's runs for {@link #startRun}, in place of an interval.
     *
     * @param expression five fields as in a crontab, or a line of a systemd timer such as {@code
     *     OnCalendar=daily}; the cluster checks it
     */
    public Builder cron(String expression, ZoneId timeZone) {
      cron =
          JobRun.parameter("cron", expression)
              + "&"
              + JobRun.parameter("tz", timeZone.getId())
              + "&";
      return this;
    }

    /**
     * Sets the longest run time for {@link #startRun}. The default is half the shortest time
     * between runs, or the grace if that is longer, but at most an hour.
     *
     * @throws IllegalArgumentException when it is not 10 ms to 31 days
     */
    public Builder maxRun(Duration value) {
      long millis = nanos(value) / 1_000_000;
      check(ClientIds.isJobTime(millis), "max-run", "10ms to 31d", DurationText.exact(value));
      runMillisMax = millis;
      return this;
    }

    /**
     * Reports over TCP or HTTP that a run of a job starts, and does not wait for the cluster. The
     * job's schedule is its {@link #interval} or {@link #cron}, and its {@link #grace}. Without
     * one, the job keeps the schedule that it has. A start does not make a failed job ALIVE.
     *
     * @throws IllegalArgumentException if an option is invalid
     */
    public JobRun startRun() {
      long millis = interval == null ? 0 : nanos(interval) / 1_000_000;
      boolean isValid = interval == null || (ClientIds.isJobTime(millis) && cron.isEmpty());
      check(
          isValid,
          "interval",
          "10ms to 31d, or absent with cron",
          DurationText.exact(Duration.ofMillis(millis)));
      String schedule =
          cron
              + (millis == 0 ? "" : "interval=" + millis + "ms&")
              + (graceMillis == 0 ? "" : "grace=" + graceMillis + "ms&")
              + (runMillisMax == 0 ? "" : "max-run=" + runMillisMax + "ms&")
              + (profile.isEmpty() ? "" : "profile=" + profile + "&")
              + (zone.isEmpty() ? "" : "zone=" + zone + "&")
              + (machine.isEmpty() ? "" : "machine=" + machine + "&");
      Builder each = credentials().applyTo(builder()).id(id).listener(listener).manual();
      each.nodes = nodes;
      each.usesHttp = usesHttp;
      GivenNodes.of(this).applyTo(each);
      each.incarnation = incarnation == null ? Incarnations.next(id) : incarnation;
      return new JobRun(each::connect, schedule).begin();
    }

    /** Sets the longest background interval over TCP. The default is 4 minutes. */
    public Builder backgroundInterval(Duration value) {
      backgroundInterval = value;
      return this;
    }

    /**
     * Requests an ack for only one in this many datagrams, 1 to 100. The default is 1. Higher
     * values save most of the node's work and up to half of the packets, but the client notices a
     * failed node that many intervals later. Instructions from the node are not delayed.
     */
    public Builder answerEvery(int beats) {
      answerEvery = beats;
      return this;
    }

    /**
     * Sets the incarnation, which must increase with every start of the client. The default is the
     * time of {@link #connect} in milliseconds.
     */
    public Builder incarnation(long value) {
      incarnation = value;
      return this;
    }

    /**
     * Sends beats only when you call {@link Phial#beat()}, which you should do once per interval.
     * Use this to send beats on behalf of another program. Uses TCP. The client does not connect
     * before the first beat.
     */
    public Builder manual() {
      manual = true;
      return this;
    }

    /**
     * Sends a text with the beats, such as the program's address or version.
     *
     * @param value empty sends none. The last 64 bytes are sent, with {@code _} for spaces and for
     *     all that is not printable.
     */
    public Builder payload(String value) {
      payload = BeatLine.toPayload(value);
      return this;
    }

    /**
     * Reports the results of a check. It runs once a second on a thread of its own, and fails if it
     * returns false, throws, or has not returned when the next run is due. It is never interrupted
     * and never runs twice at once. Let it use what may block, such as a thread pool.
     *
     * <p>Four {@linkplain #failures failures} in a row make the client DEAD with their reason. It
     * is ALIVE again once the check passes. A client that keeps failing between passes stays ALIVE,
     * but causes an alert. The client registers at the first pass, and reports that it never came
     * up if 60 checks fail before that. {@link Phial#quietUntil} returns false unless the last
     * check passed.
     */
    public Builder healthyWhen(Callable<Boolean> check) {
      healthCheck = Objects.requireNonNull(check, "check");
      return this;
    }

    /**
     * Like {@link #healthyWhen(Callable)}, with another time between checks.
     *
     * @param period 10 ms to 24 h; also the time limit of each check
     */
    public Builder healthyWhen(Callable<Boolean> check, Duration period) {
      ProtocolOptions.checkInterval("period", nanos(period));
      healthPeriod = period;
      return healthyWhen(check);
    }

    /**
     * Sets how many {@linkplain #healthyWhen health checks} must fail in a row to make the client
     * DEAD. The default is 4. Fewer find an outage sooner, and more tolerate a longer disturbance.
     *
     * @throws IllegalArgumentException when it is not 1 to 60
     */
    public Builder failures(int value) {
      int max = CheckResults.FAILURES_MAX;
      check(value >= 1 && value <= max, "failures", "1 to " + max, value);
      failures = value;
      return this;
    }

    /**
     * Sets the listener for connection status changes. Without one, the client logs a warning if no
     * node accepts it.
     */
    public Builder listener(ConnectionStatusListener value) {
      listener = value;
      hasListener = true;
      return this;
    }

    /** Sets the random source for backoff, beat phases and nonces, used on the beat thread. */
    public Builder random(RandomGenerator value) {
      random = value;
      return this;
    }

    /**
     * Starts the client without waiting for registration.
     *
     * @throws IllegalArgumentException if an option is invalid
     */
    public Phial connect() {
      boolean isLong =
          interval != null
              && interval.compareTo(Duration.ofMillis(ClientIds.INTERVAL_MILLIS_MAX)) > 0;
      boolean wantsTcp = manual || backgroundInterval != null || isLong || usesHttp;
      ProtocolOptions options = options(wantsTcp ? Transport.TCP : Transport.UDP, payload);
      ConnectionStatusListener chosen =
          hasListener ? listener : new DefaultStatusListener(id, credentials()::warn);
      ConnectionStatusListener guarded = new GuardedListener(chosen, id, credentials()::warn);
      BeatLoop loop = BeatLoop.shared();
      boolean mayFallBack =
          !usesHttp
              && !GivenNodes.of(this).eitherPorts().isEmpty()
              && transport != Transport.UDP
              && sessionApis.endpoints().isEmpty();
      ClientChannel channel =
          mayFallBack
              ? channelWithFallback(loop, options, guarded)
              : channel(loop, options, guarded);
      credentials().useUntil(channel.ended());
      if (healthCheck != null) {
        channel.submit(
            new HealthCheck(id, healthCheck, healthPeriod, failures, channel, credentials()::warn)
                ::start);
      }
      loop.execute(() -> channel.start(System.nanoTime()));
      return new Phial(id, channel, options);
    }

    /**
     * Creates a UDP client that uses the caller's clock, thread and network. Call {@link
     * DrivenClient#start} to start it.
     *
     * @param network sends the client's datagrams
     * @throws IllegalArgumentException if an option is invalid or the transport is not UDP
     */
    public DrivenClient driven(DrivenClient.Network network) {
      return driven(network, payload);
    }

    /**
     * Creates a driven client that adds a fixed payload to every beat that requests an ack.
     *
     * @param network sends the client's datagrams
     * @param payload as for {@link #payload}; empty for none
     */
    public DrivenClient driven(DrivenClient.Network network, String payload) {
      check(transport != Transport.TCP, "transport", "UDP", Transport.TCP);
      check(!security().needsHandshake(), "token and TLS", "unset for a driven client", "set");
      check(healthCheck == null, "healthyWhen", "unset for a driven client", "set");
      return new DrivenClient(
          options(Transport.UDP, BeatLine.toPayload(payload)),
          new GuardedListener(listener, id, warning -> {}),
          random,
          network);
    }

    private ClientChannel channel(
        BeatLoop loop, ProtocolOptions options, ConnectionStatusListener told) {
      return switch (options.transport()) {
        case UDP ->
            new UdpChannel(
                loop, options, told, random, security().sessions(), DatagramChannel::open);
        case TCP ->
            usesHttp
                ? new HttpChannel(loop, options, told, random, nodes, credentials())
                : new TcpChannel(loop, options, told, random, security());
      };
    }

    private ClientChannel channelWithFallback(
        BeatLoop loop, ProtocolOptions options, ConnectionStatusListener told) {
      // The builder may change before the callback runs.
      GivenNodes all = GivenNodes.of(this);
      Credentials access = credentials();
      RandomGenerator source = random;
      if (all.eitherPorts().stream().allMatch(port -> all.kindOf(port) == PortKind.HTTP)) {
        NodeList apis = NodeList.ofApis(all.apis());
        return new HttpChannel(
            loop, options.overHttp(apis.endpoints()), told, source, apis, access);
      }
      var fallback = new HttpPortFallback(loop, all, told);
      ClientChannel channel = channel(loop, options, fallback);
      fallback.onHttpPort(() -> {
        NodeList apis = NodeList.ofApis(all.apis());
        ProtocolOptions http = options.overHttp(apis.endpoints());
        channel.fallBackTo(new HttpRequests(channel, http, told, source, apis, access).protocol());
      });
      return channel;
    }

    private ClientSecurity security() {
      return new ClientSecurity(credentials(), nodes.tls(), sessionApis);
    }

    private ProtocolOptions options(Transport preferred, String words) {
      Transport used = security().transport(transport, preferred);
      check(!usesHttp || used == Transport.TCP, "transport", "unset for URLs", used);
      Duration background = backgroundInterval == null ? Duration.ofMinutes(4) : backgroundInterval;
      ClientTraits traits =
          new ClientTraits(
              profile,
              ClientTraits.Mode.UNSAID,
              ClientTraits.UNSAID,
              zone,
              machine,
              address,
              graceMillis);
      Duration promised = interval == null ? Duration.ofSeconds(1) : interval;
      long chosenIncarnation = incarnation == null ? Incarnations.next(id) : incarnation;
      boolean leavesInterval = interval == null && !profile.isEmpty() && graceMillis == 0;
      return new ProtocolOptions(
          id,
          nodes.endpoints(),
          used,
          nanos(promised),
          leavesInterval,
          chosenIncarnation,
          manual,
          traits,
          nanos(background),
          answerEvery,
          words);
    }

    private static long nanos(Duration interval) {
      return interval.compareTo(Duration.ofDays(32)) > 0 ? Long.MAX_VALUE : interval.toNanos();
    }
  }
}
