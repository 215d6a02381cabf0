package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.node.admin.AdminWriter.Author;
import io.phial.node.admin.Expectations;
import io.phial.node.config.Expectation;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.phial.node.routing.ReportSink;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A probe that is listed, although no node probes it, would become DEAD. */
class OwnedExpectationsTest {
  private static final Author ADA = new Author("ada", "*");

  private final ReplicatedStoresFixture cluster = new ReplicatedStoresFixture();

  /** The clients that a probe has reported on, and that have not been retired since. */
  private final Set<String> listed = new HashSet<>();

  private final Node a = new Node("a");
  private final Node b = new Node("b");
  private Node c = new Node("c");

  @BeforeEach
  void declareProbe() {
    List.of(a, b, c).forEach(Node::start);
    cluster.pass(5_000);
    Expectation probe = Expectation.of("db", Map.of("url", "tcp://db.example:5432"));
    cluster.await(a.table.put(probe, false, ADA, any -> true));
    a.isOwner = true;
    cluster.pass(5_000);
    assertThat(listed).containsExactly("db");
  }

  @Test
  void retiresWhatANodeProbedFromItsOldDisk() {
    c.host.kill();
    forget();
    cluster.pass(600_000);

    c = new Node("c");
    c.host.isOnBus = false;
    c.start();
    probeFromOldFacts();
    c.host.isOnBus = true;
    cluster.pass(30_000);

    assertThat(listed).isEmpty();
  }

  @Test
  void retiresWhatANodeProbedOnTheOtherSideOfAPartition() {
    c.host.isCutOff = true;
    forget();
    probeFromOldFacts();

    // The slot moves back before the facts arrive.
    c.isOwner = false;
    cluster.pass(1_000);
    c.host.isCutOff = false;
    cluster.pass(30_000);

    assertThat(listed).isEmpty();
  }

  @Test
  void retiresWhatANodeProbedBeforeItCrashed() {
    c.host.isCutOff = true;
    forget();
    probeFromOldFacts();

    c = new Node("c");
    c.start();
    cluster.pass(30_000);

    assertThat(listed).isEmpty();
  }

  @Test
  void keepsAProbeThatOnlyMoves() {
    a.isOwner = false;
    b.isOwner = true;

    cluster.pass(600_000);

    assertThat(listed).containsExactly("db");
  }

  private void forget() {
    cluster.await(a.table.forget("db", ADA, any -> true));
    cluster.pass(5_000);
    assertThat(listed).isEmpty();
  }

  private void probeFromOldFacts() {
    c.isOwner = true;
    cluster.pass(1_000);
    assertThat(listed).containsExactly("db");
  }

  private final class Node {
    final ReplicatedStoresFixture.Node host;
    final Expectations table;
    boolean isOwner;

    Node(String id) {
      host = cluster.node(id);
      table = new Expectations(host.replicatedStore, 0);
    }

    void start() {
      host.start();
      var own =
          new OwnedExpectations(
              host.replicatedStore,
              table,
              sink(),
              id -> false,
              targets -> Future.succeededFuture(listed.addAll(targets.keySet())),
              id -> Future.succeededFuture());
      host.every(500, own::tick);
    }

    private ReportSink sink() {
      return (ReportSink)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {ReportSink.class},
              (proxy, method, arguments) -> {
                if (method.getName().equals("isOwner")) {
                  return isOwner;
                }
                assertThat(arguments[0]).isInstanceOf(Report.Goodbye.class);
                listed.remove("db");
                return Future.succeededFuture(Reply.APPLIED);
              });
    }
  }
}
