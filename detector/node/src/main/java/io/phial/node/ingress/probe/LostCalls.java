package io.phial.node.ingress.probe;

import io.phial.protocol.CallResult;
import io.phial.protocol.CallResult.Outcome;
import io.phial.protocol.CheckResults;
import java.util.List;

/**
 * Tells a target that loses some calls of every node from a node that cannot reach a target. It
 * looks at each <i>gap</i>: a time in which this node's own calls get no answer. Not thread-safe.
 *
 * <p>If the witnesses have both lost a call and got an answer in a short gap, the target is at
 * fault. An outage of the target shows no answer, and a bad way from this node shows no lost call.
 */
final class LostCalls {
  /** The target stays at fault until the witnesses have lost nothing in this many gaps. */
  private static final int GAPS = 16;

  /** By chance, witnesses do better than this node so many times in a row once in 2,500 tries. */
  private static final int OUTDONE_MAX = 8;

  private int gapsLeft;

  // These are about the present gap.
  private boolean hasLost;
  private boolean hasAnswer;
  private boolean wasCutOff;
  private int outdone;

  /** Notes that this node's call got an answer. */
  void onAnswer() {
    if (hasAnswer && !wasCutOff) {
      gapsLeft = hasLost ? GAPS : Math.max(0, gapsLeft - 1);
    }
    hasLost = false;
    hasAnswer = false;
    wasCutOff = false;
    outdone = 0;
  }

  /** Notes that it got none, and what the witnesses got. */
  void onNoAnswer(List<CallResult> witnesses) {
    List<Outcome> outcomes = witnesses.stream().map(CallResult::outcome).toList();
    boolean isAnswered = outcomes.stream().anyMatch(Outcome::isAnswer);
    hasAnswer |= isAnswered;
    hasLost |= outcomes.contains(Outcome.NO_ANSWER) || outcomes.contains(Outcome.PORT_CLOSED);
    outdone = isAnswered ? outdone + 1 : 0;
    gapsLeft = outdone >= OUTDONE_MAX ? 0 : gapsLeft;
    wasCutOff |= isCutOff();
  }

  /** Returns whether this node's lost calls count even if a witness gets an answer. */
  boolean isTargetAtFault() {
    return gapsLeft > 0;
  }

  /** Returns whether only other nodes reach the target. */
  boolean isCutOff() {
    return gapsLeft == 0 && outdone >= CheckResults.FAILURES;
  }
}
