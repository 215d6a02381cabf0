package io.phial.node.ingress.broker;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.Transport;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.BrokerMessageHandler;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.node.auth.Rights;
import io.phial.node.config.BrokerSettings;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Settings;
import io.phial.node.config.TopicPattern;
import io.phial.node.eventloop.DedicatedEventLoop;
import io.phial.node.events.StatusFeed;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.routing.ReportSink;
import io.phial.node.view.SlotOwners;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ClientTraits;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the cluster to an MQTT broker. The owner of {@link #HOLDER_SLOT} holds the connection.
 * It reports messages and last wills to the owners of the clients, and publishes their verdicts.
 * Whoever can publish there acts with the connector's rights. Thread-safe; the work runs on an
 * event loop of its own.
 */
public final class BrokerConnector {
  /** The slot whose owner holds the connection. */
  public static final int HOLDER_SLOT = 0;

  /** Each tick asks for a confirmation. */
  static final int TICK_MILLIS = BrokerMessageHandler.CONFIRMATION_MILLIS;

  private static final Logger LOG = LoggerFactory.getLogger(BrokerConnector.class);
  private static final int ECHO_PONGS_MAX = 12;
  private static final int RETRY_TICKS = 4;
  private static final int WARN_TICKS = 240;
  private static final int WILLS_MAX = 50_000;

  /** A quarter of the router's queue, so that a flood at the broker leaves room for others. */
  private static final int REQUESTS_MAX = 1 << 14;

  /** A refusal stays a problem for longer than most devices pause. */
  private static final long PROBLEM_NANOS = Duration.ofHours(2).toNanos();

  /** A last will, and the number of pings that were sent before it arrived. */
  private record HeldWill(Match device, boolean isRetained, long pings) {}

  private final Vertx vertx;
  private final Context loop;
  private final BrokerSettings settings;
  private final String clientId;
  private final SlotOwners slots;
  private final IngressCounters counters;
  private final ReportSink sink;
  private final ClientProfiles profiles;
  private final RetainedStatusPublisher statuses;
  private final MeterRegistry meters;
  private final AtomicInteger requests = new AtomicInteger();

  /** When a device was last refused, by the reason. */
  private final Map<String, Long> refusedNanos = new ConcurrentHashMap<>();

  /** The ids whose last will holds until they are called online. Retained wills restore it. */
  private final Set<String> offline = new HashSet<>();

  /** A broker that shuts down sends all wills. They count only if it answers a later ping. */
  private final Map<String, HeldWill> wills = new LinkedHashMap<>();

  /** Changes whenever messages may have been missed. Random, to differ from other holders'. */
  private final AtomicLong generation = new AtomicLong(ThreadLocalRandom.current().nextLong());

  private @Nullable BrokerConnection connection;
  private volatile boolean connected;
  private boolean stopped;
  private long ticks;
  private long retryTick;
  private long warnTick;
  private String warnedReason = "";

  /** Creates the connector without connecting. */
  public BrokerConnector(
      Vertx vertx,
      NodeConfig config,
      SlotOwners slots,
      StatusFeed feed,
      ReportSink sink,
      ClientProfiles profiles,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.loop = DedicatedEventLoop.of(vertx);
    this.settings = Objects.requireNonNull(config.protocols().broker());
    this.clientId = config.get(Settings.CLUSTER_NAME) + "-" + slots.selfId();
    this.slots = slots;
    this.counters = new IngressCounters(meters, "broker");
    this.sink = sink;
    this.profiles = profiles;
    this.meters = meters;
    List.of("ignored", "unmatched", "retained", "offline").forEach(this::leftOut);
    // It needs no right to beat, because it puts its prefix before each id.
    var rights = new Rights("", List.of(), settings.published(), false, Long.MAX_VALUE);
    this.statuses =
        new RetainedStatusPublisher(
            loop,
            feed,
            rights,
            settings.publishesOnlyDevices(),
            slots::isConfirmed,
            counters.unsent);
    Gauge.builder("phial.broker.connected", () -> connected ? 1 : 0).register(meters);
  }

  /** Connects whenever this node is the holder. Does not wait for the broker. */
  public void start() {
    loop.runOnContext(v -> tick());
  }

  /** Closes the connection for good. */
  public Future<Void> stop() {
    return DedicatedEventLoop.call(
        loop,
        () -> {
          stopped = true;
          release();
          return Future.succeededFuture();
        });
  }

  /** Says why devices were refused lately. Every reader sees this, so it names none. */
  public List<String> problems() {
    refusedNanos.values().removeIf(nanos -> System.nanoTime() - nanos > PROBLEM_NANOS);
    String why = String.join("; ", refusedNanos.keySet());
    return why.isEmpty()
        ? List.of()
        : List.of("this node refused devices of the MQTT broker, and its log names them: " + why);
  }

  private void tick() {
    if (stopped) {
      return;
    }
    // Not a periodic timer, which would fire all missed ticks after a pause.
    vertx.setTimer(TICK_MILLIS, timer -> tick());
    ticks++;
    if (!slots.isMine(HOLDER_SLOT) || slots.isOutdated()) {
      release();
      return;
    }
    if (connection != null) {
      connection.tick();
    } else if (ticks >= retryTick) {
      wills.clear();
      offline.clear();
      generation.incrementAndGet();
      statuses.restart();
      connection = new BrokerConnection(vertx, settings, clientId, new Events());
      connection.open(filters());
    }
  }

  private List<String> filters() {
    Set<String> filters =
        new LinkedHashSet<>(
            List.of(RetainedStatusPublisher.AVAILABILITY, RetainedStatusPublisher.FILTER));
    settings.willTopics().forEach(pattern -> filters.add(pattern.filter()));
    settings.topics().forEach(pattern -> filters.add(pattern.filter()));
    return List.copyOf(filters);
  }

  private void release() {
    if (connection != null) {
      LOG.info("this node no longer holds the connection to the MQTT broker {}", settings.url());
      connection.close();
      disconnected();
    }
  }

  private void disconnected() {
    counters.connectionsClosed.increment(connected ? 1 : 0);
    connection = null;
    connected = false;
  }

  /** A topic, the first pattern of a list that it matches, and the client that it names. */
  private record Match(String topic, TopicPattern pattern, String id) {}

  private @Nullable Match match(List<TopicPattern> patterns, String topic) {
    for (TopicPattern pattern : patterns) {
      String id = pattern.idIn(topic);
      if (id != null) {
        return new Match(topic, pattern, settings.prefix() + id);
      }
    }
    return null;
  }

  /** Reports what a message says about a client. Will topics take precedence. */
  private void interpret(String topic, Buffer payload, boolean retained) {
    Match will = match(settings.willTopics(), topic);
    Match beat = match(settings.topics(), topic);
    Match named = will != null ? will : beat;
    if (named == null || match(settings.ignoredTopics(), topic) != null) {
      leaveOut(topic, named == null ? "unmatched" : "ignored");
      return;
    }
    String id = named.id();
    String problem = ClientIds.problem(id);
    if (problem != null) {
      counters.malformed.increment();
      refuse(named, "the id is not valid", "id " + problem);
    } else if (will != null && takeWill(will, payload.toString().strip(), retained)) {
      return;
    } else if (retained || offline.contains(id)) {
      leaveOut(topic, retained ? "retained" : "offline");
    } else if (requests.get() >= REQUESTS_MAX) {
      onMissed();
    } else {
      // A pattern of beats may take the last level of a will topic for a part of the id.
      boolean mayRegister = beat != null && beat.id().equals(id);
      TopicPattern times = (beat != null && mayRegister ? beat : named).pattern();
      counters.beats.increment();
      wills.remove(id);
      request(
          named, new Report.BrokerMessage(spec(id, times.interval(), times.grace()), mayRegister));
    }
  }

  /** Handles a message on a will topic, and returns false if it may be a beat. */
  private boolean takeWill(Match will, String text, boolean retained) {
    String online = will.pattern().online();
    if (!text.equalsIgnoreCase(will.pattern().payload())) {
      // An empty message only deletes the retained will.
      if (text.isEmpty() || text.equalsIgnoreCase(online)) {
        offline.remove(will.id());
      }
      return text.isEmpty();
    }
    if (!online.isEmpty() && offline.size() < WILLS_MAX) {
      offline.add(will.id());
    }
    if (wills.size() < WILLS_MAX) {
      wills.put(
          will.id(), new HeldWill(will, retained, Objects.requireNonNull(connection).pings()));
    } else {
      counters.dropped.increment();
    }
    return true;
  }

  private Counter leftOut(String reason) {
    return meters.counter("phial.broker.left.out", "reason", reason);
  }

  private void leaveOut(String topic, String reason) {
    leftOut(reason).increment();
    if (LOG.isDebugEnabled()) {
      LOG.debug("left out a message reason={} topic={}", reason, ClientIds.printable(topic));
    }
  }

  private void refuse(Match device, String problem, String reason) {
    refusedNanos.put(problem, System.nanoTime());
    counters.logRefused(device.id(), "topic " + ClientIds.printable(device.topic()), reason);
  }

  private ClientSpec spec(String id, Duration interval, Duration grace) {
    ClientSpec plain = new ClientSpec(id, 0, 0, Transport.UDP, interval.toNanos(), false);
    return profiles
        .profiled(plain, ClientTraits.NONE, /* mayChoose= */ false)
        .withPreferences(IntervalPreferences.BROKER)
        .withGrace(grace.toNanos());
  }

  private void request(Match device, Report report) {
    requests.incrementAndGet();
    sink.request(report)
        .onComplete((reply, failure) -> {
          requests.decrementAndGet();
          onReply(device, reply);
        });
  }

  private void onReply(Match device, Reply reply) {
    if (reply == Reply.Status.OUTDATED) {
      counters.dropped.increment();
    } else if (reply == Reply.Status.REPLACED) {
      onRefused(
          device,
          "something else watches the id (see mqtt.broker.prefix and mqtt.broker.ignore-topics)");
    } else if (reply instanceof Reply.Refused refused) {
      if (refused.cause() == Reply.Refused.Cause.UNDELIVERED) {
        onMissed();
      } else {
        onRefused(device, refused.reason());
      }
    }
  }

  private void onRefused(Match device, String reason) {
    counters.refused.increment();
    refuse(device, reason, reason);
  }

  private void onMissed() {
    counters.dropped.increment();
    generation.addAndGet(Report.BrokerState.LOST_MESSAGE);
  }

  private void broadcastState() {
    sink.broadcast(new Report.BrokerState(connected, generation.get()));
  }

  private final class Events implements BrokerConnection.Listener {
    private boolean echoed;
    private long overflowWarnTick;

    @Override
    public void onSubscribed() {
      LOG.info("connected to the MQTT broker {}", settings.url());
      counters.connectionsOpened.increment();
      connected = true;
      broadcastState();
    }

    @Override
    public void onMessage(String topic, Buffer payload, boolean retained) {
      echoed |= !retained && topic.equals(RetainedStatusPublisher.AVAILABILITY);
      if (!statuses.take(topic, payload)) {
        interpret(topic, payload, retained);
      }
    }

    @Override
    public void onPong(long pongs) {
      // Mosquitto accepts forbidden subscriptions and messages, and then delivers nothing.
      if (pongs >= ECHO_PONGS_MAX && !echoed) {
        echoed = true;
        LOG.warn(
            "the MQTT broker {} does not deliver this node's messages; check that"
                + " mqtt.broker.username may read your topics, and read and write phial/#",
            settings.url());
      }
      warnTick = 0;
      for (Iterator<HeldWill> held = wills.values().iterator(); held.hasNext(); ) {
        HeldWill will = held.next();
        if (will.pings() < pongs && requests.get() < REQUESTS_MAX) {
          held.remove();
          request(
              will.device(),
              new Report.Will(new Sender.Named(will.device().id()), will.isRetained()));
        }
      }
      broadcastState();
      statuses.step(Objects.requireNonNull(connection)::retain);
    }

    @Override
    public void onOverflow() {
      if (ticks >= overflowWarnTick) {
        overflowWarnTick = ticks + WARN_TICKS;
        LOG.warn(
            "the link to the MQTT broker {} has stalled, and the broker may have dropped messages;"
                + " devices that were due get one more interval",
            settings.url());
      }
      onMissed();
      // A device sends its last will, or says that it is back, only once.
      Objects.requireNonNull(connection)
          .resubscribe(settings.willTopics().stream().map(TopicPattern::filter).toList());
    }

    @Override
    public void onFailed(String reason) {
      // A new reason is logged sooner: a broker may come back and refuse the password.
      if (ticks >= warnTick - (reason.equals(warnedReason) ? 0 : WARN_TICKS - 2 * RETRY_TICKS)) {
        warnedReason = reason;
        warnTick = ticks + WARN_TICKS;
        LOG.warn(
            "the MQTT broker is away, so its clients are UNKNOWN; retrying mqtt.broker.url={}: {}",
            settings.url(),
            reason);
      }
      disconnected();
      retryTick = ticks + RETRY_TICKS;
      broadcastState();
    }
  }
}
