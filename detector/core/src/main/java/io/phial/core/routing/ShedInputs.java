package io.phial.core.routing;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.Nanos;
import io.phial.core.report.Report;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/** What one node has dropped or refused, until it has told the owners. Not thread-safe. */
final class ShedInputs {
  private static final long GAP_NANOS = 200 * MILLI;

  /** For each owner. */
  private static final int IDS_MAX = 16_384;

  private record Key(String owner, Report.Input input) {}

  private record Time(long sinceNanos, long untilNanos) {}

  private final Map<Key, Time> untold = new LinkedHashMap<>();
  private final Map<Key, List<String>> refused = new HashMap<>();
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

  /** If too many are unreported, their owner must wait for all its datagram clients instead. */
  void addRefused(String owner, String id, long untilNanos, long nowNanos) {
    var input = Report.Input.REGISTRATIONS;
    List<String> ids = refused.computeIfAbsent(new Key(owner, input), first -> new ArrayList<>());
    boolean isNamed = ids.size() < IDS_MAX && ids.add(id);
    add(owner, isNamed ? input : Report.Input.DATAGRAMS, nowNanos, untilNanos);
  }

  /** Offers each report to its node, and keeps those for which the function returns false. */
  void tell(BiPredicate<String, Report.Shed> send, long nowNanos) {
    if (!untold.isEmpty() && nowNanos - toldNanos >= GAP_NANOS) {
      untold.entrySet().removeIf(it -> tell(it.getKey(), it.getValue(), send, nowNanos));
      // A stream that was full must not advance its watermark until it has reported the drops.
      toldNanos = untold.isEmpty() ? nowNanos : toldNanos;
    }
  }

  private boolean tell(Key key, Time time, BiPredicate<String, Report.Shed> send, long nowNanos) {
    List<String> ids = refused.getOrDefault(key, new ArrayList<>());
    long agoNanos = Math.max(0, nowNanos - time.sinceNanos);
    long waitNanos = Math.max(0, time.untilNanos - nowNanos);
    do {
      List<String> some = ids.subList(Math.max(0, ids.size() - Report.Shed.IDS_MAX), ids.size());
      if (!send.test(
          key.owner, new Report.Shed(key.input, agoNanos, waitNanos, List.copyOf(some)))) {
        return false;
      }
      some.clear();
    } while (!ids.isEmpty());
    refused.remove(key);
    return true;
  }

  boolean isEmpty() {
    return untold.isEmpty();
  }
}
