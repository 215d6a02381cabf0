package io.phial.core.shard;

import static io.phial.Verdict.ALIVE;
import static io.phial.Verdict.DEAD;
import static io.phial.Verdict.SUSPECT;
import static io.phial.Verdict.UNKNOWN;
import static io.phial.core.shard.ShardFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.phial.Transport;
import io.phial.core.blind.BlindCause;
import io.phial.core.blind.ProlongedBlindness;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.Evidence;
import io.phial.core.report.Report.BrokerState;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients behind an MQTT broker, in virtual time. */
class BrokerMessageHandlerTest {
  private static final int HOUR = 3600;
  private static final int DAY = 24 * HOUR;

  private final ShardFixture f = new ShardFixture(slowTicks(), 1_000);
  private final BrokerMessageHandler broker = f.shard.broker();
  private long stream = 1;

  @BeforeEach
  void connect() {
    broker.enable(f.now);
    connected(1);
  }

  /** Tolerates four ticks a second, so that days pass quickly. */
  private static ShardOptions slowTicks() {
    ShardOptions o = ShardFixture.OPTIONS;
    return new ShardOptions(
        o.clientsMax(),
        SECOND / 10,
        SECOND,
        o.suspectPhi(),
        o.deadPhi(),
        o.graceIntervals(),
        o.graceNanosMin(),
        o.reconnectGraceNanos(),
        o.learnIntervalNanosMax(),
        o.deadRetentionNanos(),
        o.profiles(),
        o.silenceNanosMax());
  }

  /** Each round has an outage of ten seconds that begins at the given second. */
  private void restarts(int rounds, int roundSeconds, int atSecond) {
    for (int i = 0; i < rounds; i++) {
      connected(atSecond);
      broker.onAway(f.now);
      f.pass(10 * SECOND);
      connected(roundSeconds - atSecond - 10);
    }
  }

  private static ClientSpec spec(int seconds) {
    return new ClientSpec("plug", 0, 0, Transport.UDP, seconds * SECOND, false)
        .withPreferences(IntervalPreferences.BROKER);
  }

  private void connected(int seconds) {
    for (int i = 0; i < 4 * seconds; i++) {
      f.now += SECOND / 4;
      f.shard.onTick(f.now);
      broker.onConnected(stream, f.now, f.now);
    }
  }

  private void publish(int row, int rounds, int... pauses) {
    for (int i = 0; i < rounds; i++) {
      for (int pause : pauses) {
        connected(pause);
        broker.onMessage(row, f.now);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 10})
  void shouldBeDeadAsSoonAsADatagramClient(int declared) {
    int row = f.register(spec(declared));
    int udp = f.register(new ClientSpec("udp", 7, 1, Transport.UDP, 10 * SECOND, false));
    for (int i = 1; i <= 8; i++) {
      publish(row, 1, 10, 0, 0);
      f.shard.onBeat(udp, i, f.now);
    }
    connected(300);
    List<Long> deaths =
        f.changes.stream().filter(c -> c.to() == DEAD).map(VerdictChange::atNanos).toList();
    assertThat(deaths).hasSize(2);
    assertThat(deaths.get(1) - deaths.get(0)).isLessThan(declared == 0 ? 10 * SECOND : SECOND / 2);
  }

  @Test
  void shouldNotStayBlindForConfirmationsThatWereOnlyUnderWay() {
    int row = f.register(spec(1));
    publish(row, 60, 1);
    for (int batch = 0; batch < 4; batch++) {
      f.pass(3 * SECOND);
      for (int quarters = 11; quarters >= 0; quarters--) {
        broker.onConnected(stream, f.now - quarters * SECOND / 4, f.now);
      }
      f.pass(SECOND / 4);
    }
    assertThat(f.shard.verdict(row)).isEqualTo(DEAD);
  }

  @Test
  void shouldStayBlindForTheTimeInWhichTheBrokerHung() {
    int row = f.register(spec(1));
    publish(row, 60, 1);
    f.pass(12 * SECOND);
    publish(row, 5, 1);
    assertThat(f.published("plug")).containsExactly(ALIVE);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, BrokerState.LOST_MESSAGE})
  void shouldWaitForDevicesToReconnectOnlyIfTheConnectionBroke(long change) {
    int row = f.register(spec(1));
    publish(row, 60, 1);
    stream += change;
    connected(12);
    assertThat(f.shard.verdict(row) == DEAD).isEqualTo(change == BrokerState.LOST_MESSAGE);
  }

  @Test
  void shouldLearnThePauseBetweenBursts() {
    int row = f.register(spec(0));
    publish(row, 20, 0, 1, 1, 1, 1, 296);
    assertThat(f.verdicts("plug")).containsExactly(ALIVE);
    assertThat(f.shard.spec(row).intervalNanos()).isBetween(290 * SECOND, 301 * SECOND);
  }

  @Test
  void shouldFollowAChangedRhythmButNotOneOutage() {
    int row = f.register(spec(0));
    publish(row, 5, 10);
    publish(row, 1, 200);
    assertThat(f.shard.spec(row).intervalNanos()).isEqualTo(10 * SECOND);
    publish(row, 1, 200);
    assertThat(f.shard.spec(row).intervalNanos()).isEqualTo(200 * SECOND);
    publish(row, 800, 10);
    assertThat(f.shard.spec(row).intervalNanos()).isBetween(10 * SECOND, 20 * SECOND);
  }

  @Test
  void shouldKeepTheVerdictWhileAnotherNodeTakesTheConnection() {
    int row = f.register(spec(1));
    publish(row, 20, 1);
    f.pass(10 * SECOND);
    stream++;
    publish(row, 20, 1);
    assertThat(f.published("plug")).containsExactly(ALIVE);
  }

  @Test
  void shouldBeUnknownWithoutNewsOfTheBrokerAndDeadOnlyAfterItsReturn() {
    f.register(spec(3));
    f.pass(1000 * SECOND);
    assertThat(f.last().reason()).contains("broker is away");
    assertThat(f.last().isHandover()).isFalse();
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.BROKER_AWAY, 1, true));
    connected(10);
    assertThat(f.verdicts("plug")).containsExactly(ALIVE, UNKNOWN);
    connected(30);
    assertThat(f.verdicts("plug")).containsExactly(ALIVE, UNKNOWN, SUSPECT, DEAD);
    assertThat(f.shard.blindness(f.now)).isEmpty();
  }

  @Test
  void shouldBeDeadWithinFourSecondsOfAWill() {
    f.shard.onClosed(f.register(spec(60)), f.now);
    connected(4);
    assertThat(f.verdicts("plug")).containsExactly(ALIVE, SUSPECT, DEAD);
  }

  @Test
  void shouldBelieveARetainedWillOnlyWhenTheNextMessageIsMissing() {
    int row = f.register(spec(60));
    for (int i = 0; i < 2; i++) {
      publish(row, 5, 60);
      stream++;
      connected(1);
      broker.onRetainedWill(row);
    }
    assertThat(f.verdicts("plug")).containsExactly(ALIVE);
    connected(400);
    assertThat(f.last().to()).isEqualTo(DEAD);
    assertThat(f.last().evidence()).isEqualTo(Evidence.CONNECTION_CLOSED);
  }

  @Test
  void shouldBeDeadAtIntervalPlusGrace() {
    int row = f.register(spec(60).withGrace(20 * SECOND));
    publish(row, 3, 60);
    f.shard.onClosed(row, f.now);
    connected(79);
    assertThat(f.verdicts("plug")).containsExactly(ALIVE, SUSPECT);
    connected(2);
    assertThat(f.last().to()).isEqualTo(DEAD);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, HOUR})
  void shouldFindADeadDailyDeviceDespiteDailyRestarts(int grace) {
    f.register(spec(DAY).withGrace(grace * SECOND));
    restarts(grace == 0 ? 10 : 2, DAY, 23 * HOUR);
    connected(grace + 60);
    assertThat(f.last().to()).isEqualTo(DEAD);
  }

  @Test
  void shouldExcuseOneMessageThatWasScheduledInAnOutageAndTellOfIt() {
    f.register(spec(HOUR).withGrace(60 * SECOND));
    connected(5);
    restarts(1, HOUR, HOUR - 10);
    connected(110);
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.BROKER_AWAY, 1, false));
    restarts(1, HOUR - 110, HOUR - 120);
    assertThat(f.verdicts("plug")).doesNotContain(DEAD);
    connected(120);
    assertThat(f.last().to()).isEqualTo(DEAD);
  }

  @Test
  void shouldAllowForAnEarlyMessageInAnOutage() {
    f.register(spec(HOUR).withGrace(60 * SECOND));
    restarts(1, HOUR + 1000, 1000);
    assertThat(f.verdicts("plug")).containsExactly(ALIVE, UNKNOWN);
  }

  @Test
  void shouldDateTheUnknownTimeOfASilentDeviceFromItsMissedMessage() {
    connected(30); // a message just after the first connection may have waited at the broker
    f.register(spec(1));
    long missedNanos = f.now + SECOND;
    connected(3);
    broker.onAway(f.now);
    f.pass(SECOND);

    assertThat(f.changes.get(f.changes.size() - 1).onset().sinceNanos()).isEqualTo(missedNanos);
  }

  @Test
  void shouldFindADeathAlthoughTheConnectionKeepsBreaking() {
    int row = f.register(spec(5));
    publish(row, 4, 5);
    for (int i = 0; i < 3; i++) {
      connected(29);
      broker.onAway(f.now);
      f.pass(SECOND);
    }
    assertThat(f.shard.verdict(row)).isEqualTo(DEAD);
  }

  @Test
  void shouldTellOfABrokerThatNeverStaysLongEnough() {
    f.register(spec(1));
    restarts(6, 15, 0);
    assertThat(f.verdicts("plug")).doesNotContain(DEAD);
    assertThat(f.shard.blindness(f.now))
        .extracting(
            ProlongedBlindness::cause, ProlongedBlindness::postponed, ProlongedBlindness::isOngoing)
        .containsExactly(tuple(BlindCause.BROKER_AWAY, 1, true));
  }

  @ParameterizedTest
  @ValueSource(ints = {HOUR, DAY})
  void shouldLearnALongIntervalWithoutADeathDespiteRestarts(int interval) {
    int row = f.register(spec(0));
    publish(row, 1, 10);
    for (int i = 0; i < 2; i++) {
      restarts(1, interval, 200);
      broker.onMessage(row, f.now);
    }
    assertThat(f.verdicts("plug")).doesNotContain(DEAD);
    assertThat(f.shard.spec(row).intervalNanos()).isEqualTo(interval * SECOND);
  }

  @Test
  void shouldBeDeadADayAfterItsOnlyMessage() {
    f.register(spec(0));
    connected(25 * HOUR - 1);
    assertThat(f.last().to()).isEqualTo(SUSPECT);
    connected(2);
    assertThat(f.last().to()).isEqualTo(DEAD);
  }

  @Test
  void shouldRememberADeadDeviceLongEnoughToLearnThatItSlowedDown() {
    int row = f.register(spec(0));
    publish(row, 6, 10, 10, 10, HOUR);
    assertThat(f.verdicts("plug")).filteredOn(DEAD::equals).hasSize(2);
    connected(25 * HOUR + 1);
    assertThat(f.shard.size()).isZero();
  }

  @Test
  void shouldGiveAMassFailureWithWillsTimeToReconnect() {
    for (int i = 0; i < 30; i++) {
      ClientSpec plug = new ClientSpec("plug-" + i, 0, 0, Transport.UDP, 0, false);
      f.shard.onClosed(f.register(plug.withPreferences(IntervalPreferences.BROKER)), f.now);
    }
    connected(14);
    assertThat(f.shard.count(SUSPECT)).isEqualTo(30);
    connected(31);
    assertThat(f.shard.count(DEAD)).isEqualTo(30);
  }

  @Test
  void shouldTellTheNextOwnerAboutTheBroker() throws Exception {
    byte[] stored = ClientRecordCodec.encode(f.shard.record(f.register(spec(1)), "n1", f.now, 1));
    assertThat(ClientRecordCodec.decode(stored).spec().preferences().viaBroker()).isTrue();
  }
}
