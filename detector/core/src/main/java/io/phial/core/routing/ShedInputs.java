package io.phial.core.routing;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.Nanos;
import io.phial.core.report.Report;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiPredicate;

/** What one node has dropped or refused, until it has told the owners. Not thread-safe. */
final class ShedInputs {
  private static final long GAP_NANOS = 200 * MILLI;

  private record Key(String owner, Report.Input input) {}

  private record Time(long sinceNanos, long untilNanos) {}

  private final Map<Key, Time> untold = new LinkedHashMap<>();
  private long toldNanos;

  ShedInputs(long nowNanos) {
    toldNanos = nowNanos - GAP_NANOS;
  }

  void add(String owner, Report.Input input, long sinceNanos, long untilNanos) {
    untold.merge(
        new Key(owner, input),
        new Time(sinceNanos, untilNanos),
        (one, other) ->
            new Time(
                Nanos.earlier(one.sinceNanos, other.sinceNanos),
                Nanos.later(one.untilNanos, other.untilNanos)));
  }

  /** Offers each report to its node, and keeps those for which the function returns false. */
  void tell(BiPredicate<String, Report.Shed> send, long nowNanos) {
    if (!untold.isEmpty() && nowNanos - toldNanos >= GAP_NANOS) {
      untold
          .entrySet()
          .removeIf(
              it ->
                  send.test(
                      it.getKey().owner,
                      new Report.Shed(
                          it.getKey().input,
                          Math.max(0, nowNanos - it.getValue().sinceNanos),
                          Math.max(0, it.getValue().untilNanos - nowNanos))));
      // A stream that had no room must not vouch for this time before it has told of it.
      toldNanos = untold.isEmpty() ? nowNanos : toldNanos;
    }
  }

  boolean isEmpty() {
    return untold.isEmpty();
  }
}
