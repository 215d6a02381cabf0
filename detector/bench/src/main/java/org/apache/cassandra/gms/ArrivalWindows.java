package org.apache.cassandra.gms;

import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.function.Supplier;
import org.apache.cassandra.config.DatabaseDescriptor;

/**
 * Exposes Cassandra's package-private detector to the benchmarks. Cassandra needs a node-wide
 * detector during class loading, so this class installs a stub.
 */
@SuppressWarnings("auxiliaryclass") // the detector has no file of its own
public final class ArrivalWindows {
  static {
    Object nothing =
        Proxy.newProxyInstance(
            ArrivalWindows.class.getClassLoader(),
            new Class<?>[] {IFailureDetector.class},
            (proxy, method, arguments) -> null);
    Supplier<Object> supplier = () -> nothing;
    try {
      Field field = DatabaseDescriptor.class.getDeclaredField("newFailureDetector");
      field.setAccessible(true);
      field.set(null, supplier);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private ArrivalWindows() {}

  /** Creates an {@code ArrivalWindow} with this many samples. */
  public static Object create(int size) {
    return new ArrivalWindow(size);
  }

  /** Returns the value that Cassandra compares with its phi_convict_threshold. */
  public static double phi(Object window, long nanos) {
    return ((ArrivalWindow) window).phi(nanos) / Math.log(10);
  }

  /** Records a beat, and returns the suspicion at a later time as Cassandra computes it. */
  @SuppressWarnings("NullAway") // Cassandra uses the address only in a log line.
  public static double beat(Object window, long nanos, long laterNanos) {
    ((ArrivalWindow) window).add(nanos, null);
    return ((ArrivalWindow) window).phi(laterNanos);
  }
}
