package io.phial.node.ingress.broker;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalPreferences;
import io.phial.core.registry.Transport;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.ClientTraits;
import io.phial.node.config.BrokerSettings;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.TopicPattern;
import io.phial.node.events.StatusFeed;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.IngressCounters;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the cluster to an MQTT broker. The owner of {@link #HOLDER_SLOT} holds the connection.
 * It reports messages and last wills to the owners of the clients, and publishes their verdicts.
 * Thread-safe; the work runs on an event loop of its own.
 */
public final class BrokerConnector {
  /** The slot whose owner holds the connection. */
  public static final int HOLDER_SLOT = 0;

  static final int TICK_MILLIS = 250;

  private static final Logger LOG = LoggerFactory.getLogger(BrokerConnector.class);
  private static final int ECHO_PONGS_MAX = 12;
  private static final int RETRY_TICKS = 4;
  private static final int WARN_TICKS = 240;
  private static final int WILLS_MAX = 50_000;

  /** The reasons of the refusals that mean that the owner may have missed a report. */
  private static final Set<String> MISSED = Set.of("busy", "owner not reached");

  /** A last will, and the number of pings that were sent before it arrived. */
  private record HeldWill(Report.Will report, long pings) {}

  private final Vertx vertx;
  private final Context loop;
  private final BrokerSettings settings;
  private final String clientId;
  private final SlotOwners slots;
  private final IngressCounters counters;
  private final ReportSink sink;
  private final ClientProfiles profiles;
  private final RetainedStatuses statuses;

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
    this.clientId = config.cluster().name() + "-" + slots.selfId();
    this.slots = slots;
    this.counters = new IngressCounters(meters, "broker");
    this.sink = sink;
    this.profiles = profiles;
    this.statuses =
        new RetainedStatuses(loop, feed, slots::isConfirmed, settings.discovery(), counters.unsent);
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
      generation.incrementAndGet();
      statuses.restart();
      connection = new BrokerConnection(vertx, settings, clientId, new Events());
      connection.open(filters());
    }
  }

  private List<String> filters() {
    Set<String> filters =
        new LinkedHashSet<>(List.of(RetainedStatuses.AVAILABILITY, RetainedStatuses.FILTER));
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

  /** Returns what a message says about a client, or null. Will topics take precedence. */
  private @Nullable Report interpret(String[] topic, Buffer payload, boolean retained) {
    String online = null;
    for (TopicPattern pattern : settings.willTopics()) {
      String id = pattern.idIn(topic);
      if (id != null && payload.toString().strip().equalsIgnoreCase(pattern.payload())) {
        return new Report.Will(new Sender.Named(id), retained);
      } else if (id != null) {
        online = id;
      }
    }
    // An empty message on a will topic only deletes the retained will.
    if (retained || (online != null && payload.length() == 0)) {
      return null;
    }
    for (TopicPattern pattern : settings.topics()) {
      String id = pattern.idIn(topic);
      if (id != null) {
        return new Report.BrokerMessage(
            spec(id, pattern.interval(), pattern.grace()), /* mayRegister= */ true);
      }
    }
    return online == null
        ? null
        : new Report.BrokerMessage(
            spec(online, Duration.ZERO, Duration.ZERO), /* mayRegister= */ false);
  }

  private ClientSpec spec(String id, Duration interval, Duration grace) {
    ClientSpec plain = new ClientSpec(id, 0, 0, Transport.UDP, interval.toNanos(), false);
    return profiles
        .profiled(plain, ClientTraits.NONE, /* mayChoose= */ false)
        .withTerms(IntervalPreferences.BROKER)
        .withGrace(grace.toNanos());
  }

  private void request(Report report) {
    sink.request(report)
        .onSuccess(
            reply -> {
              if (reply instanceof Reply.Refused refused && MISSED.contains(refused.reason())) {
                counters.dropped.increment();
                generation.incrementAndGet();
              } else if (reply instanceof Reply.Refused) {
                counters.refused.increment();
              }
            });
  }

  private void broadcastState() {
    sink.broadcast(new Report.BrokerState(connected, generation.get()));
  }

  private final class Events implements BrokerConnection.Listener {
    private boolean echoed;

    @Override
    public void onSubscribed() {
      LOG.info("connected to the MQTT broker {}", settings.url());
      counters.connectionsOpened.increment();
      connected = true;
      broadcastState();
    }

    @Override
    public void onMessage(String topic, Buffer payload, boolean retained) {
      echoed |= !retained && topic.equals(RetainedStatuses.AVAILABILITY);
      Report report =
          statuses.take(topic, payload) ? null : interpret(topic.split("/", -1), payload, retained);
      if (report == null) {
        return;
      }
      String id = ((Sender.Named) report.from()).id();
      String problem = ClientIds.problem(id);
      if (problem != null) {
        counters.logRefused(id, "topic " + ClientIds.printable(topic), "id " + problem);
        counters.malformed.increment();
      } else if (!(report instanceof Report.Will will)) {
        counters.beats.increment();
        wills.remove(id);
        request(report);
      } else if (wills.size() < WILLS_MAX) {
        wills.put(id, new HeldWill(will, Objects.requireNonNull(connection).pings()));
      } else {
        counters.dropped.increment();
      }
    }

    @Override
    public void onPong(long pongs) {
      // Mosquitto accepts forbidden subscriptions and messages, and then delivers nothing.
      if (pongs == ECHO_PONGS_MAX && !echoed) {
        LOG.warn(
            "the MQTT broker {} does not deliver this node's messages; check that"
                + " mqtt.broker.username may read your topics, and read and write phial/#",
            settings.url());
      }
      warnTick = 0;
      for (Iterator<HeldWill> held = wills.values().iterator(); held.hasNext(); ) {
        HeldWill will = held.next();
        if (will.pings() < pongs) {
          held.remove();
          request(will.report());
        }
      }
      broadcastState();
      statuses.step(Objects.requireNonNull(connection)::retain);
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
