package io.phial.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class NodeApiTest {
  @AutoClose private final FakeApi node = new FakeApi(0);
  private final NodeApi api = new NodeApi(node.url(), "");

  NodeApiTest() throws IOException {}

  @Test
  void shouldBeReadyOnlyWhileTheNodeSaysSo() throws InterruptedException {
    assertThat(api.isReady()).isFalse();
    node.put("/readyz", "{}");
    assertThat(api.isReady()).isTrue();
    node.close();
    assertThat(api.isReady()).isFalse();
    assertThat(api.nodes()).isEmpty();
    assertThat(api.clients()).isEmpty();
  }

  @Test
  void shouldReadNodesAndAClient() throws InterruptedException {
    node.put("/v1/nodes", "{'epoch':7,'nodes':[{'id':'n1','state':'DEAD','incarnation':3}]}");
    node.put("/v1/clients/tcp%3A127.0.0.1%3A4711", "{'beats':7}");

    assertThat(api.nodes())
        .contains(new NodesView(false, List.of(new NodesView.Node("n1", "DEAD", 3))));
    assertThat(api.client("tcp:127.0.0.1:4711")).map(ClientJson::beats).contains(7L);
    assertThat(api.client("stranger")).isEmpty();
  }

  @Test
  void shouldReadClientsPageByPageUnlessOneIsPartial() throws InterruptedException {
    node.clients("", 0, 500, false);
    node.clients("c499", 500, 501, false);
    assertThat(api.clients().orElseThrow()).hasSize(501).containsKey("c500");
    node.clients("c499", 500, 501, true);
    assertThat(api.clients()).isEmpty();
  }
}
