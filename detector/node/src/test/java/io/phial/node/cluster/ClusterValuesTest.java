package io.phial.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.ValueSeal;
import io.phial.testkit.Fuzz;
import io.vertx.core.buffer.Buffer;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.AlphaChars;
import net.jqwik.api.constraints.StringLength;

/** Tests the encoding of versioned values and bus frames. */
final class ClusterValuesTest {
  @Property(tries = 200)
  void shouldReadBackWhatWasPacked(@ForAll long version, @ForAll byte[] value) {
    byte[] packed = VersionedBytes.pack(version, value);
    assertThat(VersionedBytes.version(packed)).isEqualTo(version);
    assertThat(VersionedBytes.value(packed)).isEqualTo(value);
  }

  @Property(tries = 200)
  void shouldReadBackAFrame(
      @ForAll @AlphaChars @StringLength(min = 1, max = 64) String name, @ForAll byte[] body) {
    BusFrame frame = new BusFrame(name, Buffer.buffer(body));
    assertThat(BusFrame.decode(frame.encode())).isEqualTo(frame);
  }

  @Property(tries = 500)
  void shouldRefuseRandomBytesOrReadAFrame(@ForAll byte[] bytes) {
    try {
      assertThat(BusFrame.decode(Buffer.buffer(bytes)).encode().getBytes()).isEqualTo(bytes);
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageContaining("must");
    }
  }

  private static BusSeal busSeal(SimpleMeterRegistry meters) {
    CurrentKeyRing keys = ClusterFixture.keys(ClusterFixture.CLUSTER + ClusterFixture.KEY);
    return new BusSeal(new ValueSeal("test", keys), new ClusterMeters(meters));
  }

  @Example
  void shouldTakeAFrameOnceAndForItsReceiverOnly() {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    BusSeal asker = busSeal(new SimpleMeterRegistry());
    BusSeal other = busSeal(meters);
    Buffer question = asker.seal("n2", Buffer.buffer("question"));
    assertThat(other.open("n3", question)).isNull();
    assertThat(other.open("n2", question)).hasToString("question");
    assertThat(other.open("n2", question)).isNull();
    assertThat(other.open("n2", "no buffer")).isNull();
    assertThat(other.open("n2", null)).isNull();
    assertThat(dropped(meters, "wrong_key")).isEqualTo(1);
    assertThat(dropped(meters, "replayed")).isEqualTo(1);
    assertThat(dropped(meters, "malformed")).isEqualTo(2);

    Buffer answer = other.seal(other.answerTo(question), Buffer.buffer("answer"));
    Buffer second = asker.seal("n2", Buffer.buffer("another question"));
    assertThat(asker.open(asker.answerTo(second), answer)).isNull();
    assertThat(asker.open(asker.answerTo(question), answer)).hasToString("answer");
  }

  private static double dropped(SimpleMeterRegistry meters, String reason) {
    return meters.get("phial_cluster_frames_dropped").tag("reason", reason).counter().count();
  }

  @Property(tries = 2_000)
  void shouldOpenSealedValuesOrRefuseThem(@ForAll long seed) {
    SimpleMeterRegistry meters = new SimpleMeterRegistry();
    ClusterSeal seal =
        new ClusterSeal("test", "127.0.0.1", ClusterFixture.KEYS, new ClusterMeters(meters));
    byte[] valid = seal.pack("map", "7", 1, new byte[60]);
    byte[] bytes = new Fuzz(seed).bytes(List.of(valid));
    boolean same = Arrays.equals(bytes, valid);
    assertThat(seal.open("map", "7", bytes).isPresent()).isEqualTo(same);
    assertThat(meters.get("phial_cluster_records_malformed").counter().count())
        .isEqualTo(same ? 0 : 1);
  }

  @Property(tries = 20)
  void shouldRefuseValuesWithoutAVersion(@ForAll @StringLength(max = 7) @AlphaChars String text) {
    byte[] bytes = text.getBytes(java.nio.charset.StandardCharsets.US_ASCII);
    assertThat(VersionedBytes.version(bytes)).isEqualTo(Long.MIN_VALUE);
    assertThatIllegalArgumentException().isThrownBy(() -> VersionedBytes.value(bytes));
  }
}
