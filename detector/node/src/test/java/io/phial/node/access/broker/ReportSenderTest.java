package io.phial.node.access.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.wire.BrokerReport;
import io.phial.core.wire.BrokerReport.Item;
import io.phial.core.wire.BrokerReport.Kind;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.NodeInfo;
import io.phial.node.view.SlotOwners;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReportSenderTest {
  private final SlotOwners slots = new SlotOwners("n1");
  private final List<BrokerReport> sent = new ArrayList<>();
  private final Counter dropped = new SimpleMeterRegistry().counter("dropped");
  private final ReportSender sender =
      new ReportSender(slots, (to, frame) -> sent.add((BrokerReport) frame), dropped);
  private final Item will = new Item(Kind.WILL, "plug");

  private void owner(String id) {
    Endpoint at = new Endpoint("127.0.0.1", 1);
    slots.adopt(
        new View(1, List.of(new NodeInfo(id, "", at, at, at, at, 100)), new short[Slots.COUNT]));
  }

  @Test
  void shouldRepeatAReportUntilTheCurrentOwnerAcknowledgesIt() {
    owner("n2");
    sender.toOwner(will);
    sender.tick();
    assertThat(sent).hasSize(2).containsOnly(sent.get(0));
    owner("n3");
    sender.tick();
    assertThat(sent.get(2).items()).containsExactly(will);
    sender.onAck(sent.get(2).ackBy("n3"));
    sent.clear();
    sender.tick();
    assertThat(sent).isEmpty();
  }

  @Test
  void shouldTellTheOwnerWhenItDroppedItems() {
    owner("n2");
    for (int i = 0; i < ReportSender.QUEUE_MAX + 2; i++) {
      sender.toOwner(will);
    }
    sender.onAck(sent.get(0).ackBy("n2"));
    assertThat(sent.get(1).stream()).isNotEqualTo(sent.get(0).stream());
    assertThat(dropped.count()).isEqualTo(ReportSender.QUEUE_MAX);
  }
}
