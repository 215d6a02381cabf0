package io.phial.chaos.claims.runner;

import java.util.Locale;
import org.junit.platform.engine.TestTag;
import org.junit.platform.launcher.TestIdentifier;

/** The two groups of claims, in the order of the page. */
enum ClaimGroup {
  /** Short enough to measure after each fix. */
  CORRECTNESS("Correctness", "Are the verdicts right and in time while things fail?"),
  /** Takes too long for that. */
  CAPACITY("Capacity", "How much load can Phial take, and what does it cost?");

  final String heading;
  final String question;

  ClaimGroup(String heading, String question) {
    this.heading = heading;
    this.question = question;
  }

  static ClaimGroup of(TestIdentifier test) {
    return test.getTags().contains(TestTag.create(ClaimSuite.CAPACITY)) ? CAPACITY : CORRECTNESS;
  }

  /** Returns the name on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
