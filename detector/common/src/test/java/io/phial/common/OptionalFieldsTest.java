package io.phial.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class OptionalFieldsTest {
  private static OptionalFields read(String hex) throws MalformedFrameException {
    return OptionalFields.read(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
  }

  @Test
  void shouldWriteOnlyFieldsThatHaveAValue() {
    ByteBuffer out = ByteBuffer.allocate(32);
    OptionalFields.write(1, 300, out);
    OptionalFields.write(2, 0, out);
    OptionalFields.write(3, new byte[0], out);
    OptionalFields.write(200, new byte[] {7}, out);
    assertThat(HexFormat.of().formatHex(out.array(), 0, out.position()))
        .isEqualTo("0102ac02c80107");
  }

  @Test
  void shouldFindFieldsAmongUnknownOnes() throws MalformedFrameException {
    OptionalFields fields = read("7f03010203" + "c80107" + "7e00" + "0102ac02");
    assertThat(fields.number(1, 300)).isEqualTo(300);
    assertThat(fields.bytes(200).get()).isEqualTo((byte) 7);
    assertThat(fields.bytes(200).remaining()).isOne();
    assertThat(fields.number(2, 300)).isZero();
    assertThat(fields.bytes(3).remaining()).isZero();
  }

  @Test
  void shouldRefuseTruncatedFieldsAndLargeNumbers() {
    for (String hex :
        List.of("01", "0102ac", "01ffffffff07", "01ffffffffff7f", "0102ac02", "0100")) {
      assertThatThrownBy(() -> read(hex).number(1, 299), hex)
          .isInstanceOf(MalformedFrameException.class);
    }
  }
}
