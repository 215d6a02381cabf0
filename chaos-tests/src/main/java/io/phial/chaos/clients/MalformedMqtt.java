package io.phial.chaos.clients;

import io.phial.chaos.input.MqttInput;
import io.phial.chaos.job.Scrape;
import io.phial.demo.DemoNode;
import io.phial.demo.Sighting;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.regex.Pattern;

/** Sends malformed MQTT packets, one per connection, to a node that also serves a paho client. */
final class MalformedMqtt {
  private static final int CLOSED_MILLIS_MAX = 5_000;
  private static final Pattern COUNTERS =
      Pattern.compile(
          "^phial_ingress_(malformed|oversized|refused|connections_expelled)_total\\{.*\"mqtt\"");

  private final Stage stage;

  MalformedMqtt(Stage stage) {
    this.stage = stage;
  }

  void measure() throws Exception {
    RealProgram witness =
        stage.python(
            "witness",
            "paho.mqtt",
            """
            import paho.mqtt.client as m
            def end(c, u, rc, p=None): print("lost", rc, flush=True)
            c = m.Client("witness", protocol=m.MQTTv5); c.on_disconnect = end
            c.connect("127.0.0.1", %s, keepalive=1); c.loop_forever()
            """
                .formatted(stage.mqtt(0)));
    stage.awaitAll("witness", "ALIVE", 0);
    stage.awaitAll("probed", "ALIVE", 0);
    long position = stage.cluster().verdicts().position();
    DemoNode node = stage.cluster().nodes().get(0);
    int borne = 0;
    int uncounted = 0;
    List<MqttInput.Case> cases = MqttInput.cases();
    for (MqttInput.Case packet : cases) {
      double before = Scrape.of(node.ports().url()).sum(COUNTERS);
      boolean ended = isEnded(stage.ports(0).mqtt(), packet);
      // Disconnecting mid-packet is not a protocol violation, so no metric counts it.
      boolean counted = packet.cut() || Scrape.of(node.ports().url()).sum(COUNTERS) - before > 0;
      borne += ended ? 0 : 1;
      uncounted += counted ? 0 : 1;
      if (!ended || !counted) {
        stage.note(packet.what() + (ended ? ": not counted" : ": not disconnected"));
      }
    }
    List<Sighting> others = stage.cluster().verdicts().since(position);
    others.stream().limit(5).forEach(sighting -> stage.note("unwanted: " + sighting));
    stage.note(cases.size() + " malformed packets");
    stage.put(MqttClaims.MALFORMED_BORNE, borne);
    stage.put(MqttClaims.MALFORMED_UNCOUNTED, uncounted);
    boolean lost = !witness.output().isBlank();
    stage.put(MqttClaims.MALFORMED_OTHERS, others.size() + (lost ? 1 : 0));
  }

  /** Returns whether the node closes the connection, with or without a reply. */
  private static boolean isEnded(int port, MqttInput.Case packet) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(CLOSED_MILLIS_MAX);
      try {
        socket.getOutputStream().write(packet.bytes());
        if (packet.cut()) {
          socket.shutdownOutput();
        }
        socket.getInputStream().readAllBytes();
        return true;
      } catch (SocketTimeoutException e) {
        return false;
      } catch (IOException e) {
        // Connection reset: the node closed it with input still unread.
        return true;
      }
    }
  }
}
