package io.phial.chaos.clients;

import io.phial.chaos.prove.Claims;
import java.util.List;

/** States claims about lists of things that must not happen. */
public final class Findings {
  private Findings() {}

  /** Claims that the list is empty, and prints its first entries if it is not. */
  public static void none(Claims claims, String text, String unit, List<?> found) {
    found.stream().limit(20).forEach(finding -> claims.note(finding.toString()));
    claims.none(text, unit, found.size());
  }
}
