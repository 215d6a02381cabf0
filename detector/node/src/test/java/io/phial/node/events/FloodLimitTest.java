package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class FloodLimitTest {
  private static final int CAPACITY = 1_200;
  private static final int BURST = CAPACITY / 4;
  private static final int QUEUE_MAX = 5_000;

  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final List<VerdictEvent> log = new ArrayList<>();
  private final FloodLimit limit =
      new FloodLimit(CAPACITY, QUEUE_MAX, (event, isPartial) -> log.add(event), meters);
  private final Map<String, String> truth = new HashMap<>();
  private long clock;

  private VerdictEvent change(String id, String to) {
    String from = truth.getOrDefault(id, "UNKNOWN");
    truth.put(id, to);
    return new VerdictEvent(++clock, VerdictEvent.Kind.CLIENT, id, from, to, "why", 0, 0);
  }

  private void judge(String id, String... verdicts) {
    for (String to : verdicts) {
      limit.offer(change(id, to), false);
    }
  }

  private void judgeAll(String prefix, int count, String... verdicts) {
    for (int i = 0; i < count; i++) {
      judge(prefix + i, verdicts);
    }
  }

  private void flood(int rounds, String end) {
    for (int i = 0; i < rounds; i++) {
      judge("shop/x", "ALIVE", end);
    }
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      limit.tick();
    }
  }

  private Map<String, String> published() {
    Map<String, String> last = new HashMap<>();
    log.forEach(event -> last.put(event.id(), event.to()));
    return last;
  }

  @Test
  void shouldKeepADeathInTheLogWhileAnotherTenantFloods() {
    judge("bank/1", "DEAD");
    for (int second = 0; second < 85; second++) {
      flood(200, "DEAD");
      judgeAll("shop/" + second + "-", 50, "ALIVE", "LEFT");
      pass(1);
    }
    assertThat(log).hasSizeBetween(BURST, CAPACITY);
    assertThat(limit.problems()).singleElement().asString().doesNotContain("shop");
  }

  @Test
  void shouldPublishTheLastVerdictAndSayHowManyItSkipped() {
    judge("bank/1", "DEAD");
    flood(BURST / 2 + 5, "LEFT");
    assertThat(log).hasSize(1 + BURST);
    pass(1);
    assertThat(log).hasSize(2 + BURST);
    assertThat(log.get(1 + BURST).to()).isEqualTo("LEFT");
    assertThat(log.get(1 + BURST).reason()).isEqualTo("why; earlier changes skipped in a flood: 9");
    assertThat(meters.counter("phial.events.limited", "result", "skipped").count()).isEqualTo(9);
    assertThat(meters.counter("phial.events.limited", "result", "delayed").count()).isEqualTo(1);
    pass(FloodLimit.PROTECTED_TICKS);
    assertThat(limit.problems()).isEmpty();
  }

  @Test
  void shouldEndWithTheTrueVerdictOfEveryClient() {
    SplittableRandom random = new SplittableRandom(33);
    String[] verdicts = {"ALIVE", "SUSPECT", "DEAD", "LEFT"};
    for (int i = 0; i < 100_000; i++) {
      judge("t" + random.nextInt(3) + "/" + random.nextInt(4_000), verdicts[random.nextInt(4)]);
      pass(i % 1_000 == 0 ? 1 : 0);
    }
    assertThat(published()).isNotEqualTo(truth);
    pass(5 * FloodLimit.PROTECTED_TICKS);
    assertThat(published()).isEqualTo(truth);
  }

  @Test
  void shouldDelayNoDeathOfAMassDeath() {
    judge("bank/1", "DEAD");
    judgeAll("shop/", 3 * CAPACITY, "ALIVE");
    judgeAll("shop/", 3 * CAPACITY, "SUSPECT");
    judgeAll("shop/", 3 * CAPACITY, "DEAD");
    assertThat(published()).isEqualTo(truth);
    int size = log.size();
    limit.stop();
    assertThat(log).as("nothing older follows").hasSize(size);
  }

  @Test
  void shouldNotLimitASingleTenantOrAQuietOne() {
    judgeAll("device-", 3 * CAPACITY, "ALIVE", "SUSPECT", "DEAD", "ALIVE");
    assertThat(log).hasSize(12 * CAPACITY);
    assertThat(limit.problems()).isEmpty();
    flood(CAPACITY, "LEFT");
    judge("bank/1", "ALIVE");
    assertThat(published()).containsEntry("bank/1", "ALIVE");
  }

  @Test
  void shouldCountTheEventsOfOtherNodesAndYieldToTheirNewerVerdicts() {
    limit.onHeard(change("bank/1", "DEAD"));
    for (int i = 0; i < 2 * BURST; i++) {
      limit.onHeard(change("shop/y", "ALIVE"));
    }
    judge("shop/moved", "LEFT");
    judge("shop/x", "ALIVE");
    assertThat(log).isEmpty();
    limit.onHeard(change("shop/moved", "ALIVE"));
    pass(2);
    assertThat(log).extracting(VerdictEvent::id).containsExactly("shop/x");
  }

  @Test
  void shouldPublishWhatWaitsWhenItHasNoRoomOrTheNodeStops() {
    judge("bank/1", "DEAD");
    judgeAll("shop/", BURST + QUEUE_MAX + 7, "ALIVE");
    assertThat(log).hasSize(1 + BURST + 7);
    limit.stop();
    judge("shop/0", "LEFT");
    assertThat(published()).isEqualTo(truth);
  }

  @Test
  void shouldDiscardWhatWaitsWhenTheNodeWasDeclaredDead() {
    judge("bank/1", "DEAD");
    flood(BURST, "LEFT");
    limit.clear();
    pass(1);
    assertThat(log).hasSize(1 + BURST);
  }
}
