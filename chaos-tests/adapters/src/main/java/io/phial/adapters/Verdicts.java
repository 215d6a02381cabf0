package io.phial.adapters;

import java.io.PrintStream;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Prints a JSON line for each member whose state has changed. Thread-safe. */
final class Verdicts {
  private final PrintStream out;
  private final Map<String, String> printed = new HashMap<>();

  Verdicts(PrintStream out) {
    this.out = out;
  }

  /** Takes the whole view of a library that does not expose suspicion. */
  void onView(Collection<String> alive) {
    onView(alive, List.of());
  }

  /**
   * Takes a whole view. Members that were in an earlier one and are missing now are dead. A name in
   * both collections is alive: the member has restarted and its old incarnation is still listed.
   */
  synchronized void onView(Collection<String> alive, Collection<String> suspect) {
    Map<String, String> states = new TreeMap<>();
    printed.keySet().forEach(name -> states.put(name, "dead"));
    suspect.forEach(name -> states.put(name, "suspect"));
    alive.forEach(name -> states.put(name, "alive"));
    states.forEach((name, state) -> {
      if (!state.equals(printed.put(name, state))) {
        out.println("{\"member\":\"" + name + "\",\"state\":\"" + state + "\"}");
      }
    });
  }
}
