package io.phial.chaos.claim;

import java.time.Duration;
import java.util.List;

/**
 * A part of Phial whose claims are measured together. To add one, write a class and list it in
 * {@code io.phial.chaos.Areas}.
 */
public interface Area {
  /** One lower-case word, as given on the command line. */
  String name();

  /** A one-line description. */
  String description();

  /** All claims for a quick or full run. Each claim that the plan selects gets a result. */
  List<Claim> claims(Plan plan);

  /** The timeout for the area. Claims without a result by then count as unmeasured. */
  Duration limit(Plan plan);

  /**
   * Measures the claims, records the results and stops everything it started. Implementations
   * should record a failed measurement and continue. They skip an independent measurement if {@link
   * Ledger#wants} none of its claims.
   *
   * @throws Exception if the area cannot continue; the remaining claims count as unmeasured
   */
  void measure(Plan plan, Ledger ledger) throws Exception;
}
