package io.phial.node.store;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.HazelcastInstanceAware;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** An operation on a {@link RecordGroup}. It uses the keys of the member on which it runs. */
abstract class SealedOperation implements HazelcastInstanceAware, SerializableFactory.Identified {
  /** The name of the {@link ClusterSeal} in Hazelcast's user context. */
  static final String SEAL = "phial.seal";

  private @Nullable HazelcastInstance hazelcast;

  @Override
  public final void setHazelcastInstance(HazelcastInstance instance) {
    hazelcast = instance;
  }

  final ClusterSeal seal() {
    return (ClusterSeal) Objects.requireNonNull(member().getUserContext().get(SEAL));
  }

  final long clusterMillis() {
    return member().getCluster().getClusterTime();
  }

  private HazelcastInstance member() {
    return Objects.requireNonNull(hazelcast);
  }
}
