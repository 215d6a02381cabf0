package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeLauncherTest {
  @Test
  void shouldPassOnlyTheLastValueOfASetting(@TempDir Path logs) throws Exception {
    try (Cluster cluster = Cluster.open(1, Isolation.PROCESSES, logs)) {
      List<String> settings = List.of("node.id=a", "expect.ids=web min=2", "node.id=b");
      assertThat(NodeLauncher.arguments(cluster.member("m1"), cluster.members(), settings))
          .contains("--set=node.id=b", "--set=expect.ids=web min=2")
          .doesNotContain("--set=node.id=m1", "--set=node.id=a");
    }
  }

  @Test
  void shouldLeaveOutASecretWhenItsFileIsSet() {
    NodeLauncher launcher = new NodeLauncher(List.of());
    assertThat(launcher.environment(List.of("gossip.keys-file=keys")))
        .containsOnlyKeys("PHIAL_CLIENTS_SECRET");
    assertThat(launcher.environment(List.of("clients.secret-file=secret")))
        .containsOnlyKeys("PHIAL_GOSSIP_KEYS");
  }
}
