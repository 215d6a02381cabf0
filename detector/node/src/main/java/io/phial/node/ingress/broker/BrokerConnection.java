package io.phial.node.ingress.broker;

import io.netty.handler.codec.mqtt.MqttQoS;
import io.phial.Endpoint;
import io.phial.node.config.BrokerSettings;
import io.phial.node.outbound.Outbound;
import io.phial.node.sockets.PemOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.mqtt.MqttClient;
import io.vertx.mqtt.MqttClientOptions;
import io.vertx.mqtt.MqttConnectionException;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;

/** One MQTT 3.1.1 connection, from the first attempt to its end. Runs on the connector's loop. */
final class BrokerConnection {
  /** Counted in ticks, so that a pause of this node is not blamed on the broker. */
  private static final int SILENT_TICKS_MAX = 20;

  private static final int SUBSCRIPTION_REFUSED = 0x80;

  /** Receives the events of a connection until it ends. */
  interface Listener {
    void onSubscribed();

    void onMessage(String topic, Buffer payload, boolean retained);

    /** The broker has answered this many pings. */
    void onPong(long pongs);

    /** The broker may have dropped messages since the last {@link #onPong}. */
    void onOverflow();

    void onFailed(String reason);
  }

  private final BrokerSettings settings;
  private final MqttClient client;
  private final Outbound outbound;
  private final Listener listener;
  private final BrokerBacklog backlog = new BrokerBacklog();
  private boolean subscribed;
  private boolean closed;
  private int silentTicks;

  BrokerConnection(Vertx vertx, BrokerSettings settings, String clientId, Listener listener) {
    this.settings = settings;
    this.listener = listener;
    this.outbound = Outbound.of(vertx);
    MqttClientOptions options = new MqttClientOptions();
    options.setClientId(clientId).setAutoKeepAlive(false);
    options.setMaxMessageSize(2 * PacketTruncator.BYTES_MAX);
    options.setConnectTimeout(SILENT_TICKS_MAX * BrokerConnector.TICK_MILLIS);
    options.getWillOptions().setTopic(RetainedStatusPublisher.AVAILABILITY).setRetain(true);
    options.getWillOptions().setMessageBytes(Buffer.buffer(RetainedStatusPublisher.OFFLINE));
    if (!settings.username().isEmpty()) {
      options.setUsername(settings.username());
    }
    if (!settings.password().isEmpty()) {
      options.setPassword(settings.password().text());
    }
    options.setSsl(settings.isTls()).setHostnameVerificationAlgorithm("HTTPS");
    if (!settings.caFile().isEmpty()) {
      options.setTrustOptions(new PemOptions.Trust(settings.caFile()));
    } else {
      options.setTrustOptions(outbound.trust());
    }
    client = MqttClient.create(vertx, options);
  }

  void open(List<String> filters) {
    client.closeHandler(end -> fail("the broker closed the connection"));
    client.exceptionHandler(e -> fail(describe(e)));
    client.subscribeCompletionHandler(ack -> {
      int refused = ack.grantedQoSLevels().indexOf(SUBSCRIPTION_REFUSED);
      if (subscribed) {
        return;
      } else if (refused >= 0) {
        fail("the broker refused the subscription to " + filters.get(refused));
      } else if (!closed) {
        subscribed = true;
        listener.onSubscribed();
      }
    });
    client.publishHandler(message -> {
      // Retained ones do not count, or asking for them after an overflow could cause the next.
      if (!message.isRetain()) {
        backlog.onMessage();
      }
      if (!closed) {
        listener.onMessage(message.topicName(), message.payload(), message.isRetain());
      }
    });
    client.pingResponseHandler(pong -> {
      BrokerBacklog.State state = backlog.onPong();
      if (!closed && state == BrokerBacklog.State.OVERFLOWED) {
        listener.onOverflow();
      }
      if (!closed && state != BrokerBacklog.State.DRAINING) {
        listener.onPong(backlog.pongs());
      }
    });
    Endpoint broker = settings.address();
    outbound
        .connect(
            broker.host(),
            SILENT_TICKS_MAX * BrokerConnector.TICK_MILLIS,
            address -> connect(broker, address))
        .compose(accepted -> {
          PacketTruncator.install(client, () -> silentTicks = 0);
          return subscribe(filters);
        })
        .onFailure(e -> fail(describe(e)));
  }

  /** Makes the broker send the retained messages of these filters again (MQTT 3.1.1, 3.8.4). */
  void resubscribe(List<String> filters) {
    if (!filters.isEmpty()) {
      subscribe(filters).onFailure(e -> fail(describe(e)));
    }
  }

  private Future<Integer> subscribe(List<String> filters) {
    Map<String, Integer> qos = new LinkedHashMap<>();
    filters.forEach(filter -> qos.put(filter, 0));
    return client.subscribe(qos);
  }

  private Future<?> connect(Endpoint broker, InetAddress address) {
    return closed
        ? Future.failedFuture("closed")
        : client.connect(broker.port(), address.getHostAddress(), broker.host());
  }

  private static String describe(Throwable e) {
    if (e instanceof MqttConnectionException refusal) {
      return refusal.code() + "; check mqtt.broker.username and mqtt.broker.password";
    }
    return e instanceof SSLException
        ? e + "; check mqtt.broker.ca-file and the host in mqtt.broker.url"
        : Outbound.describe(e);
  }

  void tick() {
    if (++silentTicks > SILENT_TICKS_MAX) {
      fail("no answer for " + SILENT_TICKS_MAX * BrokerConnector.TICK_MILLIS / 1_000 + " s");
    } else if (subscribed && client.isConnected()) {
      backlog.onPing();
      client.ping();
    }
  }

  /** Returns how many pings were sent. */
  long pings() {
    return backlog.pings();
  }

  /** Publishes a retained message. An empty payload clears the topic. */
  void retain(String topic, String payload) {
    if (client.isConnected()) {
      client
          .publish(topic, Buffer.buffer(payload), MqttQoS.AT_MOST_ONCE, false, true)
          .onFailure(e -> fail(describe(e)));
    }
  }

  private void fail(String reason) {
    if (!closed) {
      close();
      listener.onFailed(reason);
    }
  }

  void close() {
    closed = true;
    // A broker discards the last will of a client that disconnects in order.
    retain(RetainedStatusPublisher.AVAILABILITY, RetainedStatusPublisher.OFFLINE);
    client.disconnect();
  }
}
