package io.phial.chaos.outage;

import io.phial.harness.ChildProcess;
import java.util.List;

/**
 * The clients of one {@code phial-chaos bench} process.
 *
 * @param prefix of their ids, which end in a number
 * @param count of all clients
 * @param victims how many of them {@link #crashVictims} stops
 */
record BenchClients(String prefix, int count, int victims) {
  /** Returns the arguments of the bench command. */
  List<String> args(String protocol, String interval) {
    return List.of(
        "--protocol=" + protocol,
        "--interval=" + interval,
        "--clients=" + count,
        "--id-prefix=" + prefix,
        "--duration=1h");
  }

  /** Returns how many clients are not victims. */
  int survivors() {
    return count - victims;
  }

  /** Stops the victims without a goodbye. */
  void crashVictims(ChildProcess bench) {
    bench.tell("abandon " + survivors() + " " + count);
  }

  /** True if this id belongs to a survivor. */
  boolean isSurvivor(String id) {
    return id.startsWith(prefix) && !isVictim(id);
  }

  /** True if this id belongs to a victim. */
  boolean isVictim(String id) {
    return id.startsWith(prefix) && Integer.parseInt(id.substring(prefix.length())) >= survivors();
  }
}
