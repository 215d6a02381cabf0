package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.idOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.View;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Shard;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Transport;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.ClientTraits;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.cluster.RecordingStore;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionlessBeatsTest {
  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture node = new ShardsFixture("n1", store);
  private final View view = ShardsFixture.view("n1");
  private final String id = idOf(view, "n1", 0);

  @Test
  void shouldLearnThePaceOfWhoRepeatsAnIntervalThatItDoesNotKeep() {
    node.adopt(view);
    SessionlessBeats beats = new SessionlessBeats(node.clients, node.slotOwners, node.clientRouter);
    ClientSpec spec = new ClientSpec(id, 0, 0, Transport.UDP, 5_000_000_000L, false);
    Shard shard = node.clients.ofId(id).shard();
    for (int i = 0; i < 40; i++) {
      if (i == 20) {
        assertThat(shard.isFoundOut(shard.rowOf(id))).isTrue();
        node.events.clear();
        store.calls = 0;
      }
      Future<Registration> taken = beats.beat(spec, "http", new byte[0]);
      node.turn();
      assertThat(taken.result()).isEqualTo(new Registration.Accepted(0));
      node.pass(Duration.ofSeconds(60));
    }
    assertThat(node.told(id)).as("its verdicts, once its pace is known").isEqualTo(List.of());
    assertThat(store.calls).as("a beat costs the store nothing").isZero();
  }

  private Registration beat(SessionlessBeats beats, ClientSpec spec) {
    Future<Registration> taken = beats.beat(spec, "http", new byte[0]);
    node.turn();
    return taken.result();
  }

  @Test
  void shouldAdmitNewClientsOneAfterTheOtherAndKnownOnesAlways() {
    node.adopt(view);
    ClientRouter narrow = node.narrow("registrationsPerSecondMax");
    SessionlessBeats beats = new SessionlessBeats(node.clients, node.slotOwners, narrow);
    assertThat(beat(beats, ShardsFixture.udp(id))).isEqualTo(new Registration.Accepted(0));
    Registration.Refused last = null;
    for (int i = 1; i <= 5; i++) {
      String other = idOf(view, "n1", i);
      last = (Registration.Refused) beat(beats, ShardsFixture.udp(other));
      assertThat(last.reason()).isEqualTo("busy");
      assertThat(node.holds(other)).isFalse();
    }
    assertThat(last.retryAfterMillis()).as("they come back in a row").isGreaterThan(3_000);
    ClientSpec slower = new ClientSpec(id, 0, 1, Transport.UDP, 5_000_000_000L, false);
    assertThat(beat(beats, slower)).isEqualTo(new Registration.Accepted(0));
  }

  /** Sends beats at the interval given in each response and returns the last interval. */
  private int follow(ShardsFixture loaded, SessionlessBeats beats, ClientSpec spec, int times) {
    int millis = 0;
    for (int i = 0; i < times; i++) {
      Future<Registration> taken = beats.beat(spec, "http", new byte[0]);
      loaded.turn();
      millis = ((Registration.Accepted) taken.result()).intervalMillis();
      loaded.pass(Duration.ofMillis(millis));
    }
    return millis;
  }

  @Test
  void shouldTellWhoFollowsAnotherIntervalInTheAnswerOfABeat() {
    ShardOptions options =
        ShardOptions.defaults().withProfiles(ShardsFixture.config().clients().profiles());
    ShardsFixture loaded = new ShardsFixture("n1", store, options);
    loaded.adopt(view);
    SessionlessBeats beats =
        new SessionlessBeats(loaded.clients, loaded.slotOwners, loaded.clientRouter);
    ClientTraits service =
        new ClientTraits("service", ClientTraits.Mode.UNSAID, ClientTraits.UNSAID);
    ClientSpec chosen = beats.profiled(ShardsFixture.udp(id), service, true);
    ClientSpec spec = chosen.withTerms(chosen.terms().following());
    assertThat(follow(loaded, beats, spec, 10)).isEqualTo(1_000);
    loaded.clients.all().forEach(shard -> shard.shard().pacing().loadSteps(3));
    assertThat(follow(loaded, beats, spec, 10)).isEqualTo(4_000);
    store.calls = 0;
    assertThat(follow(loaded, beats, spec, 10)).isEqualTo(4_000);
    assertThat(store.calls).as("a beat costs the store nothing").isZero();
    loaded.clients.all().forEach(shard -> shard.shard().pacing().loadSteps(0));
    assertThat(follow(loaded, beats, spec, 12)).isEqualTo(1_000);
    assertThat(loaded.told(id)).isEqualTo(List.of("UNKNOWN ALIVE"));
    loaded.clients.all().forEach(shard -> shard.shard().pacing().loadSteps(3));
    String newcomer = ShardsFixture.idOf(view, "n1", 5);
    ClientSpec next = beats.profiled(ShardsFixture.udp(newcomer), service, true);
    assertThat(follow(loaded, beats, next.withTerms(next.terms().following()), 1))
        .as("who comes under load")
        .isEqualTo(4_000);
    loaded.pass(Duration.ofSeconds(12));
    assertThat(loaded.verdict(id)).as("judged by the interval in force").isEqualTo(Verdict.DEAD);
  }
}
