package io.phial.chaos.checker.real;

import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.MqttDevices;
import io.phial.chaos.checker.Story;
import io.phial.harness.ChildProcess;
import io.phial.harness.Cluster;
import io.phial.testkit.Ports;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A real MQTT broker on the clients' side of the network. It ends with the cluster. */
final class Mosquitto implements Backend.Broker, AutoCloseable {
  static final Path PROGRAM = Path.of("/usr/sbin/mosquitto");

  private final Cluster cluster;
  private final Consumer<String> onFailure;
  private final SocketAddress address;
  private final Path settings;

  /** Starting a process blocks, which the clients' event loop must not. */
  private final ExecutorService worker = Executors.newSingleThreadExecutor();

  private @Nullable ChildProcess process;

  /** Prepares the broker without starting it. */
  Mosquitto(Cluster cluster, String host, Path directory, Consumer<String> onFailure)
      throws IOException {
    this.cluster = cluster;
    this.onFailure = onFailure;
    address = SocketAddress.inetSocketAddress(Ports.freePort(), host);
    settings =
        Files.write(
            directory.resolve("broker.conf"),
            List.of(
                "listener " + address.port() + " " + host,
                "allow_anonymous true",
                "user " + System.getProperty("user.name")));
  }

  SocketAddress address() {
    return address;
  }

  /** Returns what the nodes need to watch the devices. */
  List<String> nodeSettings() {
    return List.of(
        "mqtt.broker.url=mqtt://" + address.host() + ":" + address.port(),
        "mqtt.broker.prefix=" + MqttDevices.PREFIX,
        "mqtt.broker.topics=beat/{id} interval=" + Story.INTERVAL_MILLIS + "ms",
        "mqtt.broker.will-topics=will/{id}");
  }

  @Override
  public void start() {
    worker.execute(() -> {
      try {
        List<String> command = List.of(PROGRAM.toString(), "-c", settings.toString());
        process = cluster.startClient("broker", command, line -> {});
      } catch (IOException e) {
        onFailure.accept("the broker did not start: " + e.getMessage());
      }
    });
  }

  @Override
  public void kill() {
    worker.execute(() -> Objects.requireNonNull(process).kill());
  }

  @Override
  public void close() {
    worker.shutdownNow();
  }
}
