package io.phial.protocol;

import static io.phial.protocol.BeatCodec.Kind.BEAT;
import static io.phial.protocol.BeatCodec.Kind.GOODBYE;
import static io.phial.protocol.BeatCodec.Kind.MALFORMED;
import static io.phial.protocol.BeatCodec.Kind.PAYLOAD_BEAT;
import static io.phial.protocol.BeatCodec.Kind.REGISTRATION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

class BeatCodecTest {
  private static final SessionMasterSecret SECRET =
      SessionMasterSecret.of(HexFormat.of().parseHex("000102030405060708090a0b0c0d0e0f"));
  private static final int SESSION = 0x12345678;
  private static final SessionKey KEY = SECRET.keyOf(SESSION);

  @Test
  void shouldEncodeBeatsOfTenBytes() {
    byte[] beat = BeatCodec.beat(KEY, SESSION, 7);

    assertThat(beat).hasSize(10);
    assertThat(BeatCodec.kindOf(beat, beat.length)).isEqualTo(BEAT);
    assertThat(BeatCodec.session(beat)).isEqualTo(SESSION);
    assertThat(BeatCodec.counter(beat)).isEqualTo(7);
    assertThat(BeatCodec.isAuthentic(BEAT, KEY, beat, beat.length)).isTrue();
  }

  @Test
  void shouldTellBeatsThatWantNoAnswer() {
    byte[] quiet = BeatCodec.quietBeat(KEY, SESSION, 7);

    assertThat(quiet).hasSize(10);
    assertThat(BeatCodec.isQuietBeat(KEY, quiet)).isTrue();
    assertThat(BeatCodec.isAuthentic(BEAT, KEY, quiet, quiet.length)).isFalse();
    assertThat(BeatCodec.isQuietBeat(KEY, BeatCodec.beat(KEY, SESSION, 7))).isFalse();
    assertThat(BeatCodec.isQuietBeat(SECRET.keyOf(1), quiet)).isFalse();
  }

  @Test
  void shouldTellDatagramsApartByLengthAndSession() {
    byte[] payload = "battery=71".getBytes(StandardCharsets.US_ASCII);

    assertThat(kind(BeatCodec.beat(KEY, SESSION, 1))).isEqualTo(BEAT);
    assertThat(kind(BeatCodec.goodbye(KEY, SESSION, 1))).isEqualTo(GOODBYE);
    assertThat(kind(BeatCodec.beat(KEY, SESSION, 1, payload))).isEqualTo(PAYLOAD_BEAT);
    assertThat(kind(new RegistrationMessage.Hello(1, 0, 1, 1_000, "a").encode()))
        .isEqualTo(REGISTRATION);
    assertThat(kind(new byte[9])).isEqualTo(MALFORMED);
    for (int length : new int[] {11, 12, 13, 79, 200}) {
      byte[] other = new byte[length];
      other[0] = 1;
      assertThat(kind(other)).isEqualTo(MALFORMED);
    }
  }

  @Test
  void shouldAuthenticateEveryByteOfAFailure() {
    byte[] data = BeatCodec.failure(KEY, SESSION, 7, " disk\nfull ");

    assertThat(kind(data)).isEqualTo(BeatCodec.Kind.FAILURE);
    assertThat(BeatCodec.reason(data)).isEqualTo("disk full");
    assertThat(BeatCodec.isAuthentic(kind(data), KEY, data, 114)).isTrue();
    for (int i = 0; i < data.length; i++) {
      byte[] altered = data.clone();
      altered[i] ^= 1;
      assertThat(BeatCodec.isAuthentic(kind(data), KEY, altered, 114)).isFalse();
    }
  }

  @Test
  void shouldAuthenticateEveryByteOfResults() {
    var results = new CheckResults(1L << 40, Long.MIN_VALUE | 5, 86_400_000, "answers 503");
    byte[] data = BeatCodec.checks(KEY, SESSION, 7, results);

    assertThat(kind(data)).isEqualTo(BeatCodec.Kind.CHECKS);
    assertThat(BeatCodec.results(data)).isEqualTo(results);
    assertThat(BeatCodec.isAuthentic(kind(data), KEY, data, 134)).isTrue();
    for (int i = 0; i < data.length; i++) {
      byte[] altered = data.clone();
      altered[i] ^= 1;
      assertThat(BeatCodec.isAuthentic(kind(data), KEY, altered, 134)).isFalse();
    }
    data[14] = -1;
    assertThat(BeatCodec.results(data)).as("with a negative count").isNull();
  }

  @Test
  void shouldBoundPayloads() {
    assertThatThrownBy(() -> BeatCodec.beat(KEY, SESSION, 1, new byte[65]))
        .hasMessage("payload must be 1 to 64 bytes, was 65");
    assertThatThrownBy(() -> BeatCodec.beat(KEY, SESSION, 1, new byte[0]))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void shouldTellAnAnnouncementFromAPayloadOfItsLength() {
    byte[] data = BeatCodec.announcement(KEY, SESSION, 7, 1_800_000);
    assertThat(data).hasSize(18);
    assertThat(BeatCodec.silenceMillis(KEY, data, data.length)).isEqualTo(1_800_000);
    assertThat(BeatCodec.isAuthentic(PAYLOAD_BEAT, KEY, data, data.length)).isFalse();
    byte[] payload = BeatCodec.beat(KEY, SESSION, 7, new byte[] {0, 27, 119, 64});
    assertThat(BeatCodec.silenceMillis(KEY, payload, payload.length)).isEqualTo(-1);
    assertThat(BeatCodec.silenceMillis(SECRET.keyOf(1), data, data.length)).isEqualTo(-1);
    for (int bit = 0; bit < 8 * data.length; bit++) {
      byte[] changed = data.clone();
      changed[bit / 8] ^= (byte) (1 << bit % 8);
      assertThat(BeatCodec.silenceMillis(KEY, changed, changed.length))
          .as("bit " + bit)
          .isEqualTo(-1);
    }
    assertThatThrownBy(() -> BeatCodec.announcement(KEY, SESSION, 7, -1))
        .hasMessage("silenceMillis must be 0 to 86400000, was -1");
  }

  @Property(tries = 300, seed = "11")
  void shouldRefuseEveryChangedBit(
      @ForAll int session,
      @ForAll @IntRange(max = 65_535) int counter,
      @ForAll @Size(min = 1, max = 64) byte[] payload) {
    int some = session == 0 ? 1 : session;
    SessionKey key = SECRET.keyOf(some);
    for (byte[] datagram :
        new byte[][] {
          BeatCodec.beat(key, some, counter),
          BeatCodec.goodbye(key, some, counter),
          BeatCodec.beat(key, some, counter, payload)
        }) {
      assertThat(isAuthentic(datagram)).isTrue();
      for (int bit = 0; bit < 8 * datagram.length; bit++) {
        datagram[bit / 8] ^= (byte) (1 << bit % 8);
        assertThat(isAuthentic(datagram)).isFalse();
        datagram[bit / 8] ^= (byte) (1 << bit % 8);
      }
    }
  }

  @Test
  void shouldNotTakeABeatForAGoodbye() {
    byte[] beat = BeatCodec.beat(KEY, SESSION, 1);
    byte[] forged = java.util.Arrays.copyOf(beat, BeatCodec.GOODBYE_BYTES);
    assertThat(isAuthentic(forged)).isFalse();
  }

  @Property(tries = 500, seed = "13")
  void shouldReadBackEveryAck(
      @ForAll @IntRange(max = 65_535) int counter,
      @ForAll @IntRange(max = 3) int flags,
      @ForAll @IntRange(max = 3_000_000) int intervalMillis) {
    byte[] data = BeatCodec.ack(KEY, SESSION, counter, flags, intervalMillis);
    BeatCodec.Ack ack = BeatCodec.readAck(KEY, counter, data, data.length);

    assertThat(data.length).isLessThanOrEqualTo(BeatCodec.BEAT_BYTES);
    assertThat(ack).isNotNull();
    assertThat(ack.registerAgain()).isEqualTo((flags & BeatCodec.REGISTER_AGAIN) != 0);
    assertThat(ack.goElsewhere()).isEqualTo((flags & BeatCodec.GO_ELSEWHERE) != 0);
    assertThat(ack.intervalCode()).isEqualTo(IntervalCode.encode(intervalMillis));
    assertThat(BeatCodec.readAck(KEY, counter ^ 16, data, data.length)).isNull();
    data[9] ^= 1;
    assertThat(BeatCodec.readAck(KEY, counter, data, data.length)).isNull();
  }

  @Property(tries = 300, seed = "17")
  void shouldKeepIntervalsThatPeopleChoose(@ForAll @IntRange(min = 1, max = 255) int count) {
    for (int unit : new int[] {10, 100, 1_000, 10_000}) {
      assertThat(IntervalCode.decode(IntervalCode.encode(count * unit))).isEqualTo(count * unit);
    }
    assertThat(IntervalCode.encode(9)).isEqualTo(IntervalCode.NONE);
    assertThat(IntervalCode.encode(IntervalCode.MILLIS_MAX + 1)).isEqualTo(IntervalCode.NONE);
  }

  @Test
  void shouldHideSecrets() {
    assertThat(KEY.toString()).isEqualTo("SessionKey[hidden]");
    assertThat(SECRET.toString()).isEqualTo("SessionMasterSecret[hidden]");
  }

  private static BeatCodec.Kind kind(byte[] data) {
    return BeatCodec.kindOf(data, data.length);
  }

  private static boolean isAuthentic(byte[] data) {
    SessionKey key = SECRET.keyOf(BeatCodec.session(data));
    return BeatCodec.isAuthentic(kind(data), key, data, data.length);
  }
}
