package io.phial.chaos.claim;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects the samples of one area. Produces a result for every selected claim, even if its
 * measurement fails. Thread-safe.
 */
public final class Ledger {
  private static final class Entry {
    final List<Double> samples = new ArrayList<>();
    @Nullable String reason;
    Duration took = Duration.ZERO;
  }

  private final Map<Claim, Entry> entries = new LinkedHashMap<>();
  private final Predicate<Claim> wanted;
  private final Consumer<String> progress;
  private boolean closed;

  /**
   * Creates an empty ledger.
   *
   * @param claims all claims, in display order
   * @param wanted selects the claims that get a result; others appear only in progress messages
   * @param progress receives one line per entry
   */
  public Ledger(Collection<Claim> claims, Predicate<Claim> wanted, Consumer<String> progress) {
    this.wanted = wanted;
    this.progress = progress;
    claims.forEach(claim -> entries.put(claim, new Entry()));
  }

  /** Returns whether any of these claims is selected. */
  public boolean wants(Collection<Claim> claims) {
    return claims.stream().anyMatch(wanted);
  }

  /** Records a sample. */
  public synchronized void measured(Claim claim, double sample, Duration took) {
    Entry entry = entry(claim);
    if (!closed) {
      entry.samples.add(sample);
      entry.took = entry.took.plus(took);
      progress.accept(line(claim, Numbers.text(sample) + " " + claim.unit()));
    }
  }

  /** A run could not measure the claim. The first reason is kept. */
  public synchronized void unmeasured(Claim claim, String reason, Duration took) {
    Entry entry = entry(claim);
    if (!closed) {
      entry.reason = entry.reason == null ? reason : entry.reason;
      entry.took = entry.took.plus(took);
      progress.accept(line(claim, "could not be measured: " + reason));
    }
  }

  /** Prints a progress message. */
  public void note(String line) {
    progress.accept(line);
  }

  /** Closes the ledger. Claims without an entry count as unmeasured for the given reason. */
  public synchronized List<Result> close(String reasonOfTheRest) {
    closed = true;
    List<Result> results = new ArrayList<>();
    entries.forEach(
        (claim, entry) -> {
          if (!wanted.test(claim)) {
            return;
          }
          boolean empty = entry.samples.isEmpty() && entry.reason == null;
          String reason = empty ? reasonOfTheRest : entry.reason;
          results.add(new Result(claim, entry.samples, reason, entry.took));
        });
    return List.copyOf(results);
  }

  private Entry entry(Claim claim) {
    Entry entry = entries.get(claim);
    if (entry == null) {
      throw new IllegalArgumentException("claim=" + claim.text() + " was not announced");
    }
    return entry;
  }

  private static String line(Claim claim, String outcome) {
    return claim.text() + " (" + claim.bound() + " " + claim.unit() + "): " + outcome;
  }
}
