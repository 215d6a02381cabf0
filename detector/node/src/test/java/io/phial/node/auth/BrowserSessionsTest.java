package io.phial.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.replication.ReplicatedStoresFixture;
import io.phial.node.replication.ReplicatedStoresFixture.Node;
import java.util.List;
import org.junit.jupiter.api.Test;

class BrowserSessionsTest {
  private static final Rights ANN =
      new Rights("ann", List.of(), List.of("*"), false, Long.MAX_VALUE);
  private static final BrowserSessions.Session SESSION =
      new BrowserSessions.Session("token", "", "id", Long.MAX_VALUE);

  private final ReplicatedStoresFixture f = new ReplicatedStoresFixture();

  @Test
  void shouldKeepASignInThatTheNextNodeHasMissed() {
    Node n1 = f.node("n1").start();
    Node n2 = f.node("n2").start();
    f.pass(5_000);
    var first = new BrowserSessions(n1.replicatedStore);
    n2.isOnBus = false;
    String laptop = f.await(first.open(ANN, SESSION));
    n2.isOnBus = true;
    String phone = f.await(new BrowserSessions(n2.replicatedStore).open(ANN, SESSION));
    f.pass(5_000);

    assertThat(first.find(laptop)).isNotNull();
    assertThat(first.find(phone)).isNotNull();
  }
}
