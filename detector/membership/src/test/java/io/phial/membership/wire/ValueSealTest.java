package io.phial.membership.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.common.MalformedFrameException;
import io.phial.common.MalformedFrameException.Kind;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

final class ValueSealTest {
  private static final KeyRing OLD = KeyRing.of(1, key(1));
  private static final byte[] VALUE = {1, 2, 3};

  private long lastSalt;

  private static byte[] key(int fill) {
    byte[] key = new byte[fill % 2 == 0 ? 16 : 32];
    Arrays.fill(key, (byte) fill);
    return key;
  }

  private CurrentKeyRing keys(KeyRing ring) {
    return new CurrentKeyRing(ring, () -> ++lastSalt);
  }

  private ValueSeal seal(KeyRing ring) {
    return new ValueSeal("test", keys(ring));
  }

  /** Returns why the value was rejected, or null if it decrypts. */
  private static Kind kind(ValueSeal seal, String place, byte[] sealed) {
    try {
      seal.open(place, sealed);
      return null;
    } catch (MalformedFrameException e) {
      return e.kind();
    }
  }

  @Property(tries = 300)
  void shouldOpenWhatItSealed(@ForAll long version, @ForAll byte[] value, @ForAll String place)
      throws MalformedFrameException {
    byte[] sealed = seal(OLD).seal(place, version, value);
    assertThat(sealed).hasSize(value.length + ValueSeal.OVERHEAD_BYTES);
    assertThat(ByteBuffer.wrap(sealed).getLong()).isEqualTo(version);
    assertThat(seal(OLD).open(place, sealed)).isEqualTo(value);
  }

  @Property(tries = 500)
  void shouldRefuseEveryChangeAndEveryTruncation(@ForAll long seed) {
    Random random = new Random(seed);
    byte[] value = new byte[random.nextInt(200)];
    random.nextBytes(value);
    byte[] sealed = seal(OLD).seal("map/a", random.nextLong(), value);
    byte[] changed = sealed.clone();
    changed[random.nextInt(sealed.length)] ^= (byte) (1 + random.nextInt(255));
    assertThat(kind(seal(OLD), "map/a", changed)).isEqualTo(Kind.WRONG_KEY);
    byte[] shorter = Arrays.copyOf(sealed, random.nextInt(sealed.length));
    assertThat(kind(seal(OLD), "map/a", shorter)).isNotNull();
  }

  @Test
  void shouldOpenNowhereElse() {
    byte[] sealed = seal(OLD).seal("map/a", 7, VALUE);
    assertThat(kind(seal(OLD), "map/a", sealed)).isNull();
    assertThat(kind(seal(OLD), "map/b", sealed)).isEqualTo(Kind.WRONG_KEY);
    assertThat(kind(seal(OLD), "pam/a", sealed)).isEqualTo(Kind.WRONG_KEY);
    ValueSeal other = new ValueSeal("other", keys(OLD));
    assertThat(kind(other, "map/a", sealed)).isEqualTo(Kind.WRONG_KEY);
    assertThat(kind(seal(KeyRing.of(1, key(3))), "map/a", sealed)).isEqualTo(Kind.WRONG_KEY);
    assertThat(kind(seal(KeyRing.of(2, key(1))), "map/a", sealed)).isEqualTo(Kind.WRONG_KEY);
  }

  /** With the same bytes, key and nonce, only the format byte distinguishes the two. */
  @Test
  void shouldNotTakeAFrameForAValue() throws Exception {
    AesGcmSeal gossip = new AesGcmSeal("test", OLD, () -> 9, new ReplayGuard());
    ByteBuffer frame = ByteBuffer.allocate(100);
    new FrameCodec("test", gossip).encode(new Frame.Leave(new Frame.SenderId("n1", 1, 1)), frame);
    byte[] sealedBody = Arrays.copyOfRange(frame.array(), 13, frame.position());
    byte[] value = new byte[21 + sealedBody.length];
    ByteBuffer.wrap(value).putLong(0).put((byte) 1).putLong(9).putInt(0).put(sealedBody);
    assertThat(kind(seal(OLD), "", value)).isEqualTo(Kind.WRONG_KEY);
  }

  @Test
  void shouldOpenOnceOnlyWhenAskedTo() throws Exception {
    ValueSeal writer = seal(OLD);
    ValueSeal reader = seal(OLD);
    ReplayGuard seen = new ReplayGuard();
    byte[] first = writer.seal("bus", 0, VALUE);
    byte[] forged = first.clone();
    forged[17] = 0x7F; // a counter far ahead
    assertThat(onceKind(reader, forged, seen)).isEqualTo(Kind.WRONG_KEY);
    assertThat(onceKind(reader, first, seen)).isNull();
    assertThat(onceKind(reader, first, seen)).isEqualTo(Kind.REPLAYED);
    assertThat(onceKind(reader, writer.seal("bus", 0, VALUE), seen)).isNull();
    assertThat(onceKind(reader, new byte[3], seen)).isEqualTo(Kind.MALFORMED);
    assertThat(reader.open("bus", first)).isEqualTo(VALUE);
  }

  private static Kind onceKind(ValueSeal seal, byte[] sealed, ReplayGuard seen) {
    try {
      seal.openOnce("bus", sealed, seen);
      return null;
    } catch (MalformedFrameException e) {
      return e.kind();
    }
  }

  @Test
  void shouldFollowTheKeysInForce() {
    CurrentKeyRing first = keys(OLD);
    CurrentKeyRing second = keys(OLD);
    ValueSeal writer = new ValueSeal("test", first);
    ValueSeal reader = new ValueSeal("test", second);
    byte[] old = writer.seal("a", 1, VALUE);
    KeyRing both = OLD.with(2, key(2));
    KeyRing turned = KeyRing.parse(KeyRing.of(2, key(2)).text() + OLD.text());
    KeyRing last = KeyRing.of(2, key(2));
    for (KeyRing ring : List.of(both, turned, last)) {
      first.ring(ring);
      assertThat(kind(reader, "a", writer.seal("a", 1, VALUE))).isNull();
      second.ring(ring);
      assertThat(kind(reader, "a", writer.seal("a", 1, VALUE))).isNull();
      assertThat(writer.isCurrent(old)).isEqualTo(ring.equals(both));
      assertThat(kind(reader, "a", old)).isEqualTo(ring.equals(last) ? Kind.WRONG_KEY : null);
    }
  }

  @Test
  void shouldNeverUseANonceTwice() {
    CurrentKeyRing keys = keys(OLD);
    Set<String> nonces = new HashSet<>();
    for (int life = 0; life < 3; life++) {
      ValueSeal writer = new ValueSeal("test", keys);
      for (int i = 0; i < 1000; i++) {
        assertThat(nonces.add(ValueSeal.idOf(writer.seal("a", 0, VALUE)))).isTrue();
      }
    }
  }
}
