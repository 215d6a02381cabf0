package io.phial.node;

import io.phial.Transport;
import io.phial.client.Phial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Many SDK clients that beat to one node over UDP, each from its own socket. */
final class UdpClients implements AutoCloseable {
  private final List<Phial> clients = new ArrayList<>();

  void connect(PhialNode node, int count, String idPrefix, Duration interval) {
    for (int i = 0; i < count; i++) {
      clients.add(NodeFixture.connect(idPrefix + i, Transport.UDP, interval, node));
    }
  }

  long registered() {
    return clients.stream().filter(client -> client.status().registered()).count();
  }

  @Override
  public void close() {
    clients.forEach(Phial::abandon);
  }
}
