package io.phial.demo;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ShopClientsTest {
  private static final String RUN = "/v1/clients/jobs/backup/beat?interval=10s&exit=";

  @AutoClose private final DemoCluster cluster = new DemoCluster(ClusterSpec.defaults());
  @AutoClose private final LossyNetwork network = new LossyNetwork(new SplittableRandom(1));

  @AfterEach
  void stopJob() {
    Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("demo-job"))
        .forEach(Thread::interrupt);
  }

  @Test
  void shouldKeepTheJobAwayFromAStartingNodeWhileItsOwnAnswers() throws Exception {
    cluster.open();
    List<DemoNode> nodes = cluster.nodes();
    for (DemoNode node : nodes) {
      node.member.start(List.of("sleep", "600"));
    }
    var panel = new FaultPanel(cluster, network, work -> {});
    try (var ready = new FakeApi(nodes.get(0).member.port());
        var starting = new FakeApi(nodes.get(1).member.port())) {
      ready.put(RUN + 0, "{}");
      ready.put(RUN + 1, "{}");
      network.loop.submit(() -> panel.clients.open(30)).sync();
      panel.clients.all.get(ShopClients.JOB).become(Faults.State.RUNNING);
      assertThat(ready.requests.poll(1, MINUTES)).startsWith(RUN);

      panel.faults.addLasting(new Faults.Fault(Faults.Kind.FAIL, ShopClients.JOB));

      assertThat(ready.requests.poll(1, MINUTES)).startsWith(RUN);
      assertThat(starting.requests).isEmpty();
    }
  }
}
