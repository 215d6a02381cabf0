package io.phial.core.check;

import io.phial.Verdict;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.FailedCheck.State;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Remembers why an agent sends no beats for its program, for the reasons of its verdicts. Holds at
 * most one entry per checked client, and none for other clients.
 */
public final class AgentCheckFailures {
  /** Stands in for the check of a restored or probed client that has never answered. */
  public static final FailedCheck RESTORED =
      new FailedCheck(State.STARTING, 0, "no check has succeeded yet");

  /** Applies while the client's last arrival is unchanged, so a beat need not remove it. */
  private record Failure(FailedCheck check, long lastArrivalNanos, boolean neverAnswered) {}

  private final Map<String, Failure> byId = new HashMap<>();
  private final CheckedClients clients;
  private final IntToLongFunction lastArrivalNanos;

  /** Creates an empty table, given a function from a row to its last arrival. */
  public AgentCheckFailures(CheckedClients clients, IntToLongFunction lastArrivalNanos) {
    this.clients = clients;
    this.lastArrivalNanos = lastArrivalNanos;
  }

  /** Records a failed check, which applies until the client's next beat. */
  public void put(int row, FailedCheck check, boolean neverAnswered) {
    byId.put(clients.id(row), new Failure(check, lastArrivalNanos.applyAsLong(row), neverAnswered));
  }

  /** Removes a client's failed check, if it has one. */
  public void remove(int row) {
    if (!byId.isEmpty()) {
      byId.remove(clients.id(row));
    }
  }

  /** Returns whether a client fails its check and has never passed one. */
  public boolean neverAnswered(int row) {
    Failure failure = current(row);
    return failure != null && failure.neverAnswered();
  }

  /** Whether a failed check has reached this shard since the client's last beat. */
  public boolean isReported(int row) {
    Failure failure = current(row);
    return failure != null && !failure.check().equals(RESTORED);
  }

  /** Adds the cause of a failed check, if there is one, to the reason of a verdict. */
  public String explain(int row, String reason) {
    Failure failure = current(row);
    if (failure == null) {
      return reason;
    }
    String cause = failure.check().cause();
    boolean never = failure.neverAnswered();
    State state = failure.check().state();
    if (!never) {
      return reason + "; last check: " + cause;
    } else if (state == State.STARTING) {
      boolean waits = clients.verdict(row) == Verdict.UNKNOWN;
      return (waits ? "starting: " : "never came up: ") + cause;
    }
    return state == State.SILENT ? "its agent's check fails: " + cause : cause;
  }

  private @Nullable Failure current(int row) {
    Failure failure = byId.isEmpty() ? null : byId.get(clients.id(row));
    return failure != null && failure.lastArrivalNanos() == lastArrivalNanos.applyAsLong(row)
        ? failure
        : null;
  }
}
