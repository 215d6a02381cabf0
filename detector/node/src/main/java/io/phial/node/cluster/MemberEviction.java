package io.phial.node.cluster;

import com.hazelcast.cluster.Member;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceProxy;
import com.hazelcast.internal.cluster.impl.ClusterServiceImpl;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ObjLongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Evicts a dead member from Hazelcast even if its connections are still open.
 *
 * <p>No public API does this, so the class calls the internal {@code suspectMember}. The master
 * then removes the member immediately, and the others mark it as suspect. If the master itself
 * hangs, the oldest member that suspects all older ones takes over. Every survivor must therefore
 * make the call. If the internals change, one warning is logged and Hazelcast's own heartbeat
 * detects the failure up to {@value ClusterOptions#HEARTBEAT_TIMEOUT_SECONDS} s later.
 */
final class MemberEviction {
  /** The internal call. Injectable so that tests can simulate its absence. */
  @FunctionalInterface
  interface Suspicion {
    void suspect(HazelcastInstance hazelcast, Member member, String reason);
  }

  private static final Logger LOG = LoggerFactory.getLogger(MemberEviction.class);

  /** Delays after an eviction. A migration to the lost member takes some time to fail. */
  private static final long[] PAUSE_ENDS_MILLIS = {100, 300, 600, 1_000, 2_000};

  private final Suspicion suspicion;
  private final AtomicBoolean warned = new AtomicBoolean();

  MemberEviction() {
    this(MemberEviction::suspectInternally);
  }

  MemberEviction(Suspicion suspicion) {
    this.suspicion = suspicion;
  }

  /**
   * Evicts the remote members with this node id that joined with an incarnation up to {@code last}.
   * May block on Hazelcast's cluster lock.
   *
   * @param last the last incarnation of the dead node
   * @return how many were suspected
   */
  int evict(HazelcastInstance hazelcast, String nodeId, long last) {
    int suspected = 0;
    for (Member member : hazelcast.getCluster().getMembers()) {
      if (!member.localMember()
          && nodeId.equals(member.getAttribute(HazelcastSettings.NODE_ATTRIBUTE))
          && incarnationOf(member) <= last) {
        suspected += suspect(hazelcast, member, nodeId);
      }
    }
    return suspected;
  }

  /** Returns a member's incarnation at its join; 0 if the member does not report it. */
  private static long incarnationOf(Member member) {
    String told = member.getAttribute(HazelcastSettings.INCARNATION_ATTRIBUTE);
    return told == null ? 0 : Long.parseLong(told);
  }

  private int suspect(HazelcastInstance hazelcast, Member member, String nodeId) {
    try {
      suspicion.suspect(hazelcast, member, "node " + nodeId + " was declared dead by gossip");
      return 1;
    } catch (LinkageError | RuntimeException e) {
      if (warned.compareAndSet(false, true)) {
        LOG.warn(
            "cannot evict a dead member; Hazelcast will detect it with its own heartbeat: {}",
            ClusterException.brief(e));
      }
      return 0;
    }
  }

  /**
   * Ends the three-second pauses that Hazelcast takes after a failed migration, such as one to a
   * dead member. During a pause, that member's data is unreadable.
   *
   * @param later schedules a blocking task with a delay in milliseconds
   */
  void endPauses(HazelcastInstance hazelcast, ObjLongConsumer<Runnable> later) {
    for (long millis : PAUSE_ENDS_MILLIS) {
      later.accept(() -> endPause(hazelcast), millis);
    }
  }

  /** Does nothing when there is no such pause; may block. */
  private static void endPause(HazelcastInstance hazelcast) {
    try {
      ((HazelcastInstanceProxy) hazelcast).getOriginal().node.partitionService.resumeMigration();
    } catch (LinkageError | RuntimeException e) {
      LOG.debug("cannot resume migrations; Hazelcast will resume them after its pause", e);
    }
  }

  private static void suspectInternally(HazelcastInstance hazelcast, Member member, String reason) {
    ClusterServiceImpl service =
        ((HazelcastInstanceProxy) hazelcast).getOriginal().node.getClusterService();
    service.suspectMember(member, reason, true);
  }
}
