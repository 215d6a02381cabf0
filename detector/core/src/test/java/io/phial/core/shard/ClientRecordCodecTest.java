package io.phial.core.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.common.MalformedFrameException;
import io.phial.core.record.ClientRecord;
import io.phial.core.record.ClientRecordCodec;
import io.phial.core.record.ClientSpecCodec;
import io.phial.core.record.Evidence;
import io.phial.core.record.LastVerdict;
import io.phial.core.record.MalformedRecordException;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.ClientType;
import io.phial.core.spec.IntervalPreferences;
import io.phial.phi.model.PhiModel;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.AlphaChars;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;
import net.jqwik.api.constraints.StringLength;
import org.junit.jupiter.api.Test;

class ClientRecordCodecTest {
  // Never change the example bytes of a released format level.
  private static final String EXAMPLE =
      "01" // version
          + "0161"
          + "017a"
          + "02"
          + "03696f74" // id a, zone z, connected, profile iot
          + "0407"
          + "8094ebdc03"
          + "00000000" // session, incarnation, interval, grace, preferences
          + "026e31"
          + "03"
          + "0000000000000005" // home n1, DEAD, last seen
          + "030109" // sequence 9
          + "0415"
          + "0000000000000006"
          + "0000000000000002"
          + "0304"
          + "000178"; // last verdict

  private static final ClientRecord RECORD =
      new ClientRecord(
          new ClientSpec("a", 4, 7, Transport.TCP, 1_000_000_000L, false, "iot", "z"),
          "n1",
          Verdict.DEAD,
          5,
          new byte[0],
          0,
          9,
          new LastVerdict(6, Verdict.DEAD, Evidence.GOODBYE, "x", 2),
          0,
          0,
          false,
          false,
          0,
          -1,
          0,
          ClientRecord.NO_LOG,
          null,
          0);

  private static ClientRecord decode(String hex) throws MalformedRecordException {
    return ClientRecordCodec.decode(HexFormat.of().parseHex(hex));
  }

  @Test
  void shouldWriteTheExampleAndSkipUnknownFields() throws MalformedRecordException {
    assertThat(HexFormat.of().formatHex(ClientRecordCodec.encode(RECORD))).isEqualTo(EXAMPLE);
    assertThat(decode(EXAMPLE)).usingRecursiveComparison().isEqualTo(RECORD);
    assertThat(decode(EXAMPLE + "7f02abcd")).usingRecursiveComparison().isEqualTo(RECORD);
  }

  @Test
  void shouldReadUnknownEvidenceAsSilence() throws MalformedRecordException {
    assertThat(decode(EXAMPLE.replace("0304000178", "03ff000178")).last())
        .isEqualTo(new LastVerdict(6, Verdict.DEAD, Evidence.SILENCE, "x", 2));
  }

  @Test
  void shouldReadBackTheLargestSpec() throws MalformedFrameException {
    long nanos = ClientSpec.JOB_NANOS_MAX;
    ClientSpec spec =
        new ClientSpec(
            "i".repeat(128),
            -1,
            Long.MAX_VALUE,
            Transport.UDP,
            nanos,
            true,
            "p".repeat(16),
            "z".repeat(64),
            "m".repeat(64),
            "a".repeat(61) + ":80",
            new IntervalPreferences(true, true, 86_400_000, true, 65_535),
            new ClientType.Job(nanos, null, 0));
    ByteBuffer bytes = ByteBuffer.allocate(ClientSpecCodec.BYTES_MAX);
    ClientSpecCodec.write(spec, bytes);
    assertThat(ClientSpecCodec.read(bytes.flip())).isEqualTo(spec);
  }

  @Property(tries = 500)
  void shouldReadBackWhatItWrote(
      @ForAll @StringLength(min = 1, max = 128) @CharRange(from = '!', to = '~') String id,
      @ForAll @AlphaChars @StringLength(max = 64) String home,
      @ForAll int session,
      @ForAll @LongRange(min = 0) long incarnation,
      @ForAll Transport transport,
      @ForAll Verdict verdict,
      @ForAll @LongRange(max = PhiModel.INTERVAL_NANOS_MAX) long interval,
      @ForAll boolean anonymous,
      @ForAll boolean neverAnswered,
      @ForAll long lastSeen,
      @ForAll @IntRange(max = 0xFFFF) int sequence,
      @ForAll @Size(max = 40) byte[] estimator)
      throws MalformedRecordException {
    ClientSpec spec = new ClientSpec(id, session, incarnation, transport, interval, anonymous);
    ClientRecord record =
        new ClientRecord(
            spec,
            home,
            verdict,
            lastSeen,
            estimator,
            0,
            sequence,
            null,
            0,
            0,
            false,
            neverAnswered,
            0,
            -1,
            0,
            ClientRecord.NO_LOG,
            null,
            0);
    byte[] bytes = ClientRecordCodec.encode(record);
    assertThat(bytes.length).isLessThanOrEqualTo(ClientRecordCodec.BYTES_MAX);
    assertThat(ClientRecordCodec.decode(bytes)).usingRecursiveComparison().isEqualTo(record);
    // A cut between two optional fields leaves a valid record.
    for (int length = 0; length < bytes.length; length++) {
      refuse(Arrays.copyOf(bytes, length));
    }
    assertThatThrownBy(() -> ClientRecordCodec.decode(Arrays.copyOf(bytes, bytes.length + 1)))
        .hasMessage("malformed client record: truncated");
  }

  @Property(tries = 1_000)
  void shouldRefuseGarbageByOneExceptionOnly(
      @ForAll byte[] garbage, @ForAll @IntRange(max = 60) int at, @ForAll byte value) {
    refuse(garbage);
    ClientSpec spec = ShardFixture.udp("client", 4);
    byte[] bytes =
        ClientRecordCodec.encode(new ClientRecord(spec, "n1", Verdict.ALIVE, 5, new byte[25]));
    bytes[at % bytes.length] = value;
    refuse(bytes);
  }

  @Property(tries = 200)
  void shouldReadBackTheLastVerdictAndSurviveDamageToIt(
      @ForAll Verdict verdict,
      @ForAll Evidence evidence,
      @ForAll @IntRange(max = 500) int chars,
      @ForAll byte damage)
      throws MalformedRecordException {
    LastVerdict past = new LastVerdict(7, verdict, evidence, "€".repeat(chars), 3);
    ClientRecord plain = new ClientRecord(ShardFixture.udp("a", 4), "n1", verdict, 5, new byte[0]);
    byte[] bytes = ClientRecordCodec.encode(plain.withLast(past));
    assertThat(ClientRecordCodec.decode(bytes).last()).isEqualTo(past);
    for (int at = 0; at < Math.min(bytes.length, 80); at++) {
      byte[] damaged = bytes.clone();
      damaged[at] = damage;
      refuse(damaged);
    }
  }

  private static void refuse(byte[] bytes) {
    try {
      assertThat(ClientRecordCodec.decode(bytes)).isNotNull();
    } catch (MalformedRecordException e) {
      assertThat(e).hasMessageStartingWith("malformed client record: ");
    }
  }

  @Test
  void shouldNameTheVersionItDoesNotKnow() {
    assertThatThrownBy(() -> ClientRecordCodec.decode(new byte[] {9}))
        .hasMessage("malformed client record: version must be 1, was 9");
  }

  @Test
  void shouldRefuseToWriteWhatIsOutOfBounds() {
    ClientRecord record =
        new ClientRecord(ShardFixture.udp("a", 1), "n1", Verdict.ALIVE, 0, new byte[41]);
    assertThatThrownBy(() -> ClientRecordCodec.encode(record))
        .hasMessage("estimator must be at most 40, was 41");
  }
}
