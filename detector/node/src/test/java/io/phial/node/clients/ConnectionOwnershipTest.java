package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.idOf;
import static io.phial.node.clients.ShardsFixture.tcp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.cluster.RecordingStore;
import io.phial.node.events.VerdictEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests two nodes when one or both suspect the same client. */
class ConnectionOwnershipTest {
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture first = new ShardsFixture("n1", store);
  private final ShardsFixture second = new ShardsFixture("n2", store);
  private final View view = ShardsFixture.view("n1", "n2");
  private final String mine = idOf(view, "n1", 0);

  @BeforeEach
  void start() {
    first.adopt(view);
    second.adopt(view);
    first.bus.others.put("n2", second.bus);
    second.bus.others.put("n1", first.bus);
  }

  private static Connected connect(ShardsFixture parts, String id) {
    Connected connection = parts.clientRouter.connect(tcp(id), (client, refused) -> {});
    parts.turn();
    return connection;
  }

  @Test
  void shouldRefuteADoubtAboutAClientThatBeatsHere() {
    String id = "device";
    first.clientRouter.connect(tcp(id), (client, refused) -> {});
    first.turn();
    List<VerdictEvent> said = new ArrayList<>();
    first.clientRouter.claims().onDoubt("n2", doubt(id, "SUSPECT"), said::add);
    first.turn();
    assertThat(said).singleElement().extracting(VerdictEvent::to).isEqualTo("ALIVE");
    assertThat(first.bus.asked).contains("n2 " + ConnectionOwnership.MOVED);
  }

  @Test
  void shouldNotRefuteWhatItDoesNotKnowBetter() {
    List<VerdictEvent> said = new ArrayList<>();
    first.clientRouter.claims().onDoubt("n2", doubt("stranger", "DEAD"), said::add);
    Connected connection = first.clientRouter.connect(tcp("device"), (client, refused) -> {});
    first.turn();
    first.clientRouter.claims().onDoubt("n2", doubt("device", "LEFT"), said::add);
    connection.closed();
    first.turn();
    first.clientRouter.claims().onDoubt("n2", doubt("device", "DEAD"), said::add);
    first.turn();
    assertThat(said).isEmpty();
  }

  @Test
  void shouldTellTheDeathOfAClientWhoseFormerConnectionIsHeldElsewhere() {
    first.publisher.present(Set.of("n1", "n2"));
    second.publisher.present(Set.of("n1", "n2"));
    connect(first, mine);
    first.pass(Duration.ofSeconds(30));
    assertThat(first.verdict(mine)).isEqualTo(Verdict.DEAD);
    assertThat(first.clients.ofId(mine).connection(mine)).as("nobody closed it").isNotNull();
    store.away = true;
    connect(second, mine).closed();
    for (int i = 0; i < 30; i++) {
      second.pass(Duration.ofSeconds(1));
      first.turn();
    }
    assertThat(second.told(mine)).endsWith("ALIVE SUSPECT", "SUSPECT DEAD");
  }

  @Test
  void shouldTellTheDeathOfAClientOnceThatWasSentFromOneNodeToTheOther() {
    store.holding = true;
    connect(first, mine).moving();
    first.turn();
    connect(second, mine);
    store.answer();
    first.turn();
    assertThat(first.holds(mine)).as("nobody told it").isTrue();
    first.clientRouter.claims().onDoubt("n2", doubt(mine, "SUSPECT"), said -> {});
    first.turn();
    assertThat(first.holds(mine)).as("it may still come back here").isTrue();
    first.clientRouter.claims().onDoubt("n2", doubt(mine, "DEAD"), said -> {});
    first.pass(Duration.ofSeconds(60));
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    assertThat(first.holds(mine)).isFalse();
  }

  @Test
  void shouldNotCallAClientDeadThatLeftWhereItWasSent() {
    store.holding = true;
    connect(first, mine).moving();
    first.turn();
    connect(second, mine).goodbye();
    store.answer();
    first.turn();
    first.clientRouter.claims().onDoubt("n2", doubt(mine, "LEFT"), said -> {});
    first.pass(Duration.ofSeconds(60));
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    assertThat(first.holds(mine)).isFalse();
  }

  @Test
  void shouldNotCallAClientDeadThatIsQuietWhereItWasSent() {
    first.publisher.present(Set.of("n1", "n2"));
    store.holding = true;
    connect(first, mine).moving();
    first.turn();
    Connected connection = connect(second, mine);
    store.answer();
    first.turn();
    connection.silent(60_000);
    connection.closed();
    for (int i = 0; i < 30; i++) {
      first.pass(Duration.ofSeconds(1));
      second.pass(Duration.ofSeconds(1));
    }
    assertThat(first.told(mine)).containsExactly("UNKNOWN ALIVE");
    assertThat(second.verdict(mine)).isEqualTo(Verdict.ALIVE);
  }

  @Test
  void shouldGoOnJudgingAClientThatIsQuietHereThoughAnotherNodeCallsItDead() {
    Connected connection = connect(first, mine);
    connection.silent(60_000);
    connection.closed();
    first.turn();
    first.clientRouter.claims().onDoubt("n2", doubt(mine, "DEAD"), said -> {});
    first.turn();
    assertThat(first.holds(mine)).isTrue();
  }

  /** Builds an event as another node would send it. */
  private static VerdictEvent doubt(String id, String to) {
    return new VerdictEvent(1, VerdictEvent.Kind.CLIENT, id, "ALIVE", to, "why", 4, 1);
  }
}
