package io.phial.node.clients;

import static io.phial.node.clients.ShardsFixture.idOf;
import static io.phial.node.clients.ShardsFixture.node;
import static io.phial.node.clients.ShardsFixture.udp;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.placement.Slots;
import io.phial.core.placement.View;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalPreferences;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.Endpoint;
import io.phial.node.cluster.RecordingStore;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests both the sender and the receiver of forwarded beats. */
class ForwardingTest {
  private static final Endpoint FROM = node("n1").gossip();

  private final RecordingStore store = new RecordingStore();
  private final ShardsFixture ingress = new ShardsFixture("n1", store);
  private final ShardsFixture owner = new ShardsFixture("n2", store);
  private final View view = ShardsFixture.view("n1", "n2");
  private final String id = idOf(view, "n2", 0);

  @BeforeEach
  void start() {
    ingress.adopt(view);
    owner.adopt(view);
  }

  private ForwardedBeats gathered() {
    ingress.forwarder.flush();
    ShardsFixture.Sent sent = ingress.frames.remove(0);
    assertThat(sent.to()).isEqualTo(node("n2").gossip());
    return (ForwardedBeats) sent.frame();
  }

  @Test
  void shouldGatherBeatsUntilTheFlush() {
    int session = owner.register(udp(id));
    assertThat(ingress.datagramBeat(session, 70_000)).isTrue();
    ingress.datagramGoodbye(session, 2);
    assertThat(ingress.frames).isEmpty();

    ForwardedBeats beats = gathered();
    assertThat(beats.sender()).isEqualTo("n1");
    assertThat(beats.sessions()).containsExactly(session, session);
    assertThat(beats.sequences()).containsExactly((char) 70_000, (char) 2);
    assertThat(beats.goodbyes()).containsExactly(false, true);
    assertThat(ingress.count("phial.forwarded.beats")).isEqualTo(2);

    ingress.forwarder.flush();
    assertThat(ingress.frames).isEmpty();
  }

  @Test
  void shouldFlushByItselfOnlyWhileBeatsCome() {
    assertThat(ingress.flushes).isEmpty();
    for (int i = 1; i <= 2; i++) {
      ingress.datagramBeat(Slots.slotOf(id) | 1 << 12, i);
      ingress.datagramBeat(Slots.slotOf(id) | 2 << 12, i);
      assertThat(ingress.flushes).hasSize(1);
      int flushes = 0;
      while (!ingress.flushes.isEmpty() && flushes < 10_000) {
        ingress.flushes.remove().run();
        flushes++;
      }
      assertThat(ingress.frames).hasSize(i);
      assertThat(flushes).isLessThan(10_000);
    }
  }

  @Test
  void shouldSendAFullBatchAtOnce() {
    for (int i = 0; i < ForwardedBeats.BEATS_MAX + 1; i++) {
      ingress.datagramBeat(Slots.slotOf(id) | i << 12, i);
    }
    assertThat(ingress.frames).hasSize(1);
    assertThat(gathered().count()).isEqualTo(ForwardedBeats.BEATS_MAX);
    assertThat(gathered().count()).isEqualTo(1);
  }

  @Test
  void shouldDropAndCountBeatsForANodeThatDoesNotAnswer() {
    ingress.forwarder.reachable(Set.of("n1"));
    ingress.datagramBeat(Slots.slotOf(id) | 1 << 12, 1);
    ingress.forwarder.flush();
    assertThat(ingress.frames).isEmpty();
    assertThat(ingress.count("phial.forwarded.unreachable")).isEqualTo(1);
    assertThat(ingress.count("phial.forwarded.beats")).isZero();
  }

  @Test
  void shouldForgetNodesWithoutTraffic() {
    ingress.datagramBeat(Slots.slotOf(id) | 1 << 12, 1);
    for (int i = 0; i < 1200; i++) {
      ingress.forwarder.flush();
    }
    ingress.datagramBeat(Slots.slotOf(id) | 1 << 12, 2);
    gathered();
    assertThat(gathered().sequences()).containsExactly((char) 2);
  }

  @Test
  void shouldBringForwardedBeatsToTheirShards() {
    String other = idOf(view, "n2", 1);
    int session = owner.register(udp(id));
    int second = owner.register(udp(other));
    owner.pass(Duration.ofMillis(900));
    ingress.datagramBeat(session, 1);
    ingress.datagramGoodbye(second, 1);
    owner.relay.onFrame(FROM, gathered());
    owner.turn();
    assertThat(owner.verdict(id)).isEqualTo(Verdict.ALIVE);
    assertThat(owner.verdict(other)).isEqualTo(Verdict.LEFT);
    assertThat(owner.frames).isEmpty();
    assertThat(owner.clients.ofId(id).shard().snapshot(rowOf(id), owner.nowNanos).beats())
        .isEqualTo(1);
  }

  @Test
  void shouldKeepTheNewestWordAndRefuseItsReplay() {
    int session = owner.register(udp(id));
    owner.datagramWord(session, 1, "one");
    owner.turn();
    assertThat(word()).isEqualTo("one");
    ingress.datagramWord(session, 2, "two");
    ForwardedBeatWithPayload forwarded =
        (ForwardedBeatWithPayload) ingress.frames.remove(0).frame();
    owner.relay.onFrame(FROM, forwarded);
    owner.turn();
    assertThat(word()).isEqualTo("two");

    owner.datagramWord(session, 1, "one");
    owner.relay.onFrame(FROM, forwarded);
    owner.turn();
    assertThat(word()).isEqualTo("two");
    assertThat(owner.clients.ofId(id).shard().snapshot(rowOf(id), owner.nowNanos).beats())
        .isEqualTo(2);
  }

  @Test
  void shouldNotLetAWordOvertakeTheBeatsBeforeIt() {
    int session = owner.register(udp(id));
    owner.pass(Duration.ofMillis(900));
    ingress.datagramBeat(session, 1);
    ingress.datagramWord(session, 2, "two");
    ingress.forwarder.flush();
    ingress.frames.forEach(sent -> owner.relay.onFrame(FROM, sent.frame()));
    owner.turn();
    assertThat(owner.clients.ofId(id).shard().snapshot(rowOf(id), owner.nowNanos).beats())
        .isEqualTo(2);
  }

  @Test
  void shouldBringAnAnnouncedSilenceToTheOwner() {
    int session = owner.register(udp(id));
    ingress.datagramSilence(session, 5, 60_000);
    ForwardedSilenceAnnouncement forwarded =
        (ForwardedSilenceAnnouncement) ingress.frames.remove(0).frame();
    owner.relay.onFrame(FROM, forwarded);
    // An older beat that arrives late.
    owner.datagramBeat(session, 4);
    owner.turn();
    assertThat(store.readRecord(id).result().orElseThrow().quietUntilEpochMillis())
        .as("the next owner knows the client")
        .isPositive();
    owner.pass(Duration.ofSeconds(60));
    assertThat(owner.verdict(id)).isEqualTo(Verdict.ALIVE);
    owner.pass(Duration.ofSeconds(10));
    assertThat(owner.verdict(id)).isEqualTo(Verdict.DEAD);
  }

  private String word() {
    return new String(
        java.util.Objects.requireNonNull(owner.clients.ofId(id).words().of(id)).payload(),
        java.nio.charset.StandardCharsets.UTF_8);
  }

  @Test
  void shouldTellTheSenderOfAWordOfAnUnknownSession() {
    int session = Slots.slotOf(id) | 78 << 12;
    ingress.datagramWord(session, 1, "x");
    owner.relay.onFrame(FROM, ingress.frames.remove(0).frame());
    owner.turn();
    assertThat(owner.frames.remove(0).frame())
        .isEqualTo(new UnknownSessions("n2", new int[] {session}));
  }

  private int rowOf(String client) {
    return owner.clients.ofId(client).shard().rowOf(client);
  }

  @Test
  void shouldTellTheSenderOfUnknownSessionsSoThatTheClientRegistersAgain() {
    int session = Slots.slotOf(id) | 77 << 12;
    assertThat(ingress.datagramBeat(session, 1)).isTrue();
    owner.relay.onFrame(FROM, gathered());
    owner.turn();
    ShardsFixture.Sent answer = owner.frames.remove(0);
    assertThat(answer.to()).isEqualTo(FROM);
    assertThat(answer.frame()).isEqualTo(new UnknownSessions("n2", new int[] {session}));
    assertThat(owner.reregistrations.contains(session))
        .as("kept where nobody asks for it")
        .isFalse();

    ingress.relay.onFrame(node("n2").gossip(), answer.frame());
    assertThat(ingress.datagramBeat(session, 2)).isFalse();
  }

  private final ClientSpec paced =
      udp(id)
          .withProfile("service", 1_000_000_000L)
          .withTerms(new IntervalPreferences(true, true, 0, false, 0));

  private ShardsFixture owner() {
    ShardOptions options =
        ShardOptions.defaults().withProfiles(ShardsFixture.config().clients().profiles());
    ShardsFixture loaded = new ShardsFixture("n2", store, options);
    loaded.adopt(view);
    return loaded;
  }

  private static void slowDown(ShardsFixture loaded) {
    loaded.clients.all().forEach(shard -> shard.shard().pacing().loadSteps(3));
  }

  /** Sends beats through the other node until the owner requests a new interval. */
  private int beatUntilTold(ShardsFixture loaded, int session) {
    int sequence = 0;
    while (loaded.frames.isEmpty()) {
      loaded.pass(Duration.ofSeconds(1));
      ingress.datagramBeat(session, ++sequence);
      loaded.relay.onFrame(FROM, gathered());
      loaded.turn();
    }
    return sequence;
  }

  @Test
  void shouldTellNoIntervalOfLongAgoToAClientThatComesBack() {
    ShardsFixture loaded = owner();
    int session = loaded.register(paced);
    slowDown(loaded);
    int sequence = beatUntilTold(loaded, session);
    ingress.relay.onFrame(node("n2").gossip(), loaded.frames.remove(0).frame());
    assertThat(ingress.clientRouter.ackIntervalMillis(session, sequence + 100))
        .as("it was at other nodes for 100 beats, and was told other intervals there")
        .isZero();
  }

  @Test
  void shouldTellNoIntervalOfBeforeARegistration() {
    ShardsFixture loaded = owner();
    int session = loaded.register(paced);
    slowDown(loaded);
    int sequence = beatUntilTold(loaded, session);
    ingress.relay.onFrame(node("n2").gossip(), loaded.frames.remove(0).frame());
    ingress.bus.others.put("n2", loaded.bus);
    Future<Registration> again = ingress.clientRouter.register(paced);
    loaded.turn();
    int next = Slots.sessionAfter(session);
    assertThat(again.result())
        .as("slowed down as it was")
        .isEqualTo(new Registration.Accepted(next, 4_000));
    assertThat(ingress.clientRouter.ackIntervalMillis(next, sequence + 1)).isZero();
  }

  @Test
  void shouldRegisterWithAnIntervalThatItsOwnerCanBear() {
    ShardsFixture loaded = owner();
    slowDown(loaded);
    ingress.bus.others.put("n2", loaded.bus);
    Future<Registration> answer = ingress.clientRouter.register(paced);
    loaded.turn();
    assertThat(((Registration.Accepted) answer.result()).intervalMillis()).isEqualTo(4_000);
    loaded.pass(Duration.ofSeconds(15));
    assertThat(loaded.verdict(id)).as("judged by it").isNotEqualTo(Verdict.DEAD);
  }

  @Test
  void shouldHaveTheNextAckTellANewInterval() {
    ShardsFixture loaded = owner();
    int session = loaded.register(paced);
    slowDown(loaded);
    int sequence = beatUntilTold(loaded, session);
    assertThat(sequence).isLessThanOrEqualTo(4);
    assertThat(store.readRecord(id).result().orElseThrow().spec().intervalNanos())
        .as("the next owner uses the same deadline")
        .isEqualTo(4_000_000_000L);
    ingress.relay.onFrame(node("n2").gossip(), loaded.frames.remove(0).frame());
    assertThat(ingress.clientRouter.ackIntervalMillis(session, sequence + 1)).isEqualTo(4_000);
    assertThat(ingress.clientRouter.ackIntervalMillis(session, sequence + 1)).as("once").isZero();
    loaded.datagramBeat(session, ++sequence);
    loaded.turn();
    assertThat(loaded.clientRouter.ackIntervalMillis(session, ++sequence))
        .as("until it follows")
        .isEqualTo(4_000);
  }

  @Test
  void shouldPassOverBeatsOfSlotsThatAreNotItsOwn() {
    String foreign = idOf(view, "n1", 0);
    int session = Slots.slotOf(foreign) | 77 << 12;
    ForwardedBeats misled =
        new ForwardedBeats("n1", new int[] {session}, new char[] {1}, new boolean[] {false});
    owner.relay.onFrame(FROM, misled);
    owner.turn();
    assertThat(owner.frames).isEmpty();
    assertThat(owner.count("phial.forwarded.misrouted")).isEqualTo(1);
  }

  @Test
  void shouldRouteNothingWithoutAViewAndNothingToItselfAfterItsDeath() {
    int session = owner.register(udp(id));
    assertThat(new ShardsFixture("n3", store).datagrams().canRoute(session)).isFalse();
    assertThat(owner.datagrams().canRoute(session)).isTrue();
    owner.slotOwners.outdate();
    ingress.slotOwners.outdate();
    assertThat(owner.datagrams().canRoute(session)).isFalse();
    assertThat(ingress.datagrams().canRoute(session)).isTrue();
  }

  @Test
  void shouldDropBeatsBeforeTheFirstView() {
    ShardsFixture young = new ShardsFixture("n3", store);
    assertThat(young.datagramBeat(1 << 12, 1)).isTrue();
    young.forwarder.flush();
    young.turn();
    assertThat(young.frames).isEmpty();
  }
}
