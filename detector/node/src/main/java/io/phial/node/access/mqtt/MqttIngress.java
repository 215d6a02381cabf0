package io.phial.node.access.mqtt;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.phial.node.access.AlternativeEndpoints;
import io.phial.node.access.BeatSink;
import io.phial.node.access.ConnectionTimingWheel;
import io.phial.node.access.IngressCounters;
import io.phial.node.access.PlainAndTlsListener;
import io.phial.node.access.TimerOnDemand;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.events.StatusFeed;
import io.phial.node.sockets.DedicatedEventLoop;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves MQTT 3.1.1 and 5 (OASIS, 2014 and 2019); {@code docs/reference/protocol.md} tells which part of it.
 * One event loop serves all connections. This is no broker: clients cannot send messages to each
 * other. They beat, and may read what the cluster says about clients.
 *
 * <p>Netty's codec bounds and checks each packet, and leaves the keep alive and the reasons of a
 * disconnect to us.
 */
public final class MqttIngress {
  private static final long STOP_MILLIS = 500;
  private static final int SCANS_MAX = 2;

  private final Vertx vertx;
  private final MqttIngressOptions options;
  private final int tlsPortWanted;
  private final PlainAndTlsListener ports;
  private final SharedIngressState shared;
  private final IngressCounters counters;

  // Below: the event loop's own, but for the volatile ones.
  private final ConnectionTimingWheel<MqttConnection> rounds =
      new ConnectionTimingWheel<>(System.nanoTime());
  private final ArrayDeque<Runnable> waitingScans = new ArrayDeque<>();
  private int scans;
  private @Nullable Context context;
  private final TimerOnDemand turns;

  /** Creates an ingress without TLS; starts nothing. */
  public MqttIngress(
      Vertx vertx,
      MqttIngressOptions options,
      BeatSink sink,
      StatusFeed feed,
      MeterRegistry meters) {
    this(vertx, options, ServerSocketSetup.plain(), ClientProtocolSettings.OFF, sink, feed, meters);
  }

  /**
   * Creates the ingress; starts nothing.
   *
   * @param tlsPort a second port, inside TLS; 0 for any free one, {@link
   *     ClientProtocolSettings#OFF} for none
   */
  public MqttIngress(
      Vertx vertx,
      MqttIngressOptions options,
      ServerSocketSetup sockets,
      int tlsPort,
      BeatSink sink,
      StatusFeed feed,
      MeterRegistry meters) {
    this.vertx = vertx;
    this.options = options;
    this.tlsPortWanted = tlsPort;
    this.counters = new IngressCounters(meters, "mqtt");
    this.ports =
        new PlainAndTlsListener(vertx, sockets, options.host(), counters, this::onConnection);
    this.turns =
        new TimerOnDemand(
            vertx, ConnectionTimingWheel.TICK_MILLIS, () -> rounds.turn(System.nanoTime()));
    this.shared = new SharedIngressState(vertx, options, sockets, sink, feed, counters, this::ask);
  }

  /** Opens the port; on an event loop of its own. Call once. */
  public Future<Void> start() {
    Context own = DedicatedEventLoop.of(vertx);
    context = own;
    Promise<Void> started = Promise.promise();
    own.runOnContext(unused -> ports.open(options.port(), tlsPortWanted).onComplete(started));
    return started.future();
  }

  /** The bound port, 0 before the start and when there is none. */
  public int port() {
    return ports.port();
  }

  /** The bound port inside TLS, 0 when there is none. */
  public int tlsPort() {
    return ports.tlsPort();
  }

  /**
   * From now on newcomers are told to use another node.
   *
   * @param others where else to go
   */
  public void drain(AlternativeEndpoints others) {
    Context own = context;
    if (own != null) {
      own.runOnContext(unused -> shared.leaving(others));
    }
  }

  /**
   * Closes the port and all connections, and tells their clients where else to go. Nobody gets a
   * verdict for that: the clients are dropped.
   *
   * @param others where else to go
   */
  public Future<Void> stop(AlternativeEndpoints others) {
    Context own = context;
    if (own == null) {
      return Future.succeededFuture();
    }
    Promise<Void> stopped = Promise.promise();
    own.runOnContext(unused -> close(others).onComplete(stopped));
    return stopped.future();
  }

  private Future<Void> close(AlternativeEndpoints others) {
    turns.end();
    shared.leaving(others);
    shared.connections().all().forEach(MqttConnection::leave);
    return vertx
        .timer(shared.connections().size() == 0 ? 1 : STOP_MILLIS, TimeUnit.MILLISECONDS)
        .compose(done -> ports.close(shared.connections().all()));
  }

  private void onConnection(Channel channel) {
    if (shared.connections().size() >= options.connectionsMax()) {
      counters.connectionsRefused.increment();
      var unused = channel.close();
      return;
    }
    counters.connectionsOpened.increment();
    long nowNanos = System.nanoTime();
    MqttConnection connection = new MqttConnection(channel, shared, nowNanos);
    shared.connections().add(connection);
    connection.takeOver();
    rounds.turn(nowNanos);
    rounds.add(connection);
    turns.begin();
  }

  // Pages of all clients are costly for the whole cluster: few at a time, the others wait. Bounded
  // by the number of subscribers, each of which asks for one page at a time.
  private <T> Future<T> ask(Supplier<Future<T>> question) {
    Promise<T> answer = Promise.promise();
    waitingScans.add(
        () ->
            question
                .get()
                .onComplete(
                    done -> {
                      answer.handle(done);
                      requireContext().runOnContext(unused -> nextScan());
                    }));
    if (scans < SCANS_MAX) {
      scans++;
      waitingScans.remove().run();
    }
    return answer.future();
  }

  private void nextScan() {
    Runnable next = waitingScans.poll();
    if (next == null) {
      scans--;
    } else {
      next.run();
    }
  }

  private Context requireContext() {
    Context own = context;
    if (own == null) {
      throw new IllegalStateException("ingress must be started");
    }
    return own;
  }
}
