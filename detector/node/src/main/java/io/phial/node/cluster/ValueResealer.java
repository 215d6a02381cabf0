package io.phial.node.cluster;

import com.hazelcast.map.IMap;
import io.phial.membership.wire.KeyRing;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Re-encrypts this member's values with the first key during a rotation, so that the other keys can
 * be removed safely. Runs one pass per second, and slows down after several clean passes. A gauge
 * shows the remaining values.
 */
final class ValueResealer {
  private static final Logger LOG = LoggerFactory.getLogger(ValueResealer.class);
  private static final int PASS_MILLIS = 1_000;

  /** Values encrypted before the key change may still be in flight. */
  private static final int CLEAN_PASSES = 5;

  /** A second key may stay indefinitely. Once all is clean, check only every this many turns. */
  private static final int TURNS_PER_PASS_MAX = 10;

  private final ClusterSeal seal;
  private final ClusterThreads threads;
  private final Supplier<@Nullable HazelcastSession> joined;
  private @Nullable HazelcastSession lastSession;
  private volatile @Nullable KeyRing ring;
  private volatile int clean;
  private volatile int found;
  private int turns;

  ValueResealer(
      ClusterSeal seal,
      ClusterMeters meters,
      ClusterThreads threads,
      Supplier<@Nullable HazelcastSession> joined) {
    this.seal = seal;
    this.threads = threads;
    this.joined = joined;
    meters.gauge("values_old_key", this::left);
  }

  void start() {
    var _ =
        threads
            .timer()
            .scheduleWithFixedDelay(this::turn, PASS_MILLIS, PASS_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Returns the number of values left. Reports 0 only after enough clean passes. */
  private int left() {
    KeyRing now = seal.changing();
    return now == null || isClean(now) ? 0 : Math.max(1, found);
  }

  private boolean isClean(KeyRing now) {
    return Objects.equals(now, ring) && clean >= CLEAN_PASSES;
  }

  private void turn() {
    KeyRing now = seal.changing();
    HazelcastSession here = joined.get();
    turns++;
    if (now != null && here != null && (!isClean(now) || turns % TURNS_PER_PASS_MAX == 0)) {
      ClusterThreads.offer(threads.renewal(), () -> pass(now, here));
    }
  }

  private void pass(KeyRing now, HazelcastSession here) {
    try {
      if (!Objects.equals(now, ring) || here != lastSession) {
        clean = 0;
        lastSession = here;
        ring = now;
      }
      found = renew(here.view()) + renew(here.timings());
      clean = found == 0 ? clean + 1 : 0;
    } catch (RuntimeException e) {
      clean = 0;
      LOG.debug("re-encryption failed; retrying in the next pass", e);
    }
  }

  /** Re-encrypts a map's local values that use another key, and returns their number. */
  private int renew(IMap<String, byte[]> map) {
    Set<String> keys = Set.copyOf(map.localKeySet(entry -> !seal.isCurrent(entry.getValue())));
    int renewed = 0;
    for (Map.Entry<String, byte[]> before : map.getAll(keys).entrySet()) {
      Optional<byte[]> after = seal.renew(map.getName(), before.getKey(), before.getValue());
      // A value that has changed meanwhile stays, and the next pass looks at it.
      after.ifPresent(value -> map.replace(before.getKey(), before.getValue(), value));
      renewed += after.isPresent() ? 1 : 0;
    }
    return renewed;
  }
}
