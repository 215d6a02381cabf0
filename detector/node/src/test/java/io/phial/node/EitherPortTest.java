package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static io.phial.node.NodeFixture.get;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.Endpoint;
import io.phial.client.Phial;
import io.phial.client.access.GivenNodes;
import io.phial.node.cli.CommandLineFixture;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A {@code HOST:PORT} may name a node's port for heartbeats or its HTTP port. */
@Timeout(120)
class EitherPortTest {
  private final int httpPort = freePort();
  private final int tcpPort = freePort();
  private final String http = "127.0.0.1:" + httpPort;
  private final String tcp = "127.0.0.1:" + tcpPort;
  private final CommandLineFixture phial = new CommandLineFixture();
  private final PhialNode node =
      new PhialNode(
          config("n1", Map.of("http.port", "" + httpPort, "tcp.port", "" + tcpPort)), "test");

  @AfterEach
  void stop() throws Exception {
    await(node.stop());
  }

  @Test
  void shouldReportAtEitherPort() throws Exception {
    await(node.start());
    for (String address : List.of(http, tcp, "127.0.0.1:" + freePort() + "," + http + "/")) {
      String id = "job" + address.hashCode();
      assertThat(phial.run("beat", "--once", "--interval=1h", "--id", id, "--node", address))
          .as(phial::errors)
          .isZero();
      untilLast(node, id, "ALIVE");
      assertThat(phial.run("beat", "--fail=no", "--id", "x" + id, "--node", address)).isZero();
      untilLast(node, "x" + id, "DEAD");
      assertThat(
              phial.run(
                  "beat", "--count=1", "--transport=tcp", "--id", "y" + id, "--node", address))
          .as(phial::errors)
          .isZero();
      untilLast(node, "y" + id, "LEFT");
    }
    assertThat(get(node, "/v1/clients/job" + tcp.hashCode()).statusCode()).isEqualTo(200);

    assertThat(phial.run("expect", "backup", "--every=1h", "--node", tcp)).isOne();
    assertThat(phial.run("clients", "--node", tcp)).isOne();
    assertThat(
            phial.errors().lines().filter(line -> line.contains("is a node's port for heartbeats")))
        .hasSize(2);

    assertThat(GivenNodes.parse(http).findApis().endpoints()).containsExactly(Endpoint.parse(http));
    assertThat(GivenNodes.parse(tcp).findApis().endpoints())
        .containsExactly(Endpoint.parse("127.0.0.1:8080"));
  }

  @Test
  void shouldFindTheHttpPortOfANodeThatStartsLater() throws Exception {
    try (Phial udp =
            GivenNodes.parse(http).applyTo(Phial.builder()).id("udp").nodes(http).connect();
        Phial manual =
            GivenNodes.parse(http)
                .applyTo(Phial.builder())
                .id("manual")
                .nodes(http)
                .interval(Duration.ofHours(1))
                .manual()
                .connect()) {
      manual.beat();
      until(
          "a failed attempt",
          () -> !udp.status().problem().isEmpty() && !manual.status().problem().isEmpty());

      await(node.start());

      untilLast(node, "udp", "ALIVE");
      untilLast(node, "manual", "ALIVE");
    }
    untilLast(node, "udp", "LEFT");
  }
}
