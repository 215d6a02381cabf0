package io.phial.harness;

import java.io.IOException;
import java.time.Duration;
import java.util.function.BiPredicate;

/** An injected fault. It heals when its time is up or its cluster closes. Thread-safe. */
public final class Fault {
  /** A step that injects or heals a fault. */
  @FunctionalInterface
  public interface Action {
    /** Performs the step. */
    void run() throws IOException, InterruptedException;
  }

  private final String description;
  private final BiPredicate<Member, Member> hides;
  private final Action undo;
  private final long startNanos = System.nanoTime();
  private volatile long endNanos;
  private volatile boolean isActive = true;

  /**
   * Starts the fault's clock.
   *
   * @param hides tests an observer and a subject: true if the fault makes the subject look dead
   */
  Fault(String description, BiPredicate<Member, Member> hides, Action undo) {
    this.description = description;
    this.hides = hides;
    this.undo = undo;
  }

  /** Ends the fault now. Does nothing if it has ended. */
  public synchronized void heal() throws IOException, InterruptedException {
    if (isActive) {
      try {
        undo.run();
      } finally {
        end();
      }
    }
  }

  /** Ends the fault without undoing it. */
  synchronized void end() {
    if (isActive) {
      endNanos = System.nanoTime();
      isActive = false;
    }
  }

  /** True until the fault has healed. */
  public boolean isActive() {
    return isActive;
  }

  /**
   * True if the subject is down, or if the fault cuts it off from the observer in any direction.
   */
  public boolean hides(Member observer, Member subject) {
    return !observer.equals(subject) && hides.test(observer, subject);
  }

  /** Returns the time since the fault was injected. */
  public Duration age() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  long startNanos() {
    return startNanos;
  }

  /** Returns when the fault healed, or the present while it is active. */
  long endNanos() {
    return isActive ? System.nanoTime() : endNanos;
  }

  @Override
  public String toString() {
    return description;
  }
}
