package io.phial.chaos.container;

import io.phial.chaos.prove.ClaimSuite;
import io.phial.chaos.prove.Claims;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.testcontainers.containers.GenericContainer;

/** Measures the images, and the memory of pods that have just started. */
@ClaimSuite
@Tag("kubernetes")
class ImageClaims {
  /** {@code JAVA_HOME=… image/build --local phial:jdk25} builds the second image. */
  @ParameterizedTest
  @CsvSource({"dev, JDK 17", "jdk25, JDK 25"})
  void size(String tag, String java, Claims claims, @TempDir Path dir) throws Exception {
    try (PodCluster pods = new PodCluster(tag, dir)) {
      pods.start();
      long bytes = Engine.client().inspectImageCmd("phial:" + tag).exec().getSize();
      claims.atMost("image size, " + java, 200, "MB", bytes / 1e6);
      double most = 0;
      for (int i : PodCluster.NODES) {
        most = Math.max(most, residentMebibytes(pods.node(i)));
      }
      claims.atMost("resident memory per node in a three-node cluster, " + java, 150, "MiB", most);
      double agent = residentMebibytes(pods.agent());
      claims.atMost("resident memory of an agent, " + java, 90, "MiB", agent);
    }
  }

  private static double residentMebibytes(GenericContainer<?> container) throws IOException {
    String status = Files.readString(Engine.process(container).resolve("status"));
    return Long.parseLong(status.replaceFirst("(?s).*VmRSS:\\s*(\\d+).*", "$1")) / 1024.0;
  }
}
