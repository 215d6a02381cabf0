package io.phial.node.access.broker;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.wire.BrokerReport;
import io.phial.core.wire.BrokerReport.Item;
import io.phial.core.wire.BrokerReport.Kind;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.Frame;
import io.phial.node.access.IngressCounters;
import io.phial.node.config.BrokerSettings;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.TopicPattern;
import io.phial.node.events.StatusFeed;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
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

  /** A last will, and the number of pings that were sent before it arrived. */
  private record HeldWill(Item item, long pings) {}

  private final Vertx vertx;
  private final Context loop;
  private final BrokerSettings settings;
  private final String clientId;
  private final SlotOwners slots;
  private final IngressCounters counters;
  private final ReportSender reports;
  private final RetainedStatuses statuses;

  /** A broker that shuts down sends all wills. They count only if it answers a later ping. */
  private final Map<String, HeldWill> wills = new LinkedHashMap<>();

  private @Nullable BrokerConnection connection;
  private volatile boolean connected;
  private boolean stopped;
  private long ticks;
  private long retryTick;
  private long warnTick;
  private String warnedReason = "";

  /**
   * Creates the connector without connecting.
   *
   * @param network sends a frame to a node's gossip port
   */
  public BrokerConnector(
      Vertx vertx,
      NodeConfig config,
      SlotOwners slots,
      StatusFeed feed,
      BiConsumer<Endpoint, Frame> network,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.loop = DedicatedEventLoop.of(vertx);
    this.settings = Objects.requireNonNull(config.protocols().broker());
    this.clientId = config.cluster().name() + "-" + slots.selfId();
    this.slots = slots;
    this.counters = new IngressCounters(meters, "broker");
    this.reports = new ReportSender(slots, network, counters.dropped);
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

  /** Handles an owner's acknowledgement. */
  public void onAck(BrokerReport.Ack ack) {
    loop.runOnContext(v -> reports.onAck(ack));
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
    reports.tick();
    if (connection != null) {
      connection.tick();
    } else if (ticks >= retryTick) {
      wills.clear();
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
    reports.restart();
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
  private @Nullable Item interpret(String[] topic, Buffer payload, boolean retained) {
    Item online = null;
    for (TopicPattern pattern : settings.willTopics()) {
      String id = pattern.idIn(topic);
      if (id != null && payload.toString().strip().equalsIgnoreCase(pattern.payload())) {
        return new Item(retained ? Kind.RETAINED_WILL : Kind.WILL, id);
      } else if (id != null) {
        online = new Item(Kind.ONLINE, id);
      }
    }
    // An empty message on a will topic only deletes the retained will.
    if (retained || (online != null && payload.length() == 0)) {
      return null;
    }
    for (TopicPattern pattern : settings.topics()) {
      String id = pattern.idIn(topic);
      if (id != null) {
        return new Item(
            Kind.MESSAGE, id, pattern.interval().toMillis(), pattern.grace().toMillis());
      }
    }
    return online;
  }

  private final class Events implements BrokerConnection.Listener {
    private boolean echoed;

    @Override
    public void onSubscribed() {
      LOG.info("connected to the MQTT broker {}", settings.url());
      counters.connectionsOpened.increment();
      connected = true;
      reports.toAll(Kind.CONNECTED);
    }

    @Override
    public void onMessage(String topic, Buffer payload, boolean retained) {
      echoed |= !retained && topic.equals(RetainedStatuses.AVAILABILITY);
      Item item =
          statuses.take(topic, payload) ? null : interpret(topic.split("/", -1), payload, retained);
      if (item == null) {
        return;
      }
      String problem = ClientIds.problem(item.id());
      if (problem != null) {
        counters.logRefused(item.id(), "topic " + ClientIds.printable(topic), "id " + problem);
        counters.malformed.increment();
      } else if (item.kind() == Kind.MESSAGE || item.kind() == Kind.ONLINE) {
        counters.beats.increment();
        wills.remove(item.id());
        reports.toOwner(item);
      } else if (wills.size() < ReportSender.QUEUE_MAX) {
        wills.put(item.id(), new HeldWill(item, Objects.requireNonNull(connection).pings()));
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
      for (HeldWill will : List.copyOf(wills.values())) {
        if (will.pings() < pongs) {
          wills.remove(will.item().id());
          reports.toOwner(will.item());
        }
      }
      reports.toAll(Kind.CONNECTED);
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
      reports.toAll(Kind.AWAY);
    }
  }
}
