package io.phial.membership.wire;

import io.phial.Endpoint;
import io.phial.common.MalformedFrameException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Generates valid frames from a seed. */
final class RandomFrames {
  private static final String ID =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

  private final Random random;

  RandomFrames(long seed) {
    random = new Random(seed);
  }

  Frame next() {
    return switch (random.nextInt(15)) {
      case 0 -> beat();
      case 1 ->
          new Frame.Echo(senderId(), number(), hold(), random.nextInt(16), list(4, this::rumour));
      case 2 -> new Frame.Gossip(senderId(), random.nextInt(16), list(64, this::rumour));
      case 3 -> join();
      case 4 -> new Frame.JoinReply(senderId(), list(20, this::state));
      case 5 -> new Frame.Sync(senderId(), random.nextBoolean(), list(300, this::state));
      case 6 -> new Frame.Leave(senderId());
      case 7 -> packet();
      case 8 -> new Frame.Ping(senderId(), random.nextBoolean());
      case 14 ->
          new Frame.PingRequest(senderId(), random.nextBoolean(), list(100, random::nextLong));
      case 9 -> new Frame.Digest(senderId(), random.nextLong());
      case 10 -> shortBeat();
      case 11 -> {
        Frame.SenderId from = senderId();
        yield new Frame.Inquiry(from, node(from.id()));
      }
      case 12 -> {
        Frame.SenderId from = senderId();
        NodeInfo holder = random.nextBoolean() ? node(id()) : null;
        yield new Frame.InquiryReply(from, node(from.id()), holder);
      }
      default -> new Frame.Hello(random.nextBoolean());
    };
  }

  Rumour rumour() {
    AccusationKind kind = random.nextBoolean() ? AccusationKind.REFUSED : AccusationKind.SILENCE;
    double phi = random.nextInt(2000) / 100.0;
    return switch (random.nextInt(6)) {
      case 0 -> {
        Frame.SenderId shortName = senderId();
        yield new Rumour.Alive(node(id()), shortName.birth(), shortName.incarnation());
      }
      case 1 ->
          new Rumour.Verdict(
              id(),
              number(),
              standing(1 + random.nextInt(3)),
              phi,
              random.nextInt(1000),
              kind,
              number());
      case 2 -> new Rumour.Accusation(id(), number(), id(), kind, phi, number() / 2 - 1, number());
      case 3 -> new Rumour.Vouch(id(), number(), id(), number());
      case 4 ->
          new Rumour.Lossy(
              id(), number(), id(), number(), random.nextInt(1000), random.nextInt(101));
      default -> new Rumour.ProbeRequest(id(), number(), id());
    };
  }

  private Frame beat() {
    boolean echo = random.nextBoolean();
    return new Frame.Beat(
        senderId(),
        number(),
        random.nextInt(86_400_000) * 1_000_000L,
        echo ? number() : -1,
        echo ? hold() : 0,
        random.nextInt(16),
        list(3, this::rumour));
  }

  private Frame shortBeat() {
    boolean echo = random.nextBoolean();
    return new Frame.ShortBeat(
        random.nextInt(),
        random.nextInt(0x10000),
        echo ? random.nextInt(0x100) : -1,
        echo ? random.nextInt(0x10000) * 64_000L : 0,
        random.nextInt(16),
        random.nextBoolean(),
        list(3, this::rumour));
  }

  private Frame join() {
    Frame.SenderId from = senderId();
    return new Frame.Join(from, node(from.id()));
  }

  private Frame packet() {
    byte[] messages = new byte[random.nextInt(500)];
    random.nextBytes(messages);
    var batch =
        new StreamPacket.Batch(
            number(), random.nextLong(), number(), random.nextBoolean(), ByteBuffer.wrap(messages));
    return new StreamPacket(
        id(),
        id(),
        random.nextBoolean() ? id() : null,
        number(),
        number(),
        number(),
        random.nextLong(),
        random.nextLong(),
        random.nextBoolean() ? batch : null);
  }

  private RosterSyncEntry state() {
    Frame.SenderId shortName = senderId();
    GossipedNodeState standing = standing(random.nextInt(4));
    AccusationKind evidence =
        random.nextBoolean() ? AccusationKind.SILENCE : AccusationKind.REFUSED;
    return new RosterSyncEntry(
        node(shortName.id()), shortName.birth(), shortName.incarnation(), standing, evidence);
  }

  private NodeInfo node(String id) {
    Endpoint gossip = endpoint();
    boolean same = random.nextBoolean();
    return new NodeInfo(
        id,
        random.nextBoolean() ? "" : "zone " + random.nextInt(9),
        gossip,
        same ? gossip : endpoint(),
        same ? gossip : endpoint(),
        same ? gossip : endpoint(),
        1 + random.nextInt(1000));
  }

  private Endpoint endpoint() {
    String host =
        switch (random.nextInt(4)) {
          case 0 -> "fe80::" + random.nextInt(9999) + "%eth0";
          case 1 -> "010.1.2.3";
          case 2 -> "256.1.2.3";
          default -> random.nextInt(256) + ".0." + random.nextInt(256) + ".255";
        };
    return new Endpoint(host, 1 + random.nextInt(65535));
  }

  private Frame.SenderId senderId() {
    long incarnation = number();
    return new Frame.SenderId(
        id(), incarnation - random.nextInt(100) % (incarnation + 1), incarnation);
  }

  private static GossipedNodeState standing(int code) {
    try {
      return GossipedNodeState.of(code);
    } catch (MalformedFrameException e) {
      throw new AssertionError(e);
    }
  }

  private String id() {
    StringBuilder id = new StringBuilder();
    for (int i = random.nextInt(64); i >= 0; i--) {
      id.append(ID.charAt(random.nextInt(ID.length())));
    }
    return id.toString();
  }

  private long number() {
    return random.nextLong() >>> (1 + random.nextInt(63));
  }

  private long hold() {
    return random.nextInt(1_000_000_000) * 1000L;
  }

  private <T> List<T> list(int max, Supplier<T> element) {
    return Stream.generate(element).limit(random.nextInt(max + 1)).toList();
  }
}
