package io.phial.node;

import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.node.api.Json;
import io.phial.node.config.Expectation;
import io.phial.node.config.ProbeTarget;
import io.phial.node.expect.Certificates;
import io.phial.node.expect.Expectations;
import io.phial.node.ingress.probe.ProbeCalls;
import io.phial.node.ingress.probe.Prober;
import io.phial.node.memory.Memory;
import io.phial.node.query.ClusterQueries;
import io.phial.node.routing.ReportSink;
import io.phial.node.store.NodeBus;
import io.phial.protocol.CallResult;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;

/** Connects a {@link Prober} with the targets, the other nodes and the owner. Thread-safe. */
record ProbePort(
    ProbeCalls calls,
    NodeBus bus,
    ClusterQueries queries,
    Memory memory,
    ReportSink reports,
    Certificates certificates)
    implements Prober.Port {
  private static final String OPERATION = "witness";

  /** Names a target, so that no node calls an address that its own expectations lack. */
  record Question(String id, String address) {}

  /** Lets other nodes ask a prober. Call before the store starts. */
  void serve(Prober prober, Expectations expectations) {
    bus.serve(
        OPERATION,
        body -> {
          Question question = Json.decode(body.getBytes(), Question.class);
          Expectation one = expectations.all().get(question.id);
          ProbeTarget target = one == null ? null : one.probe();
          return (target == null || !target.address().equals(question.address)
                  ? Future.succeededFuture(
                      new CallResult(CallResult.Outcome.NOT_MADE, "the probe is not known here"))
                  : prober.witness(question.id, target))
              .map(result -> Buffer.buffer(Json.encode(result)));
        });
  }

  @Override
  public Future<CallResult> call(String tenant, ProbeTarget target, LongConsumer onCertificate) {
    return calls.call(tenant, target, onCertificate);
  }

  @Override
  public List<String> peers() {
    return queries.peers();
  }

  @Override
  public boolean hasMajority() {
    return memory.hasMajority();
  }

  @Override
  public Future<CallResult> ask(String node, String id, ProbeTarget target, long timeoutMillis) {
    Buffer body = Buffer.buffer(Json.encode(new Question(id, target.address())));
    return bus.request(node, OPERATION, body, Duration.ofMillis(timeoutMillis))
        .map(answer -> Json.decode(answer.getBytes(), CallResult.class));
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
