package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.harness.ChildProcess;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class DemoClusterTest {
  @Test
  void shouldSayWhyANodeDidNotStartAndLeaveNothingBehind() throws Exception {
    ClusterSpec spec = ClusterSpec.defaults().withNodes(1).withJvmArgs("-XX:Bogus");
    DemoCluster cluster = new DemoCluster(spec);
    ChildProcess frozen;
    try (cluster) {
      assertThatThrownBy(cluster::start)
          .hasMessageStartingWith("n1 exited with 1 while starting: ");
      frozen = cluster.startChild("frozen", List.of("sleep", "600"), line -> {});
      frozen.pause();
    }
    assertThat(frozen.isRunning()).isFalse();
    assertThat(cluster.logs()).doesNotExist();
    assertThat(cluster.name()).isNotEqualTo(new DemoCluster(spec).name());
  }

  @Test
  void shouldQuoteTheErrorOfALog() {
    String log = "10:00 INFO node starts\n\n10:01 ERROR node cannot be made\njava.X: why\n\tat a\n";

    assertThat(DemoCluster.reason(log)).isEqualTo("10:01 ERROR node cannot be made java.X: why");
    assertThat(DemoCluster.reason("one\ntwo\n")).isEqualTo("two");
    assertThat(DemoCluster.reason("")).isEqualTo("it logged nothing");
  }
}
