package io.phial.chaos.job;

import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Collects the measurements and progress messages of one step. */
public final class Sheet {
  private final Map<Claim, Double> numbers = new HashMap<>();
  private final Ledger ledger;

  Sheet(Ledger ledger) {
    this.ledger = ledger;
  }

  /** Records a claim's measured value. */
  public void put(Claim claim, long number) {
    numbers.put(claim, (double) number);
  }

  /** Records a claim's measured value. */
  public void put(Claim claim, double number) {
    numbers.put(claim, number);
  }

  /** The number of a claim, if there is one. */
  @Nullable Double number(Claim claim) {
    return numbers.get(claim);
  }

  /** Prints a progress message. */
  public void note(String line) {
    ledger.note("  " + line);
  }
}
