package io.phial.node.importer;

import io.phial.common.Secret;
import io.phial.node.config.Place;
import io.phial.protocol.ClientIds;

/**
 * One way in which the result differs from its source.
 *
 * @param subject the name that the source has for it; may be empty
 */
public record Remark(Kind kind, Place place, String subject, String cause) {
  /** What the difference means for the user. */
  public enum Kind {
    /** Phial does not watch it at all. */
    NOT_IMPORTED("not imported"),
    /** Phial may miss a failure that the source would report. */
    WEAKER("weaker"),
    /** Any other difference, or a step that the user must take. */
    NOTE("note");

    private final String word;

    Kind(String word) {
      this.word = word;
    }
  }

  /** Returns it as one message, with what looks like a secret masked. */
  public String text() {
    String name = subject.isEmpty() ? "" : ClientIds.printable(subject) + ": ";
    return place + ": " + Secret.hideIn(name + kind.word + ": " + cause);
  }
}
