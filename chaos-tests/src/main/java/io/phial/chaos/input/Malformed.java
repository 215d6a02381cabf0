package io.phial.chaos.input;

import static io.phial.testkit.Mqtt.joined;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Makes malformed input for the formats in {@code docs/reference/protocol.md}. Consecutive numbers
 * give every kind in turn. The same seed makes the same bytes. Not thread-safe.
 */
public final class Malformed {
  /** The kernel rejects datagrams much larger than this. */
  private static final int DATAGRAM_BYTES_MAX = 60_000;

  private static final int BEAT_BYTES = 10;
  private static final String OTHER_PROTOCOL = "GET / HTTP/1.1\r\n\r\n";
  private static final String HOST = " HTTP/1.1\r\nHost: localhost\r\n";
  private static final List<String> BAD_ARGUMENTS =
      List.of(
          "a".repeat(129),
          "tcp:1.2.3.4:5",
          "stranger interval=0s",
          "stranger interval=99999999999999999999s",
          "stranger interval=-1s",
          "stranger incarnation=-1",
          "stranger incarnation=99999999999999999999",
          "stranger =x",
          "stranger two",
          "\u0000\u0001\u00ff",
          "a b c d e f g h i j k l m n o p q r s");
  private static final List<String> ODD_REQUESTS =
      List.of(
          "GET / HTTP/9.9\r\nHost: localhost\r\n\r\n",
          "GET\r\n\r\n",
          "\r\n\r\n\r\n",
          "BREW /v1/clients" + HOST + "\r\n",
          "DELETE /v1/clients/somebody" + HOST + "\r\n",
          "GET /v1/clients?limit=-1" + HOST + "\r\n",
          "GET /v1/clients?limit=99999999999999999999" + HOST + "\r\n",
          "GET /v1/clients?verdict=NONSENSE" + HOST + "\r\n",
          "GET /v1/clients?after=%zz" + HOST + "\r\n",
          "GET /v1/clients/%00%ff%zz" + HOST + "\r\n",
          "GET /../../../../etc/hostname" + HOST + "\r\n",
          "GET /v1/nodes" + HOST + "Content-Length: -5\r\n\r\n",
          "GET /v1/nodes" + HOST + "Content-Length: 5\r\nContent-Length: 6\r\n\r\n12345",
          "POST /v1/nodes" + HOST + "Transfer-Encoding: chunked\r\n\r\nzzz\r\n",
          "POST /v1/clients" + HOST + "Content-Length: 999999999999\r\n\r\nhello",
          "GET /v1/nodes" + HOST + " folded: header\r\nNo colon here\r\n\r\n",
          "GET /v1/events" + HOST + "Last-Event-ID: \u0001\u0002\r\n\r\n",
          "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nnot a frame",
          "GET /v1/events HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\r\n");

  private final SplittableRandom random;

  /** Starts from a seed. */
  public Malformed(long seed) {
    random = new SplittableRandom(seed);
  }

  /** A datagram that is not a beat: none is authentic, and no hello carries a good cookie. */
  public byte[] clientDatagram(int number) {
    byte[] head = joined(ascii("\0\0\0\0PH\1\1"), exactly(16), new byte[8], intBytes(1_000));
    byte[] hello = Arrays.copyOf(joined(head, ascii("\bstranger")), 64);
    return number % 7 == 6 ? exactly(BEAT_BYTES) : datagram(number - number / 7, List.of(hello));
  }

  /** A datagram that is empty, random, oversized, or a damaged copy of a valid one. */
  public byte[] datagram(int number, List<byte[]> valid) {
    byte[] message = oneOf(valid);
    return switch (number % 6) {
      case 0 -> upTo(1_400);
      case 1 -> upTo(BEAT_BYTES - 1);
      case 2 -> truncated(message);
      case 3 -> flipped(message, message.length);
      case 4 -> joined(message, upTo(400));
      default -> exactly(number % 60 == 5 ? DATAGRAM_BYTES_MAX : 0);
    };
  }

  /** The bytes of a client's connection, without a complete heartbeat. */
  public byte[] lines(int number) {
    byte[] line = ascii("HEARTBEAT stranger interval=1s incarnation=7\n");
    return switch (number % 9) {
      case 0 -> upTo(4_096);
      case 1 -> new byte[0];
      case 2 -> truncated(ascii("HEARTBEAT"));
      case 3 -> flipped(line, "HEARTBEAT".length());
      // Cut after the space, because HEARTBEAT alone is a valid beat.
      case 4 -> Arrays.copyOf(line, random.nextInt(11, line.length - 1));
      case 5 -> ascii("HEARTBEAT " + oneOf(BAD_ARGUMENTS) + "\n");
      case 6 -> ascii(printable(number % 18 == 6 ? 1 << 20 : 513));
      case 7 -> ascii("no such word\n".repeat(200));
      default -> ascii(OTHER_PROTOCOL);
    };
  }

  /** The bytes of a gossip connection: nothing, garbage, a wrong length or a damaged frame. */
  public byte[] frames(int number, List<byte[]> valid) {
    byte[] frame = oneOf(valid);
    return switch (number % 8) {
      case 0 -> upTo(4_096);
      case 1 -> new byte[0];
      case 2 -> upTo(Integer.BYTES - 1);
      case 3 -> joined(intBytes(random.nextInt(Integer.MAX_VALUE)), frame);
      case 4 -> intBytes(random.nextInt(-1_000, 0));
      case 5 -> joined(intBytes(frame.length), truncated(frame));
      case 6 -> joined(intBytes(frame.length), flipped(frame, frame.length));
      default -> ascii(OTHER_PROTOCOL);
    };
  }

  /** The bytes of an HTTP connection, without a valid request. */
  public byte[] request(int number) {
    byte[] request = ascii("GET /v1/clients" + HOST + "\r\n");
    return switch (number % 8) {
      case 0 -> upTo(4_096);
      case 1 -> new byte[0];
      case 2 -> truncated(request);
      case 3 -> ascii("GET /v1/nodes" + HOST + "X: " + printable(100_000) + "\r\n\r\n");
      case 4 -> ascii("GET /" + "a".repeat(random.nextInt(10_000, 110_000)) + " HTTP/1.1\r\n\r\n");
      case 5 -> flipped(request, 20);
      default -> ascii(oneOf(ODD_REQUESTS));
    };
  }

  /** The beginning of a valid message: at least one byte, and at least one is missing. */
  byte[] truncated(byte[] valid) {
    return Arrays.copyOf(valid, random.nextInt(1, valid.length));
  }

  /** A valid message with one to eight bits wrong among its first bytes. */
  byte[] flipped(byte[] valid, int firstBytes) {
    byte[] bytes = valid.clone();
    // Flipping a bit twice would leave the message valid, so each flip takes a byte of its own.
    int at = random.nextInt(firstBytes);
    for (int flips = Math.min(random.nextInt(1, 9), firstBytes); flips > 0; flips--) {
      bytes[(at + flips) % firstBytes] ^= (byte) (1 << random.nextInt(8));
    }
    return bytes;
  }

  private byte[] upTo(int bytesMax) {
    return exactly(random.nextInt(1, bytesMax + 1));
  }

  private byte[] exactly(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }

  private String printable(int count) {
    return new String(random.ints(count, ' ', 127).toArray(), 0, count);
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static byte[] intBytes(int value) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
  }

  static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }
}
