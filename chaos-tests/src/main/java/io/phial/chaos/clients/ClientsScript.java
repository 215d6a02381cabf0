package io.phial.chaos.clients;

import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Tests third-party clients against one cluster. See {@link MqttScript} for MQTT. */
final class ClientsScript {
  private final Stage stage;
  private final Duration fuzzed;
  private final long seed;

  /**
   * Creates the scenario.
   *
   * @param fuzzed how long to fuzz the ports
   * @param seed the fuzzing seed
   */
  ClientsScript(Stage stage, Duration fuzzed, long seed) {
    this.stage = stage;
    this.fuzzed = fuzzed;
    this.seed = seed;
  }

  static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0)) {
      return socket.getLocalPort();
    }
  }

  void play() throws InterruptedException {
    stage.step(List.of(ClientsClaims.SOCKET_DEAD), this::socket);
    new MqttScript(stage).play();
    stage.step(List.of(ClientsClaims.WEBSOCKET_DEAD, ClientsClaims.GRPC), this::webSocket);
    stage.step(List.of(ClientsClaims.CURL_WRONG), this::curl);
    stage.step(List.of(ClientsClaims.PAGE_FROZEN, ClientsClaims.PAGE_CLOSED), this::chromium);
    // Run late: clients that fuzzing registers by chance keep producing verdicts for a while.
    stage.step(FuzzedPorts.claims(), new FuzzedPorts(stage, fuzzed, seed)::measure);
    stage.step(List.of(ClientsClaims.REDIRECTED, ClientsClaims.PROBED_DEAD), this::leave);
  }

  /** Tests the original client, which sends HEARTBEAT and accepts only ACK. */
  private void socket() throws Exception {
    RealProgram client =
        stage.python(
            "socket",
            "socket",
            String.format(
                Locale.ROOT,
                """
            import socket, time
            c = socket.create_connection(("127.0.0.1", %d))
            print("port", c.getsockname()[1], flush=True)
            while True:
                c.send(b"HEARTBEAT"); assert c.recv(1024) == b"ACK"; time.sleep(0.5)
            """,
                stage.cluster().nodes().get(0).ports().tcp()));
    Stage.await("the program's port", () -> client.output().endsWith("\n"));
    String id = "tcp:127.0.0.1:" + client.output().strip().substring("port ".length());
    stage.awaitAll(id, "ALIVE", 0);
    // Allow a few more beats. A wrong reply would crash the client before we kill it.
    Thread.sleep(2_000);
    if (!client.isAlive()) {
      throw new DemoException("the program ended: " + client.output());
    }
    long killed = client.signal("KILL");
    stage.put(ClientsClaims.SOCKET_DEAD, stage.awaitAll(id, "DEAD", killed) - killed);
  }

  private void webSocket() throws Exception {
    RealProgram client =
        stage.python(
            "websocket",
            "websockets",
            String.format(
                Locale.ROOT,
                """
            import asyncio, websockets
            async def main():
                url = "ws://127.0.0.1:%d/v1/beat?id=python-ws&interval=1s"
                async with websockets.connect(url) as socket:
                    await socket.wait_closed()
            asyncio.run(main())
            """,
                stage.ports(0).webSocket()));
    stage.awaitAll("python-ws", "ALIVE", 0);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), stage.ports(1).grpc()))
            .usePlaintext()
            .build();
    try {
      Iterator<HealthCheckResponse> watch =
          HealthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(Stage.LIMIT.toSeconds(), TimeUnit.SECONDS)
              .watch(HealthCheckRequest.newBuilder().setService("client/python-ws").build());
      if (watch.next().getStatus() != ServingStatus.SERVING) {
        throw new DemoException("grpc-java did not receive SERVING");
      }
      long killed = client.signal("KILL");
      while (watch.next().getStatus() != ServingStatus.NOT_SERVING) {
        // Skip intermediate statuses.
      }
      stage.put(ClientsClaims.GRPC, System.currentTimeMillis() - killed);
      stage.put(ClientsClaims.WEBSOCKET_DEAD, stage.awaitAll("python-ws", "DEAD", killed) - killed);
    } finally {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
  }

  private void curl() throws Exception {
    int wrong = 0;
    for (DemoNode node : stage.cluster().nodes()) {
      for (int i = 0; i < 3; i++) {
        String id = "curl-" + node.id() + "-" + i;
        String url = node.ports().url() + "/v1/clients/" + id + "/beat?interval=30s";
        RealProgram curl =
            stage.run(id, List.of("curl", "-sf", "-X", "PUT", "--data", "{\"n\":" + i + "}", url));
        if (curl.exit() != 0
            || !Poll.until(Duration.ofSeconds(2), () -> node.api().client(id).isPresent())) {
          wrong++;
        }
      }
    }
    stage.put(ClientsClaims.CURL_WRONG, wrong);
  }

  private void chromium() throws Exception {
    String pages =
        "http://127.0.0.1:" + stage.ports(0).webSocket() + "/?interval=500ms&count=messages&id=";
    Path profile = Files.createDirectories(stage.cluster().logs().resolve("chromium"));
    Chromium browser = new Chromium(freePort());
    stage.run("chromium", browser.command(profile, pages + "page-1"));
    stage.awaitAll("page-1", "ALIVE", 0);
    long frozen = browser.freeze();
    stage.put(ClientsClaims.PAGE_FROZEN, stage.awaitAll("page-1", "DEAD", frozen) - frozen);
    browser.open(pages + "page-2");
    stage.awaitAll("page-2", "ALIVE", 0);
    long closed = browser.close("page-2");
    stage.put(ClientsClaims.PAGE_CLOSED, stage.awaitAll("page-2", "LEFT", closed) - closed);
  }

  private void leave() throws Exception {
    DemoNode leaving = ownerOfTarget();
    int index = stage.cluster().nodes().indexOf(leaving);
    RealProgram mqtt =
        stage.python(
            "redirect-mqtt",
            "paho.mqtt",
            """
            import paho.mqtt.client as m, os
            def end(c, u, rc, p=None):
                print("told", getattr(rc, "value", rc), getattr(p, "ServerReference", ""), flush=True); os._exit(0)
            c = m.Client("redirected", protocol=m.MQTTv5); c.on_disconnect = end
            c.connect("127.0.0.1", %s); c.loop_forever()
            """
                .formatted(stage.mqtt(index)));
    RealProgram socket =
        stage.python(
            "redirect-websocket",
            "websockets",
            String.format(
                Locale.ROOT,
                """
            import asyncio, websockets
            async def main():
                s = await websockets.connect("ws://127.0.0.1:%d/v1/beat?id=redirected-ws")
                await s.wait_closed(); print("told", s.close_code, s.close_reason)
            asyncio.run(main())
            """,
                stage.ports(index).webSocket()));
    stage.awaitAll("redirected", "ALIVE", 0);
    stage.awaitAll("redirected-ws", "ALIVE", 0);
    // The target started after the nodes, so an earlier DEAD was correct.
    long leftAt = System.currentTimeMillis();
    stage.cluster().leave(leaving);
    mqtt.exit();
    socket.exit();
    stage.note(mqtt.output().strip() + "; " + socket.output().strip());
    int told = 0;
    told += mqtt.output().matches("(?s).*told 156 127\\.0\\.0\\.1:\\d+.*") ? 1 : 0;
    told += socket.output().matches("(?s).*told 1001 use 127\\.0\\.0\\.1:\\d+.*") ? 1 : 0;
    stage.put(ClientsClaims.REDIRECTED, told);
    // The takeover of a healthy client emits no event, so poll the API for the first probe.
    for (DemoNode node : stage.cluster().nodesUp()) {
      Stage.await(
          "a successful probe by another node",
          () ->
              node.api()
                  .client("probed")
                  .filter(row -> row.verdict().equals("ALIVE") && !row.home().equals(leaving.id()))
                  .isPresent());
    }
    stage.put(ClientsClaims.PROBED_DEAD, stage.events("probed", "DEAD", leftAt).size());
  }

  private DemoNode ownerOfTarget() throws InterruptedException {
    stage.awaitAll("probed", "ALIVE", 0);
    String home =
        stage
            .cluster()
            .nodes()
            .get(0)
            .api()
            .client("probed")
            .map(row -> row.home())
            .orElse("nobody");
    return stage.cluster().node(home);
  }
}
