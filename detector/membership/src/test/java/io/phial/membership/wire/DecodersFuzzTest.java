package io.phial.membership.wire;

import io.phial.Endpoint;
import io.phial.common.MalformedFrameException;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.BeatLine;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.ClientTraitsText;
import io.phial.protocol.LineParser;
import io.phial.protocol.LineParserListener;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.SessionKey;
import io.phial.protocol.SessionMasterSecret;
import io.phial.testkit.Fuzz;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Decoders accept input or throw a declared exception, and never trust a length field. */
class DecodersFuzzTest {
  private static final FrameCodec PLAIN = new FrameCodec("fuzz");
  private static final SessionKey KEY = SessionMasterSecret.of(new byte[16]).keyOf(0x12345678);

  private static byte[] body(Frame frame) {
    ByteBuffer out = ByteBuffer.allocate(FrameCodec.STREAM_BYTES_MAX);
    FrameBodyCodec.write(frame, out);
    return Arrays.copyOf(out.array(), out.position());
  }

  /** Fuzzes authenticated content: a bug in one node must not break the others. */
  @Property(tries = 20_000)
  void shouldReadFramesOfNodesOrRefuseThem(@ForAll long seed) {
    RandomFrames frames = new RandomFrames(seed);
    List<byte[]> valid = List.of(body(frames.next()), body(frames.next()));
    Fuzz.check(
        new Fuzz(seed).bytes(valid),
        bytes -> FrameBodyCodec.read(ByteBuffer.wrap(bytes)),
        MalformedFrameException.class);
  }

  @Property(tries = 5_000)
  void shouldOpenSealsOrRefuseThem(@ForAll long seed) {
    ByteBuffer out = ByteBuffer.allocate(FrameCodec.STREAM_BYTES_MAX);
    int length = PLAIN.encode(new RandomFrames(seed).next(), out);
    List<byte[]> valid = List.of(Arrays.copyOf(out.array(), length));
    Fuzz.check(
        new Fuzz(seed).bytes(valid),
        bytes -> PLAIN.decode(ByteBuffer.wrap(bytes)),
        MalformedFrameException.class);
  }

  @Property(tries = 5_000)
  void shouldOpenEncryptedSealsOrRefuseThem(@ForAll long seed) {
    ByteBuffer out = ByteBuffer.allocate(FrameCodec.STREAM_BYTES_MAX);
    int length = sealed(seed).encode(new RandomFrames(seed).next(), out);
    List<byte[]> valid = List.of(Arrays.copyOf(out.array(), length));
    FrameCodec reader = sealed(seed + 1);
    Fuzz.check(
        new Fuzz(seed).bytes(valid),
        bytes -> reader.decode(ByteBuffer.wrap(bytes)),
        MalformedFrameException.class);
  }

  private static FrameCodec sealed(long salt) {
    KeyRing ring = KeyRing.of(1, new byte[16]);
    return new FrameCodec("fuzz", new AesGcmSeal("fuzz", ring, () -> salt, new ReplayGuard()));
  }

  /** Fuzzes input from files, users and other nodes. */
  @Property(tries = 10_000)
  void shouldReadKeysAndAddressesOrRefuseThem(@ForAll long seed) {
    List<byte[]> valid = new ArrayList<>();
    for (String text :
        List.of(
            "1: AAAAAAAAAAAAAAAAAAAAAA==, 2:AAAAAAAAAAAAAAAAAAAAAA== # old\n",
            "10.0.0.1:7070",
            "[::1]:7070")) {
      valid.add(text.getBytes(StandardCharsets.US_ASCII));
    }
    byte[] harmful = new Fuzz(seed).bytes(valid);
    Fuzz.check(
        harmful,
        bytes -> {
          KeyRing ring = KeyRing.parse(new String(bytes, StandardCharsets.UTF_8));
          ring.keys().forEach(key -> SessionKey.read(key.bytes(), 0));
        },
        IllegalArgumentException.class);
    Fuzz.check(
        harmful,
        bytes -> {
          String host = Endpoint.parse(new String(bytes, StandardCharsets.UTF_8)).host();
          ClientTraitsText.parse("profile", host);
          ClientTraitsText.parse("nat", host);
        },
        IllegalArgumentException.class);
  }

  @Property(tries = 20_000)
  void shouldReadDatagramsOfClientsAndNodesOrPassThemOver(@ForAll long seed) {
    RegistrationMessage.Hello hello =
        new RegistrationMessage.Hello(
            seed,
            5,
            7,
            1_000,
            "sensor-1",
            new ClientTraits("im", ClientTraits.Mode.BACKGROUND, 240));
    List<byte[]> valid =
        List.of(
            hello.encode(),
            new RegistrationMessage.Challenge(seed, 3).encode(),
            new RegistrationMessage.Welcome(seed, 9, KEY, 1_000, 400).encode(),
            new RegistrationMessage.Refused(seed, 500, "busy").encode(),
            BeatCodec.beat(KEY, 0x12345678, 7),
            BeatCodec.beat(KEY, 0x12345678, 7, new byte[] {1, 2, 3, 4}),
            BeatCodec.announcement(KEY, 0x12345678, 7, 60_000),
            BeatCodec.goodbye(KEY, 0x12345678, 8),
            BeatCodec.checks(KEY, 0x12345678, 7, new CheckResults(120, 5, 1_000, "503")),
            BeatCodec.ack(KEY, 0x12345678, 7, 3, 5_000));
    Fuzz.check(new Fuzz(seed).bytes(valid), DecodersFuzzTest::readDatagram);
  }

  private static void readDatagram(byte[] bytes) {
    BeatCodec.Kind kind = BeatCodec.kindOf(bytes, bytes.length);
    if (kind == BeatCodec.Kind.REGISTRATION) {
      RegistrationMessage.decode(bytes, bytes.length);
    } else if (kind != BeatCodec.Kind.MALFORMED) {
      BeatCodec.isAuthentic(kind, KEY, bytes, bytes.length);
      if (kind == BeatCodec.Kind.CHECKS) {
        BeatCodec.results(bytes);
      }
      BeatCodec.isQuietBeat(KEY, bytes);
      BeatCodec.silenceMillis(KEY, bytes, bytes.length);
      BeatCodec.readAck(KEY, BeatCodec.counter(bytes), bytes, bytes.length);
    }
  }

  @Property(tries = 10_000)
  void shouldReadLinesOrSayWhatIsWrong(@ForAll long seed) {
    List<byte[]> valid = new ArrayList<>();
    for (String line :
        List.of(
            "HEARTBEAT a interval=30s incarnation=7 payload=x can=ping,moved,interval\n",
            "HEARTBEAT quiet=5m profile=im mode=background nat=240s\n",
            "HEARTBEATHEARTBEAT\r\n...",
            "PING\nPONG\n\n",
            "CHECKS count=120 failed=5 period=1s reason=503\n",
            "GONE exit code 1\n",
            "BYE\n")) {
      valid.add(line.getBytes(StandardCharsets.US_ASCII));
    }
    Fuzz.check(
        new Fuzz(seed).bytes(valid),
        bytes -> new LineParser(8).accept(bytes, 0, bytes.length, new IgnoringSink()));
  }

  private static final class IgnoringSink implements LineParserListener {
    @Override
    public void onBeat() {}

    @Override
    public void onShortBeat() {}

    @Override
    public void onPong() {}

    @Override
    public void onLineEnd() {}

    @Override
    public void onBeatLine(BeatLine line, boolean acked) {}

    @Override
    public void onPing() {}

    @Override
    public void onGoodbye(String reason) {}

    @Override
    public void onGone(String how) {}

    @Override
    public void onError(String reason, boolean oversized) {}
  }
}
