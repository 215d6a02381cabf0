package io.phial.chaos.claims.security;

import com.hazelcast.config.Config;
import com.hazelcast.core.Hazelcast;
import io.phial.Endpoint;
import io.phial.membership.wire.AesGcmSeal;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.Frame;
import io.phial.membership.wire.FrameCodec;
import io.phial.membership.wire.GossipRefusalReply;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.ReplayGuard;
import io.phial.membership.wire.ValueSeal;
import java.io.IOException;
import java.net.DatagramSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Attacks on the ports between nodes: gossip, Hazelcast and the bus. */
final class PeerPortAttacks {
  private static final String CLUSTER = "phial";
  private static final String HUGE_LENGTH = RawClients.bytes(0x7f, 0, 0, 0);

  /** Length, version, codec, mode, address, no reply address, sender, no headers. */
  private static final String BUS_PING =
      RawClients.bytes(
          0, 0, 0, 21, 2, 1, 0, 0, 0, 0, 1, 'a', 0, 0, 0, 0, 0, 0, 0, 1, 's', 0, 0, 0, 4);

  private PeerPortAttacks() {}

  /** True if Hazelcast or the bus answers the greeting of a peer with these keys, or with none. */
  static boolean answers(RawClients wire, int port, @Nullable KeyRing keys) {
    String proof = "";
    if (keys != null) {
      ValueSeal seal = new ValueSeal(CLUSTER, new CurrentKeyRing(keys, System::nanoTime));
      String purpose = "connection to " + wire.node() + " port " + port;
      proof = new String(seal.seal(purpose, 0, new byte[0]), StandardCharsets.ISO_8859_1);
    }
    // The unfinished packet makes the greeting longer than a proof, so a refusal comes at once.
    String hazelcast = hazelcastPacket(RawClients.bytes(0, 0, 1, 0));
    return !wire.talk(port, proof + (port == RawClients.BUS ? BUS_PING.repeat(2) : hazelcast))
        .isEmpty();
  }

  private static String hazelcastPacket(String length) {
    return "HZC" + RawClients.bytes(4, 0, 0, 0, 0, 0, 0) + length + "x".repeat(64);
  }

  /** True if gossip answers an inquiry that is sealed with these keys, or is plain. */
  static boolean gossips(RawClients wire, @Nullable KeyRing keys) {
    Endpoint nowhere = new Endpoint("127.0.0.1", 9);
    NodeInfo info = new NodeInfo("intruder", "", nowhere, nowhere, nowhere, nowhere, 1);
    byte[] inquiry = encode(new Frame.Inquiry(new Frame.SenderId("intruder", 1, 1), info), keys);
    try (DatagramSocket socket = new DatagramSocket()) {
      return GossipRefusalReply.decode(wire.ask(socket, RawClients.GOSSIP, inquiry)) == null;
    } catch (IOException e) {
      return false;
    }
  }

  private static byte[] encode(Frame frame, @Nullable KeyRing keys) {
    FrameCodec codec =
        keys == null
            ? new FrameCodec(CLUSTER)
            : new FrameCodec(
                CLUSTER, new AesGcmSeal(CLUSTER, keys, System::nanoTime, new ReplayGuard()));
    ByteBuffer buffer = ByteBuffer.allocate(FrameCodec.DATAGRAM_BYTES_MAX);
    return Arrays.copyOf(buffer.array(), codec.encode(frame, buffer));
  }

  /** Announces frames of 2 GB, and says goodbye in the name of a node. */
  static void damage(RawClients wire) {
    wire.talk(RawClients.HAZELCAST, hazelcastPacket(HUGE_LENGTH));
    wire.talk(RawClients.BUS, HUGE_LENGTH + "x".repeat(1 << 20));
    wire.talk(RawClients.GOSSIP, HUGE_LENGTH + "x".repeat(1 << 20));
    long now = System.currentTimeMillis() / 1_000;
    wire.send(RawClients.GOSSIP, encode(new Frame.Leave(new Frame.SenderId("n1", now, now)), null));
  }

  /** True if a real Hazelcast member with this cluster name gets in. */
  static boolean joins(String name, String ownAddress, List<String> nodes) {
    Config config =
        new Config()
            .setClusterName(name)
            .setProperty("hazelcast.local.localAddress", ownAddress)
            .setProperty("hazelcast.phone.home.enabled", "false")
            .setProperty("hazelcast.logging.type", "none")
            .setProperty("hazelcast.max.join.seconds", "10");
    var join = config.getAdvancedNetworkConfig().setEnabled(true).getJoin().getTcpIpConfig();
    nodes.forEach(node -> join.setEnabled(true).addMember(node + ":" + RawClients.HAZELCAST));
    try {
      return Hazelcast.newHazelcastInstance(config).getCluster().getMembers().size() > 1;
    } catch (IllegalStateException e) {
      return false; // it gave up
    } finally {
      Hazelcast.shutdownAll();
    }
  }
}
