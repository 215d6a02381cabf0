package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.get;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.access.grpc.HealthClient;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class UnansweredProbeTest {
  @Test
  void shouldNeverCallATargetServingThatHasNotAnswered() throws Exception {
    int port = freePort();
    String target = "db/0 tcp://127.0.0.1:" + freePort() + " interval=500ms";
    PhialNode node =
        new PhialNode(
            config("n1", Map.of("grpc.port", Integer.toString(port), "probe.targets", target)),
            "test");
    Vertx vertx = Vertx.vertx();
    try {
      await(node.start());
      HealthClient health = new HealthClient(vertx);
      until(
          "the target is DEAD",
          () -> {
            for (String service : List.of("group/db", "client/db/0")) {
              // The check fails until the target is listed.
              var serving = health.isServing("127.0.0.1", port, service, 10_000).otherwise(false);
              assertThat(await(serving)).as(service).isFalse();
            }
            return get(node, "/v1/clients/db/0").body().contains("\"DEAD\"");
          });
    } finally {
      await(vertx.close());
      await(node.stop());
    }
  }
}
