package io.phial.chaos.kubernetes;

import static io.phial.chaos.kubernetes.Manifests.SERVE;
import static io.phial.chaos.kubernetes.Manifests.WAIT;
import static io.phial.chaos.kubernetes.Manifests.pod;
import static io.phial.chaos.kubernetes.Manifests.workload;
import static io.phial.chaos.kubernetes.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Watches a whole cluster without any annotation, and without an agent on its machines. */
@OnKubernetes
class WatchAllIT {
  private static final String VALUES =
      """
      controller: {watchAll: true}
      alerts:
        receivers: ["chat http://chat.shop.svc.cluster.local:8080/cgi-bin/post format=text"]
      """;

  private TestCluster cluster;

  @Test
  void shouldSendOneAlertForALostMachineWithANodeAndOneForAFailedJob(@TempDir Path dir)
      throws Exception {
    cluster = new TestCluster(dir);
    cluster.startChat();
    cluster.install(VALUES);
    String machine = cluster.get("-n phial pod/phial-0").at("/spec/nodeName").asText();
    try {
      cluster.apply(
          workload("DaemonSet", "daemon", "", "", pod("daemon", "", "", SERVE + WAIT, "")));
      await("its pods", () -> live("shop/daemon") == cluster.machines().size());
      cluster.on(machine, TestCluster.CUT);
      // Kubernetes deletes the pods after about six minutes. No command may take that long.
      for (int minute = 0; minute < 10; minute++) {
        cluster.on(machine, "sleep 60");
      }
      cluster.on(machine, "iptables -w -t mangle -F");
      cluster.awaitPhial();
      await("the end", () -> cluster.chat().matches("(?s).*RESOLVED[^\\n]*_machines/.*"));
      cluster.apply(Manifests.job("job", "exit 7").replace("phial.io/watch: 'true'", ""));
      await("the Job", () -> cluster.chat().contains("shop/job"));

      assertThat(alerts()).containsExactly("_machines/" + machine, "shop/job");
      assertThat(cluster.chat()).containsPattern("it ran .*phial-0");
    } finally {
      cluster.on(machine, "iptables -w -t mangle -F");
      System.out.println(cluster.chat());
      cluster.clean();
    }
  }

  private List<String> alerts() throws Exception {
    return cluster
        .chat()
        .lines()
        .filter(line -> line.matches("(ALERT|WARNING|OPENED AND).*"))
        .map(line -> line.split(": ", -1)[1])
        .toList();
  }

  private int live(String id) throws Exception {
    return cluster.api("/v1/expectations?prefix=" + id).at("/expectations/0/live").asInt();
  }
}
