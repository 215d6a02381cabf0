package io.phial.chaos.clients;

import io.phial.demo.DemoNode;
import io.phial.harness.Poll;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The mosquitto and paho steps of {@link ClientsScript}. */
final class MqttScript {
  private static final int PUBLISHED_MIN = 5;

  private final Stage stage;

  MqttScript(Stage stage) {
    this.stage = stage;
  }

  void play() throws InterruptedException {
    // Run first, while only the malformed packets can affect other clients.
    stage.step(
        List.of(
            MqttClaims.MALFORMED_BORNE,
            MqttClaims.MALFORMED_UNCOUNTED,
            MqttClaims.MALFORMED_OTHERS),
        new MalformedMqtt(stage)::measure);
    stage.step(List.of(MqttClaims.MOSQUITTO_DEAD), this::mosquitto);
    stage.step(List.of(MqttClaims.PAHO_KILLED), this::killedPaho);
    stage.step(List.of(MqttClaims.PAHO_STOPPED), this::stoppedPaho);
    stage.step(List.of(MqttClaims.TAKEN_OVER), this::takeover);
    stage.step(List.of(MqttClaims.BEATS_UNSEEN), this::published);
  }

  private RealProgram sub(String name, int node, String... more) throws IOException {
    List<String> command = new ArrayList<>(List.of("mosquitto_sub", "-p", stage.mqtt(node)));
    command.addAll(List.of(more));
    return stage.run(name, command);
  }

  private void mosquitto() throws Exception {
    // Many devices set a will. The node ignores it, but must accept them.
    RealProgram client =
        sub(
            "mosquitto",
            0,
            "-i",
            "mosquitto",
            "-t",
            "none",
            "--will-topic",
            "lwt/mosquitto",
            "--will-payload",
            "gone");
    stage.awaitAll("mosquitto", "ALIVE", 0);
    long killed = client.signal("KILL");
    stage.put(MqttClaims.MOSQUITTO_DEAD, stage.awaitAll("mosquitto", "DEAD", killed) - killed);
  }

  private RealProgram paho(String id, int node, int keepAliveSeconds) throws Exception {
    RealProgram client =
        stage.python(
            id,
            "paho.mqtt",
            String.format(
                Locale.ROOT,
                """
            import paho.mqtt.client as m
            c = m.Client("%s", protocol=m.MQTTv5)
            c.will_set("lwt/%s", "gone", qos=1)
            c.connect("127.0.0.1", %s, keepalive=%d)
            c.loop_forever()
            """,
                id,
                id,
                stage.mqtt(node),
                keepAliveSeconds));
    stage.awaitAll(id, "ALIVE", 0);
    return client;
  }

  private void killedPaho() throws Exception {
    RealProgram client = paho("paho-killed", 2, 30);
    long killed = client.signal("KILL");
    stage.put(MqttClaims.PAHO_KILLED, stage.awaitAll("paho-killed", "DEAD", killed) - killed);
  }

  private void stoppedPaho() throws Exception {
    RealProgram client = paho("paho-stopped", 2, 2);
    long stopped = client.signal("STOP");
    stage.put(MqttClaims.PAHO_STOPPED, stage.awaitAll("paho-stopped", "DEAD", stopped) - stopped);
  }

  private void takeover() throws Exception {
    RealProgram client =
        stage.python(
            "takeover",
            "paho.mqtt",
            """
            import paho.mqtt.client as m, time
            codes = []
            def end(c, u, rc, p=None):
                codes.append(getattr(rc, "value", rc)); c.loop_stop(force=True)
            a = m.Client("twice", protocol=m.MQTTv5); a.on_disconnect = end
            a.connect("127.0.0.1", %s); a.loop_start(); time.sleep(1)
            b = m.Client("twice", protocol=m.MQTTv5)
            b.connect("127.0.0.1", %s); b.loop_start(); time.sleep(2)
            print("codes", codes)
            """
                .formatted(stage.mqtt(0), stage.mqtt(1)));
    client.exit();
    stage.put(MqttClaims.TAKEN_OVER, client.output().contains("codes [142") ? 1 : 0);
    stage.note("takeover: " + client.output().strip());
  }

  /** The keep-alive is one minute, so only CONNECT and publications count as beats in this step. */
  private void published() throws Exception {
    stage.run(
        "publisher",
        List.of(
            "mosquitto_pub",
            "-p",
            stage.mqtt(0),
            "-i",
            "publisher",
            "-t",
            "phial/beats/publisher",
            "-m",
            "battery=71",
            "--repeat",
            "1000",
            "--repeat-delay",
            "0.5"));
    stage.awaitAll("publisher", "ALIVE", 0);
    int unseen = 0;
    for (DemoNode node : stage.cluster().nodes()) {
      boolean beats =
          Poll.until(
              Stage.LIMIT,
              () ->
                  node.api()
                      .client("publisher")
                      .filter(r -> r.beats() > PUBLISHED_MIN)
                      .isPresent());
      String row = Stage.row(node, "publisher");
      boolean seen = beats && row.contains("\"payload\":\"battery=71\"");
      unseen += seen ? 0 : 1;
      stage.note(node + (seen ? " shows " : " does not show it: ") + row);
    }
    stage.put(MqttClaims.BEATS_UNSEEN, unseen);
  }
}
