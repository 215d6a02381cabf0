package io.phial.node;

import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.node.admin.CertificateExpiries;
import io.phial.node.admin.Expectations;
import io.phial.node.api.Json;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.Expectation;
import io.phial.node.config.ProbeTarget;
import io.phial.node.probe.PinnedAddresses;
import io.phial.node.probe.ProbeExecutor;
import io.phial.node.probe.ProbeScheduler;
import io.phial.node.query.ClusterQueries;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.routing.ReportSink;
import io.phial.protocol.ClientIds;
import io.phial.protocol.ProbeResult;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;

/** Wires a {@link ProbeScheduler} to the targets, the other nodes and the owner. Thread-safe. */
record ProbeWiring(
    ProbeExecutor calls,
    PinnedAddresses pins,
    NodeBus bus,
    ClusterQueries queries,
    ReplicatedStore replicatedStore,
    ReportSink reports,
    CertificateExpiries certificates)
    implements ProbeScheduler.Port {
  private static final String OPERATION = "witness";

  /** Names a target, so that no node calls an address that its own expectations lack. */
  record Question(String id, String address) {}

  /** Lets other nodes ask this one to probe. Call before the view store starts. */
  void serve(ProbeScheduler probeScheduler, Expectations expectations) {
    bus.serve(
        OPERATION,
        body -> {
          Question question = Json.decode(body.getBytes(), Question.class);
          Expectation one = expectations.all().get(question.id);
          ProbeTarget target = one == null ? null : one.probe();
          return (target == null || !target.address().equals(question.address)
                  ? Future.succeededFuture(
                      new ProbeResult(ProbeResult.Outcome.NOT_MADE, "the probe is not known here"))
                  : probeScheduler.witness(question.id, target))
              .map(result -> Buffer.buffer(Json.encode(result)));
        });
  }

  @Override
  public Future<ProbeResult> call(String id, ProbeTarget target, LongConsumer onCertificate) {
    return calls.call(ClientIds.tenant(id), target, pins.of(id, target), onCertificate);
  }

  @Override
  public List<String> peers() {
    return queries.peers();
  }

  @Override
  public boolean hasMajority() {
    return replicatedStore.hasMajority();
  }

  @Override
  public Future<ProbeResult> ask(String node, String id, ProbeTarget target, long timeoutMillis) {
    Buffer body = Buffer.buffer(Json.encode(new Question(id, target.address())));
    return bus.request(node, OPERATION, body, Duration.ofMillis(timeoutMillis))
        .map(answer -> Json.decode(answer.getBytes(), ProbeResult.class));
  }

  @Override
  public boolean isOwner(String id) {
    return reports.isOwner(id);
  }

  @Override
  public Future<Reply> report(Report.Probed result) {
    return reports.request(result);
  }

  @Override
  public void onCertificate(String id, ProbeTarget target, long endMillis) {
    certificates.onSeen(id, target, endMillis);
  }
}
