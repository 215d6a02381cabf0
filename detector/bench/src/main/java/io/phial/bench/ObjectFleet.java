package io.phial.bench;

import io.phial.phi.model.PeerPhi;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.cassandra.gms.ArrivalWindows;
import org.apache.pekko.remote.FailureDetector;
import org.apache.pekko.remote.PhiAccrualFailureDetector;
import scala.concurrent.duration.FiniteDuration;

/**
 * A fleet with one detector object per client.
 *
 * @param <D> the detector of one client
 */
final class ObjectFleet<D> implements Fleet {
  /** Records a beat and returns phi at a later time. */
  private interface Step<D> {
    double beat(D detector, long nanos, long laterNanos);
  }

  /** A virtual clock in milliseconds, the unit of Pekko's detector. */
  private static final class PekkoClock extends FailureDetector.Clock {
    private long nowMillis;

    @Override
    public Object apply() {
      return nowMillis;
    }

    @Override
    public long apply$mcJ$sp() {
      return nowMillis;
    }
  }

  private final Object[] detectors;
  private final Map<String, Object> byId = new ConcurrentHashMap<>();
  private final Step<D> step;

  private ObjectFleet(int clients, Supplier<D> create, Step<D> step) {
    this.step = step;
    detectors = new Object[clients];
    Arrays.setAll(detectors, client -> byId.computeIfAbsent(Fleet.id(client), id -> create.get()));
  }

  /** Phial's estimate for one client, without a shard or verdicts. */
  static Fleet phial() {
    long[] sequence = new long[1];
    return new ObjectFleet<>(
        1,
        () -> new PeerPhi(SECOND, SECOND),
        (estimate, nanos, laterNanos) -> {
          estimate.onBeat(++sequence[0], nanos);
          return estimate.phi(laterNanos);
        });
  }

  static Fleet cassandra(int clients) {
    return new ObjectFleet<>(clients, () -> ArrivalWindows.create(WINDOW), ArrivalWindows::beat);
  }

  /** Threshold 8, at least 100 ms of deviation, and 3 s of acceptable pause. */
  static Fleet hazelcast(int clients) {
    return new ObjectFleet<>(
        clients,
        () ->
            new com.hazelcast.internal.cluster.fd.PhiAccrualFailureDetector(
                8, WINDOW, 100, 3_000, 1_000),
        (detector, nanos, laterNanos) -> {
          detector.heartbeat(nanos / 1_000_000);
          return detector.suspicionLevel(laterNanos / 1_000_000);
        });
  }

  /** The same settings as for {@link #hazelcast}. */
  static Fleet pekko(int clients) {
    PekkoClock clock = new PekkoClock();
    FiniteDuration first = FiniteDuration.fromNanos(SECOND);
    FiniteDuration deviation = FiniteDuration.fromNanos(SECOND / 10);
    FiniteDuration pause = FiniteDuration.fromNanos(3 * SECOND);
    return new ObjectFleet<>(
        clients,
        () -> new PhiAccrualFailureDetector(8, WINDOW, deviation, pause, first, clock),
        (detector, nanos, laterNanos) -> {
          clock.nowMillis = nanos / 1_000_000;
          detector.heartbeat();
          clock.nowMillis = laterNanos / 1_000_000;
          return detector.phi();
        });
  }

  @Override
  @SuppressWarnings("unchecked") // the array holds only what the supplier created
  public double beat(int client, long nanos, long laterNanos) {
    return step.beat((D) detectors[client], nanos, laterNanos);
  }

  @Override
  public Object memory() {
    return byId;
  }
}
