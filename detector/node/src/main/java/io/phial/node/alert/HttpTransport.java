package io.phial.node.alert;

import io.phial.node.config.AlertReceiver;
import io.phial.node.outbound.ReceiverClient;
import io.phial.node.outbound.ReceiverClient.Answer;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Posts to the receivers over HTTP. Thread-safe. */
final class HttpTransport implements AlertSender.Transport {
  private final Vertx vertx;
  private final Map<AlertReceiver, ReceiverClient> clients = new ConcurrentHashMap<>();

  HttpTransport(Vertx vertx) {
    this.vertx = vertx;
  }

  @Override
  public Future<Answer> post(AlertReceiver receiver, String body) {
    boolean isText = receiver.format() == AlertReceiver.Format.TEXT;
    Map<String, String> headers = new HashMap<>();
    receiver.headers().forEach((name, value) -> headers.put(name, value.text()));
    headers.putIfAbsent("content-type", isText ? "text/plain; charset=utf-8" : "application/json");
    // Discord may block a request that has none.
    headers.putIfAbsent("user-agent", "Phial");
    // A reload may have given the name another URL.
    clients
        .keySet()
        .removeIf(known -> known.name().equals(receiver.name()) && !known.equals(receiver));
    return clients
        .computeIfAbsent(
            receiver, it -> new ReceiverClient(vertx, it.url(), AlertSender.TIMEOUT, it.secrets()))
        .post(headers, Buffer.buffer(body));
  }
}
