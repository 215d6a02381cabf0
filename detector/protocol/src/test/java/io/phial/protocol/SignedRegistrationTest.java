package io.phial.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.phial.common.ByteArrayNumbers;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Refused;
import io.phial.protocol.RegistrationMessage.Welcome;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class SignedRegistrationTest {
  private static final SessionMasterSecret SECRET = SessionMasterSecret.of(new byte[16]);
  private static final SessionKey KEY = SECRET.keyOfId("shop/a");
  private static final long TICKET = SECRET.ticket("shop/a", -77);
  private static final Welcome WELCOME = new Welcome(1, -77, KEY, 1000, 5, TICKET);

  @Test
  void shouldReadOnlyUnchangedMessagesUnderTheSameKey() {
    for (RegistrationMessage message :
        List.of(
            new Hello(1, 2, 3, 1000, "shop/a"),
            new Challenge(1, 2),
            WELCOME,
            new Refused(1, 5, "x".repeat(Refused.REASON_BYTES_MAX)))) {
      byte[] data = SignedRegistration.encode(message, KEY);
      assertThat(data.length).as("no longer than the shortest hello").isLessThanOrEqualTo(72);
      assertThat(SignedRegistration.decode(data, data.length, KEY)).isEqualTo(message);
      assertThat(SignedRegistration.decode(data, data.length, SECRET.keyOfId("shop/b"))).isNull();
      assertThat(RegistrationMessage.decode(data, data.length)).isNull();
      for (int i = 0; i < data.length; i++) {
        assertThat(SignedRegistration.decode(data, i, KEY)).isNull();
        data[i] ^= 1;
        assertThat(SignedRegistration.decode(data, data.length, KEY)).isNull();
        data[i] ^= 1;
      }
    }
  }

  @Test
  void shouldNeverPutTheKeyInADatagram() {
    HexFormat hex = HexFormat.of();
    assertThat(hex.formatHex(SignedRegistration.encode(WELCOME, KEY)))
        .contains(hex.toHexDigits(TICKET) + "0".repeat(16));
    assertThatIllegalStateException().isThrownBy(WELCOME::encode);
  }

  @Test
  void shouldDeriveTheKeyFromATicketOnlyInItsSession() {
    assertThat(SECRET.keyOfTicket(-77, TICKET)).isEqualTo(KEY);
    assertThat(SECRET.keyOfTicket(-78, TICKET)).isNotEqualTo(KEY);
    byte[] bytes = {1, 2, 3, 4, 5, 6, 7, 8, 9};
    assertThat(SipHash.hashLong(5, 6, 0x0807060504030201L, 9))
        .isEqualTo(SipHash.hash(5, 6, bytes, 0, 9));
  }

  @Test
  void shouldCarryARegistrationOverHttp() {
    ClientTraits traits = new ClientTraits("phone", ClientTraits.Mode.BACKGROUND, 30);
    assertThat(SessionRequest.target(new Hello(1, 0, 7, 500, "a/b&c", traits)))
        .isEqualTo(
            "/v1/sessions?id=a%2Fb%26c&interval=500ms&incarnation=7"
                + "&profile=phone&mode=background&nat=30s");
    for (Welcome welcome :
        List.of(WELCOME, WELCOME.withQuietMillisMax(10_000), new Welcome(1, 5, KEY, 1000))) {
      assertThat(SessionRequest.welcome(1, SessionRequest.json(welcome))).isEqualTo(welcome);
    }
    assertThat(SessionRequest.welcome(1, "<html>")).isNull();
  }

  @Test
  void shouldCarryAQuietLimitWithAndWithoutAFirstBeat() {
    for (int firstBeatMillis : List.of(-1, 5)) {
      Welcome welcome = new Welcome(1, 5, KEY, 1000, firstBeatMillis, TICKET, 10_000);
      byte[] data = SignedRegistration.encode(welcome, KEY);
      assertThat(SignedRegistration.decode(data, data.length, KEY)).isEqualTo(welcome);
    }
  }

  @Test
  void shouldSkipAnUnknownFieldUnderTheMac() {
    byte[] known = SignedRegistration.encode(WELCOME, KEY);
    int end = known.length - 8 + 3;
    byte[] data = Arrays.copyOf(known, end + 8);
    System.arraycopy(new byte[] {0x7f, 1, 42}, 0, data, end - 3, 3);
    ByteArrayNumbers.putLittleEndian(data, end, SipHash.hash(KEY.k0(), KEY.k1(), data, 0, end), 8);
    assertThat(SignedRegistration.decode(data, data.length, KEY)).isEqualTo(WELCOME);
    data[end - 1]++;
    assertThat(SignedRegistration.decode(data, data.length, KEY)).isNull();
  }
}
