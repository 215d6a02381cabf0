package io.phial.node.ingress.broker;

import static io.phial.node.ingress.broker.BrokerBacklog.State.COMPLETE;
import static io.phial.node.ingress.broker.BrokerBacklog.State.DRAINING;
import static io.phial.node.ingress.broker.BrokerBacklog.State.OVERFLOWED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BrokerBacklogTest {
  /** Plays pings (?), their answers (!), single messages (m) and floods (M). */
  private static List<BrokerBacklog.State> play(String events) {
    var backlog = new BrokerBacklog();
    List<BrokerBacklog.State> states = new ArrayList<>();
    for (int event : events.chars().toArray()) {
      switch (event) {
        case '?' -> backlog.onPing();
        case '!' -> states.add(backlog.onPong());
        default -> {
          for (int i = event == 'M' ? BrokerBacklog.MESSAGES_MAX : 1; i > 0; i--) {
            backlog.onMessage();
          }
        }
      }
    }
    return states;
  }

  @Test
  void shouldTrustABusyBrokerThatAnswersInTime() {
    assertThat(play("?MM!?MM!??MM!!")).containsOnly(COMPLETE);
  }

  @Test
  void shouldTakeAStallWithFewMessagesForADelay() {
    assertThat(play("???m!m!m!?M!")).containsExactly(DRAINING, DRAINING, COMPLETE, COMPLETE);
  }

  @Test
  void shouldConfirmNothingUntilTheFloodBehindTheFirstAnswerHasArrived() {
    assertThat(play("????!M!!!")).containsExactly(DRAINING, OVERFLOWED, COMPLETE, COMPLETE);
  }

  @Test
  void shouldRecoverFromDroppedAnswers() {
    assertThat(play("????????M!?M!?M!")).containsExactly(OVERFLOWED, COMPLETE, COMPLETE);
  }
}
