package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.node.cluster.RecordingStore;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests UDP clients that restart. */
class NewLifeTest {
  private final ShardsFixture first = new ShardsFixture("n1", new RecordingStore());
  private final String mine = "device";

  @BeforeEach
  void start() {
    first.adopt(ShardsFixture.view("n1"));
  }

  @Test
  void shouldNotLetAnOldGoodbyeEndANewLife() {
    int session = first.register(udp(mine));
    first.datagramBeat(session, 1);
    first.datagramGoodbye(session, 2);
    first.turn();
    assertThat(first.verdict(mine)).isEqualTo(Verdict.LEFT);
    int next = first.register(udp(mine));
    assertThat(next).isNotEqualTo(session);
    first.datagramBeat(next, 1);
    first.datagramGoodbye(session, 2);
    first.datagramGoodbye(next, 1);
    first.turn();
    assertThat(first.verdict(mine)).isEqualTo(Verdict.ALIVE);
    first.datagramGoodbye(next, 2);
    first.turn();
    assertThat(first.verdict(mine)).isEqualTo(Verdict.LEFT);
  }

  /** The job finishes within seconds, while a duplicate hello is delayed at another node. */
  @Test
  void shouldNotReviveWhoLeftForAHelloThatComesLate() {
    int session = first.register(life(mine, 7));
    first.datagramBeat(session, 1);
    first.datagramGoodbye(session, 3);
    first.turn();
    for (int late = 0; late < 3; late++) {
      first.register(life(mine, 7 - late));
      first.datagramBeat(session, 2);
      first.pass(Duration.ofSeconds(30));
    }
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE", "ALIVE LEFT");
  }

  @Test
  void shouldNotReviveWhoSaysGoodbyeAgainInTheSessionItHearsOfLate() {
    int session = first.register(life(mine, 7));
    first.datagramBeat(session, 1);
    first.datagramGoodbye(session, 2);
    first.turn();
    int late = first.register(life(mine, 7));
    first.datagramGoodbye(late, 2);
    first.datagramBeat(late, 1);
    first.turn();
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE", "ALIVE LEFT");
  }

  /** A device without a clock starts from the same number every time. */
  @Test
  void shouldHearWhoLeftAndBeatsAgainWithTheSameIncarnation() {
    int session = first.register(life(mine, 7));
    beat(session, 10);
    first.datagramGoodbye(session, 11);
    first.turn();
    ClientSpec slower = new ClientSpec(mine, 0, 7, Transport.UDP, 20_000_000_000L, false);
    int next = first.register(slower);
    assertThat(first.register(slower)).as("the same hello again").isEqualTo(next);
    assertThat(first.verdict(mine)).isEqualTo(Verdict.LEFT);
    for (int beat = 1; beat < 10; beat++) {
      first.datagramBeat(next, beat);
      first.pass(Duration.ofSeconds(20));
    }
    assertThat(first.told(mine))
        .as("judged by what it declared last")
        .containsExactly("UNKNOWN ALIVE", "ALIVE LEFT", "LEFT ALIVE");
    first.pass(Duration.ofMinutes(4));
    assertThat(first.verdict(mine)).isEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldBelieveAtOnceWhoComesBackWithAHigherIncarnationOrNone() {
    for (long incarnation : new long[] {8, 0}) {
      int session = first.register(life(mine, 7));
      first.datagramBeat(session, 1);
      first.datagramGoodbye(session, 2);
      first.turn();
      first.register(life(mine, incarnation));
      assertThat(first.verdict(mine)).isEqualTo(Verdict.ALIVE);
    }
  }

  private static ClientSpec life(String id, long incarnation) {
    return new ClientSpec(id, 0, incarnation, Transport.UDP, 1_000_000_000L, false);
  }

  private void beat(int session, int count) {
    for (int beat = 1; beat <= count; beat++) {
      first.pass(Duration.ofSeconds(1));
      first.datagramBeat(session, beat);
      first.turn();
    }
  }

  @Test
  void shouldHearAClientThatStartsAgainWithoutAnIncarnation() {
    int session = first.register(life(mine, 0));
    beat(session, 1_000);
    int next = first.register(life(mine, 0));
    assertThat(next).isNotEqualTo(session);
    assertThat(first.register(life(mine, 0))).as("the same hello again").isEqualTo(next);
    beat(next, 60);
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
  }

  @Test
  void shouldHearAClientWhoseClockWentBack() {
    int before = first.register(life(mine, 7_000));
    beat(before, 1_000);
    int session = first.register(life(mine, 10));
    assertThat(session).isNotEqualTo(before);
    assertThat(first.register(life(mine, 10))).as("the same hello again").isEqualTo(session);
    beat(session, 60);
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    assertThat(first.datagramBeat(before, 1_001)).as("the life before").isTrue();
    first.turn();
    assertThat(first.datagramBeat(before, 1_002)).isFalse();
  }
}
