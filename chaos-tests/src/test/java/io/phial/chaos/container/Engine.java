package io.phial.chaos.container;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.dockerjava.api.DockerClient;
import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;

/** The local container engine and the required images. */
final class Engine {
  /** The image of node and agent; image/build makes it. */
  static final String IMAGE = "phial:dev";

  /** A shell and iptables; image/build --local makes it, too. */
  static final String TOOLS = "phial-base/tools";

  /** Marks every container and network of a run for cleanup after a crash. */
  static final Map<String, String> LABELS = Map.of("io.phial.test", "pods");

  private Engine() {}

  static DockerClient client() {
    return DockerClientFactory.instance().client();
  }

  /**
   * Aborts the test unless containers of this image can run. Asks {@code docker} first, because
   * Testcontainers spends minutes trying to pull a missing image.
   */
  static void assumeImage(String image) throws IOException, InterruptedException {
    assumeTrue(succeeds("docker", "version"), "the docker command cannot reach a container engine");
    for (String needed : List.of(image, TOOLS)) {
      assumeTrue(
          succeeds("docker", "image", "inspect", needed),
          "the image " + needed + " is missing: run image/build --local " + image);
    }
    assumeTrue(
        Boolean.parseBoolean(System.getenv("TESTCONTAINERS_RYUK_DISABLED")),
        "the containers are removed by label, so set TESTCONTAINERS_RYUK_DISABLED=true");
    assumeTrue(DockerClientFactory.instance().isDockerAvailable(), "no container engine answers");
  }

  /**
   * Waits until no other test JVM runs a cluster in containers. Close the result to let the next
   * one start. Two such clusters on two cores keep each other from starting.
   */
  static FileChannel awaitTurn() throws IOException {
    FileChannel file =
        FileChannel.open(
            Path.of("target/containers.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    var _ = file.lock();
    return file;
  }

  static boolean succeeds(String... command) throws IOException, InterruptedException {
    return Tool.attempt(Duration.ofSeconds(15), List.of(command)).exitCode() == 0;
  }

  /** Returns a container that is never pulled and carries the labels. */
  static GenericContainer<?> container(String image) {
    return new GenericContainer<>(image).withImagePullPolicy(any -> false).withLabels(LABELS);
  }

  /** Runs a script on a container's network, so that the container needs no privileges or tools. */
  static String onNetworkOf(GenericContainer<?> target, String script)
      throws IOException, InterruptedException {
    String run = "docker run --rm --label io.phial.test=pods --cap-add NET_ADMIN --cap-add NET_RAW";
    String network = " --network container:" + target.getContainerId() + " ";
    return Tool.run("sh", "-c", "exec " + run + network + TOOLS + " sh -c \"$0\"", script);
  }

  /** Returns the directory of a container's main process under /proc. */
  static Path process(GenericContainer<?> container) {
    return Path.of("/proc/" + container.getCurrentContainerInfo().getState().getPidLong());
  }
}
