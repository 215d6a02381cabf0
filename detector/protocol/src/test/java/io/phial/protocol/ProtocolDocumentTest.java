package io.phial.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks the examples and limits of the protocols in docs/reference against the code. */
class ProtocolDocumentTest {
  private static final HexFormat HEX = HexFormat.of();
  private static final int SESSION = 0x12345678;

  private final SessionMasterSecret secret =
      SessionMasterSecret.of(HEX.parseHex("000102030405060708090a0b0c0d0e0f"));
  private final SessionKey key = secret.keyOf(SESSION);
  private String document = "";

  @BeforeEach
  void read() throws IOException {
    for (String page : List.of("udp.md", "protocol.md", "clients.md")) {
      document += Files.readString(Path.of("..", "..", "docs", "reference", page));
    }
  }

  @Test
  void shouldShowTheKey() {
    byte[] bytes = new byte[SessionKey.BYTES];
    key.write(bytes, 0);
    assertShown("key", bytes);
  }

  @Test
  void shouldShowTheRegistration() {
    long nonce = 0x0102030405060708L;
    assertShown("HELLO", new RegistrationMessage.Hello(nonce, 0, 7, 1_000, "sensor-1").encode());
    assertShown("WELCOME", new RegistrationMessage.Welcome(nonce, SESSION, key, 1_000).encode());
    assertShown(
        "WELCOME", new RegistrationMessage.Welcome(nonce, SESSION, key, 1_000, 400).encode());
  }

  @Test
  void shouldShowBeatsAndGoodbyes() {
    byte[] payload = "battery=71".getBytes(StandardCharsets.US_ASCII);
    assertShown("beat", BeatCodec.beat(key, SESSION, 7));
    assertShown("payload", BeatCodec.beat(key, SESSION, 7, payload));
    assertShown("silence", BeatCodec.announcement(key, SESSION, 8, 1_800_000));
    assertShown("goodbye", BeatCodec.goodbye(key, SESSION, 8));
  }

  @Test
  void shouldShowResults() {
    var results = new CheckResults(120, 5, 1_000, "port 9000 answers 503");
    assertThat(document.lines()).contains(ChecksLine.encode(results));
    assertShown("results", BeatCodec.checks(key, SESSION, 7, results));
  }

  @Test
  void shouldShowASessionUnderAccessControl() {
    SessionKey own = secret.keyOfId("sensor-1");
    long ticket = secret.ticket("sensor-1", SESSION);
    var hello = new RegistrationMessage.Hello(0x0102030405060708L, 0, 7, 1_000, "sensor-1");
    var welcome = new RegistrationMessage.Welcome(hello.nonce(), SESSION, own, 1_000, -1, ticket);
    byte[] beat = BeatCodec.beat(own, SESSION, 7);
    assertThat(document).contains(SessionRequest.target(hello), SessionRequest.json(welcome));
    assertShown("beat", beat);
    assertShown("request", SessionTickets.request(beat));
    assertShown("resent", SessionTickets.attach(ticket, beat));
    assertShown("HELLO", SignedRegistration.encode(hello, own));
    assertShown("WELCOME", SignedRegistration.encode(welcome, own));
  }

  @Test
  void shouldShowAcks() {
    assertShown("ack", BeatCodec.ack(key, SESSION, 7, 0, 5_000));
    assertShown("ack", BeatCodec.ack(key, SESSION, 7, BeatCodec.REGISTER_AGAIN, 0));
  }

  @Test
  void shouldStateTheLimits() {
    assertThat(document)
        .contains("| datagram | " + RegistrationMessage.HELLO_BYTES_MAX)
        .contains("| line | " + LineParser.LINE_BYTES_MAX + " bytes")
        .contains("at most " + RegistrationMessage.Refused.REASON_BYTES_MAX + ")");
  }

  private void assertShown(String name, byte[] bytes) {
    String line = String.format("%-8s %s", name, HEX.formatHex(bytes));
    assertThat(document.lines()).contains(line);
  }
}
