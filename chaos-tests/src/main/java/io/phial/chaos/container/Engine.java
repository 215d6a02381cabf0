package io.phial.chaos.container;

import com.github.dockerjava.api.DockerClient;
import java.util.Map;
import java.util.Optional;
import org.testcontainers.DockerClientFactory;

/** The local container engine and the required images. */
final class Engine {
  /** The image of node and agent; image/build makes it. */
  static final String IMAGE = "phial:dev";

  /** The optional Java 25 image: {@code JAVA_HOME=… image/build --local phial:jdk25}. */
  static final String IMAGE_25 = "phial:jdk25";

  /** A shell and iptables; image/build --local makes it, too. */
  static final String TOOLS = "phial-base/tools";

  /** Marks every container and network of a run for cleanup after a crash. */
  static final Map<String, String> LABELS = Map.of("io.phial.test", "pods");

  private Engine() {}

  static DockerClient client() {
    return DockerClientFactory.instance().client();
  }

  /**
   * Returns why containers cannot run, or empty if they can. Checks with {@code docker} first,
   * because Testcontainers spends minutes trying to pull a missing image.
   */
  static Optional<String> missing() {
    Optional<String> why = Cli.missing(IMAGE, TOOLS, System.getenv("TESTCONTAINERS_RYUK_DISABLED"));
    if (why.isPresent()) {
      return why;
    }
    try {
      return DockerClientFactory.instance().isDockerAvailable()
          ? Optional.empty()
          : Optional.of("no container engine answers");
    } catch (RuntimeException e) {
      return Optional.of("no container engine answers: " + e.getMessage());
    }
  }

  /** Whether an image is on this machine. */
  static boolean has(String image) {
    return Cli.isHere(image);
  }

  /** Bytes of an image, all layers. */
  static long bytes(String image) {
    Long size = client().inspectImageCmd(image).exec().getSize();
    return size == null ? 0 : size;
  }
}
