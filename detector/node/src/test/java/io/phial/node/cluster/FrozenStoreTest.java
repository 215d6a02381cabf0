package io.phial.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.hazelcast.config.Config;
import com.hazelcast.instance.BuildInfoProvider;
import com.hazelcast.internal.serialization.SerializationService;
import com.hazelcast.internal.serialization.impl.DefaultSerializationServiceBuilder;
import com.hazelcast.version.MemberVersion;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.util.NetUtil;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.KeyRing;
import io.phial.testkit.Frozen;
import io.vertx.core.buffer.Buffer;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** What a node must have in common with 0.3.0 to share its Hazelcast cluster. */
class FrozenStoreTest {
  private static final Frozen FROZEN = Frozen.read("store-0.3.0.txt");
  private static final String KEYS =
      "cluster:00112233445566778899aabbccddeeff\n7:AAECAwQFBgcICQoLDA0ODw==";

  private final byte[] value = {1, 2};
  private final ClusterMeters meters = new ClusterMeters(new SimpleMeterRegistry());
  private final ClusterSeal seal =
      new ClusterSeal(
          "phial", "127.0.0.1", new CurrentKeyRing(KeyRing.parse(KEYS), () -> 5), meters);
  private final Config config =
      HazelcastSettings.config(
          ClusterFixture.options("n1", "phial", "127.0.0.1", 5701, List.of("127.0.0.1:5701")),
          1,
          seal,
          new ViewChangeNotifier(null),
          new HazelcastSeedResolver(List.of(), peer -> true));

  /** No format level helps with these: Hazelcast refuses the member. */
  @Test
  void shouldKeepWhatHazelcastComparesAtAJoin() {
    String version = BuildInfoProvider.getBuildInfo().getVersion();
    FROZEN.check("hazelcast-version", MemberVersion.of(version).asVersion());
    FROZEN.check("partitions", config.getProperty("hazelcast.partition.count"));
    FROZEN.check("partition-groups", config.getPartitionGroupConfig().isEnabled());
    FROZEN.check("cluster-name", config.getClusterName());
  }

  @Test
  void shouldKeepNames() {
    FROZEN.check("maps", new TreeSet<>(config.getMapConfigs().keySet()));
    FROZEN.check("view-key", HazelcastSettings.VIEW_KEY);
    FROZEN.check(
        "attributes", new TreeSet<>(config.getMemberAttributeConfig().getAttributes().keySet()));
  }

  @Test
  void shouldKeepEveryObjectThatHazelcastSends() {
    SerializationService service =
        new DefaultSerializationServiceBuilder().setConfig(config.getSerializationConfig()).build();
    List<SerializableFactory.Identified> all =
        List.of(
            new ViewCompareAndSet(3, value), new HigherVersionMergePolicy(), new ViewEpochReader());
    for (SerializableFactory.Identified object : all) {
      FROZEN.bytes("object-" + object.getClassId(), service.toData(object).toByteArray());
      Object read = service.toObject(service.toData(object));
      assertThat(read).usingRecursiveComparison().isEqualTo(object);
    }
    assertThatIllegalArgumentException()
        .as("a type without an example")
        .isThrownBy(() -> new SerializableFactory().create(SerializableFactory.VIEW_EPOCH + 1));
  }

  @Test
  void shouldKeepValuesFramesAndProofs() {
    FROZEN.bytes("value-plain", VersionedBytes.pack(3, value));
    byte[] sealed = FROZEN.bytes("value-sealed", seal.pack("map", "key", 3, value));
    assertThat(seal.unpack("map", "key", sealed)).isEqualTo(value);

    BusFrame frame = new BusFrame("name", Buffer.buffer(value));
    Buffer question = seal.bus().seal("place", frame.encode());
    FROZEN.bytes("bus-plain", frame.encode().getBytes());
    FROZEN.bytes("bus-sealed", question.getBytes());
    FROZEN.check("bus-answer-place", seal.bus().answerTo(question));
    assertThat(BusFrame.decode(seal.bus().open("place", question))).isEqualTo(frame);

    byte[] proof =
        FROZEN.bytes(
            "proof",
            seal.authenticator()
                .greeting(
                    new InetSocketAddress(
                        NetUtil.createInetAddressFromIpAddressString("10.0.0.1"), 5701)));
    FROZEN.bytes("proof-answer", seal.authenticator().answer(proof));
  }
}
