package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.node.store.RecordingBus;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EventBroadcastTest {
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final RecordingBus bus = new RecordingBus();
  private final List<VerdictEvent> heard = new ArrayList<>();
  private final EventBroadcast first = new EventBroadcast("n1", bus, meters);
  private final EventBroadcast second = new EventBroadcast("n2", bus, meters);

  @BeforeEach
  void listen() {
    first.listen(
        events -> {
          throw new IllegalStateException("it hears itself");
        });
    second.listen(heard::addAll);
  }

  private static VerdictEvent event(int number) {
    return new VerdictEvent(
            number, VerdictEvent.Kind.CLIENT, "c", "ALIVE", "SUSPECT", "a \"why\"\n", 4.5, 0)
        .withOrigin(new EventOrigin("n1", 1, number, 3, false));
  }

  /** Delivers messages to every node, including the sender, like the real bus. */
  private void deliver() {
    bus.published.forEach(bus::hear);
    bus.published.clear();
  }

  @Test
  void shouldSendManyInBatchesInOrder() {
    assertThat(first.flush(event -> {})).isFalse();
    assertThat(bus.published).as("nothing happened").isEmpty();
    List<VerdictEvent> all = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      all.add(event(i));
      first.offer(event(i));
    }
    assertThat(first.flush(event -> {})).isFalse();
    assertThat(bus.published).hasSize(3);
    deliver();
    assertThat(heard).isEqualTo(all);
  }

  @Test
  void shouldDropAndCountWhatTheBusCannotTake() {
    for (int i = 0; i < 16_384 + 5; i++) {
      first.offer(event(i));
    }
    assertThat(meters.get("phial.verdicts.unshared").counter().count()).isEqualTo(5);
    assertThat(first.flush(event -> {})).isTrue();
    assertThat(bus.published).as("others wait for the loop too").hasSize(8);
    while (first.flush(event -> {})) {
      // Keep going until no work is left.
    }
    deliver();
    assertThat(heard).hasSize(16_384);
  }

  @Test
  void shouldCountWhatIsNoEvent() {
    bus.hear(Buffer.buffer("n1\n{}\nnonsense"));
    assertThat(heard).isEmpty();
    assertThat(meters.get("phial.events.malformed").counter().count()).isEqualTo(2);
  }
}
