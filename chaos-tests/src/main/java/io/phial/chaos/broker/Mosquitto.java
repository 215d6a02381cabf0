package io.phial.chaos.broker;

import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.NodePorts;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A real Mosquitto that ends with the cluster. It keeps retained messages through a restart. */
final class Mosquitto {
  private static final String PROGRAM = "/usr/sbin/mosquitto";
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final String name;
  private final int port;
  private final String extraSettings;
  private @Nullable ChildProcess process;

  /** Chooses a port without starting the broker. */
  Mosquitto(String name, String extraSettings) throws IOException {
    if (!Files.isExecutable(Path.of(PROGRAM))) {
      throw new DemoException("this machine has no " + PROGRAM);
    }
    this.name = name;
    this.extraSettings = extraSettings;
    try (ServerSocket free = new ServerSocket(0)) {
      this.port = free.getLocalPort();
    }
  }

  /** Creates a second broker that gets Phial's topics over a bridge with default settings. */
  Mosquitto bridged() throws IOException {
    return new Mosquitto(
        "bridge", "connection phial\naddress " + hostAndPort() + "\ntopic phial/# in");
  }

  String hostAndPort() {
    return NodePorts.HOST + ":" + port;
  }

  InetSocketAddress address() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  /** Returns the command line of one of Mosquitto's clients for this broker. */
  List<String> command(String program, String... args) {
    List<String> command =
        new ArrayList<>(List.of(program, "-h", NodePorts.HOST, "-p", Integer.toString(port)));
    command.addAll(List.of(args));
    return command;
  }

  void start(DemoCluster cluster) throws IOException, InterruptedException {
    Path settings = cluster.logs().resolve(name + ".conf");
    Files.write(
        settings,
        List.of(
            "listener " + port + " " + NodePorts.HOST,
            "allow_anonymous true",
            "user " + System.getProperty("user.name"),
            "persistence true",
            "persistence_file " + cluster.logs().resolve(name + ".db"),
            extraSettings));
    process = cluster.startChild(name, List.of(PROGRAM, "-c", settings.toString()), line -> {});
    if (!Poll.until(LIMIT, this::isOpen)) {
      throw new DemoException("Mosquitto did not open " + hostAndPort());
    }
  }

  /** Sends SIGTERM, on which Mosquitto publishes the last wills of all its clients. */
  void stop() throws InterruptedException {
    ChildProcess running = Objects.requireNonNull(process);
    running.terminate();
    if (!running.awaitExit(LIMIT)) {
      throw new DemoException("Mosquitto on " + hostAndPort() + " did not exit");
    }
  }

  private boolean isOpen() {
    try (SocketChannel probe = SocketChannel.open(address())) {
      return probe.isConnected();
    } catch (IOException e) {
      return false;
    }
  }
}
