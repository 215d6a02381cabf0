package io.phial.chaos.checker;

import io.phial.chaos.checker.Result.Finding;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Leaves faults and clients out of a script for as long as one finding stays. This is delta
 * debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002): in
 * the end, the finding goes if any single part is left out, unless the attempts ran out first.
 */
public final class Shrinker {
  /** A race may vanish whenever any of hundreds of clients is left out. */
  public static final int ATTEMPTS_MAX = 200;

  private final Finding finding;
  private final Function<Script, List<Finding>> play;
  private final Set<List<String>> tried = new HashSet<>();
  private Script smallest;

  private Shrinker(Script script, Finding finding, Function<Script, List<Finding>> play) {
    this.smallest = script;
    this.finding = finding;
    this.play = play;
    tried.add(script.names());
  }

  /**
   * Returns a part of the script that still breaks the same rule for the same client.
   *
   * @param play must give the same findings for the same script
   */
  public static Script shrink(
      Script script, Finding finding, Function<Script, List<Finding>> play) {
    Shrinker shrinker = new Shrinker(script, finding, play);
    Script before;
    do {
      before = shrinker.smallest;
      // The clients go first, because they make each attempt slow.
      shrinker.leaveOut(before.clientNames());
      shrinker.leaveOut(before.faultNames());
    } while (!before.equals(shrinker.smallest));
    return before;
  }

  /** Tries to leave out all of these parts, then each half of them, and so on. */
  private void leaveOut(List<String> names) {
    Set<String> gone = new HashSet<>(names);
    gone.remove(finding.id());
    Script smaller = smallest.only(name -> !gone.contains(name));
    if (tried.size() > ATTEMPTS_MAX) {
      return;
    } else if (tried.add(smaller.names())
        && play.apply(smaller).stream().anyMatch(finding::isLike)) {
      smallest = smaller;
    } else if (names.size() > 1) {
      // What comes late is less likely to be a cause.
      leaveOut(names.subList(names.size() / 2, names.size()));
      leaveOut(names.subList(0, names.size() / 2));
    }
  }
}
