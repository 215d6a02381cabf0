package io.phial.node.owner;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Transport;
import io.phial.common.Nanos;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.spec.ClientSpec;
import io.phial.node.cluster.RecordingViewStore;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DuplicateIdsTest {
  private static final String ID = "pump";

  private final ShardsFixture node = new ShardsFixture("n1", new RecordingViewStore());

  @BeforeEach
  void start() {
    node.adopt(ShardsFixture.view("n1"));
  }

  private Report.Open connect(String address, long incarnation) {
    node.pass(Duration.ofMillis(300));
    return node.connect(
        new ClientSpec(ID, 0, incarnation, Transport.TCP, Nanos.SECOND, false), address);
  }

  private void register(String address, long incarnation) {
    node.pass(Duration.ofMillis(300));
    var spec = new ClientSpec(ID, 0, incarnation, Transport.UDP, Nanos.SECOND, false);
    node.report(new Report.Register(spec, new Caller(address)));
  }

  /** Beats, and describes the connection if the owner asks for that, as a router does. */
  private void beat(Report.Open open, long openedNanos) {
    node.pass(Duration.ofMillis(300));
    if (node.report(new Report.Beat(open.from(), new byte[0])) == Reply.Status.UNKNOWN) {
      node.report(
          new Report.Open(
              open.from(), open.spec(), open.details(), node.nowNanos - openedNanos, true));
    }
  }

  private @Nullable List<String> addresses() {
    return node.shards.ofId(ID).duplicates().addresses(ID, node.nowNanos);
  }

  @Test
  void shouldFindTwoConnectionsThatBothBeat() {
    Report.Open one = connect("a:1", 1);
    long oneNanos = node.nowNanos;
    Report.Open other = connect("b:1", 2);
    long otherNanos = node.nowNanos;
    for (int i = 0; i < 20; i++) {
      beat(one, oneNanos);
      beat(other, otherNanos);
    }
    assertThat(node.events(ID)).containsExactly("UNKNOWN ALIVE");
    assertThat(addresses()).containsExactlyInAnyOrder("a:1", "b:1");
    assertThat(node.count("phial.duplicate.ids")).isEqualTo(1);
    node.pass(Duration.ofSeconds(61));
    assertThat(addresses()).isNull();
  }

  @Test
  void shouldFindDevicesThatReconnectInTurn() {
    for (int port = 0; port < 10; port++) {
      connect("a:" + port, 0);
      connect("b:" + port, 0);
    }
    assertThat(addresses()).containsExactly("a:9", "b:9");
    assertThat(node.events(ID)).containsExactly("UNKNOWN ALIVE");
  }

  @Test
  void shouldFindDatagramClientsThatTakeTheSessionInTurn() {
    for (int i = 0; i < 10; i++) {
      register("a:1", 1);
      register("b:1", 2);
    }
    assertThat(addresses()).containsExactly("a:1", "b:1");
  }

  @Test
  void shouldNotMistakeRestartsOrReconnectsForDuplicates() {
    for (int i = 2; i < 30; i++) {
      connect("a:" + i, i / 2);
    }
    for (int i = 30; i < 60; i++) {
      register("a:" + i, i / 2);
    }
    for (int i = 0; i < 10; i++) {
      node.report(new Report.Closed(connect("a:" + i, 0).from(), Report.Closed.Cause.LOST));
    }
    for (int i = 0; i < 10; i++) {
      connect("a:" + i, 0);
      node.pass(Duration.ofSeconds(61));
    }
    assertThat(node.count("phial.duplicate.ids")).isZero();
  }

  @Test
  void shouldKeepAWarningWhileAnotherTenantFillsTheTable() {
    var duplicates = new DuplicateIds(new SimpleMeterRegistry());
    var one = new DuplicateIds.Sender("a:1", 0);
    var other = new DuplicateIds.Sender("b:1", 0);
    for (int i = 0; i < 10_000; i++) {
      duplicates.onReplaced(i < 4 ? "bank/1" : "shop/" + i, one, other, 0);
    }

    assertThat(duplicates.addresses("bank/1", 0)).containsExactly("a:1", "b:1");
  }
}
