package io.phial.chaos.broker;

import static io.phial.testkit.Ports.freePort;

import io.phial.chaos.job.ClusterSuite;
import io.phial.demo.DemoCluster;
import io.phial.demo.NodePorts;
import io.phial.harness.ChildProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A real Mosquitto that ends with the cluster. It keeps retained messages through a restart. */
record Mosquitto(int port) {
  static final String PROGRAM = "/usr/sbin/mosquitto";
  static final Duration LIMIT = Duration.ofSeconds(20);

  /** Chooses a port without starting the broker. */
  static Mosquitto onFreePort() {
    return new Mosquitto(freePort());
  }

  String hostAndPort() {
    return NodePorts.HOST + ":" + port;
  }

  InetSocketAddress address() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  ChildProcess start(DemoCluster cluster) throws IOException, InterruptedException {
    Path settings = cluster.logs().resolve("broker.conf");
    Files.write(
        settings,
        List.of(
            "listener " + port + " " + NodePorts.HOST,
            "allow_anonymous true",
            "user " + System.getProperty("user.name"),
            "persistence true",
            "persistence_file " + cluster.logs().resolve("broker.db")));
    ChildProcess process =
        cluster.startChild("broker", List.of(PROGRAM, "-c", settings.toString()), line -> {});
    ClusterSuite.await("Mosquitto opens " + hostAndPort(), LIMIT, this::isOpen);
    return process;
  }

  private boolean isOpen() {
    try (SocketChannel probe = SocketChannel.open(address())) {
      return probe.isConnected();
    } catch (IOException e) {
      return false;
    }
  }
}
