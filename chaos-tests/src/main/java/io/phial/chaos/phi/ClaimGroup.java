package io.phial.chaos.phi;

import io.phial.chaos.claim.Claim;
import io.phial.chaos.claim.Ledger;
import java.util.List;

/** Claims that are measured together. */
interface ClaimGroup {
  /** All claims, in display order. */
  List<Claim> claims();

  /** Measures each claim once. */
  void measure(long seed, Ledger ledger) throws Exception;
}
