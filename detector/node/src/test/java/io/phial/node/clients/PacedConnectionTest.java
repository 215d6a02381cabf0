package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.idOf;
import static io.phial.node.clients.ShardsFixture.tcp;
import static io.phial.node.clients.ShardsFixture.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalPreferences;
import io.phial.core.registry.ShardOptions;
import io.phial.node.cluster.RecordingStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks that an overloaded node changes the interval of its connected clients. */
class PacedConnectionTest {
  private static final long SECOND = 1_000_000_000L;

  private final View view = view("n1", "n2");
  private final String id = idOf(view, "n1", 0);
  private final ClientSpec spec =
      tcp(id)
          .withProfile("service", SECOND)
          .withTerms(new IntervalPreferences(true, true, 0, false, 0));
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture loaded =
      new ShardsFixture(
          "n1",
          store,
          ShardOptions.defaults().withProfiles(ShardsFixture.config().clients().profiles()));
  private final List<Integer> told = new ArrayList<>();
  private Connected connection;

  @BeforeEach
  void connect() {
    loaded.adopt(view);
    Listener listener =
        new Listener() {
          @Override
          public void refused(ClientSpec client, Refused refusal) {}

          @Override
          public void interval(ClientSpec client, int millis) {
            assertThat(client).isEqualTo(spec);
            told.add(millis);
          }
        };
    connection = loaded.clientRouter.connect(spec, listener);
    loaded.turn();
    load(3);
  }

  private void load(int steps) {
    loaded.clients.all().forEach(shard -> shard.shard().pacing().loadSteps(steps));
  }

  private void beatAfter(Duration time) {
    loaded.pass(time);
    connection.beat();
    loaded.turn();
  }

  private void beatUntilTold() {
    for (int beat = 0; beat < 8 && told.isEmpty(); beat++) {
      beatAfter(Duration.ofSeconds(1));
    }
  }

  @Test
  void shouldNeverDoubtAClientForTheIntervalThatItWasTold() {
    beatUntilTold();
    assertThat(told).containsExactly(4_000);
    assertThat(store.records.get(id).spec().intervalNanos())
        .as("the next owner uses the same deadline")
        .isEqualTo(4 * SECOND);
    beatAfter(Duration.ofMillis(3_900));
    for (int beat = 0; beat < 10; beat++) {
      beatAfter(Duration.ofSeconds(4));
    }
    assertThat(loaded.told(id)).containsExactly("UNKNOWN ALIVE");
    assertThat(told).as("until it follows").hasSizeBetween(2, 4).containsOnly(4_000);
  }

  @Test
  void shouldTellItsIntervalAnewToWhoWasForgottenSince() {
    beatUntilTold();
    for (int steps : new int[] {0, 3}) {
      load(steps);
      loaded.takeover.forgetAll();
      loaded.turn();
      told.clear();
      connection.beat();
      loaded.turn();
      assertThat(told).containsExactly(steps == 0 ? 1_000 : 4_000);
    }
  }
}
