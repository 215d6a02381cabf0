package io.phial.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PodIdsTest {
  /** Kubernetes cuts a name to 58 characters before it adds five random ones. */
  @ParameterizedTest
  @CsvSource({
    "47, -29456789-, x7k2p, cronjob",
    "48, -29456789-, x7k2p, cronjob",
    "49, -29456789-, x7k2p, cronjob",
    "52, -29456789-, x7k2p, cronjob",
    "48, -59456789-, x7k2p, ''",
    "52, -59456789-, 24567, ''",
    "56, -, x7k2p, daemonset job",
    "57, -59456789-, x7k2p, ''"
  })
  void shouldFindTheKindUnlessADeploymentCouldGiveTheSameName(
      int chars, String middle, String random, String kind) {
    String workload = "w".repeat(chars);
    String start = workload + middle;
    String pod = start.substring(0, Math.min(58, start.length())) + random;
    assertThat(String.join(" ", PodIds.kindsOf("shop/" + workload, pod))).isEqualTo(kind);
  }
}
