package io.phial.membership.wire;

/** How the frames between nodes are protected. */
public enum SealKind {
  /** Sends and accepts only encrypted frames. */
  SEALED,
  /** Sends encrypted frames but also accepts plain text. Use only to migrate to encryption. */
  MIXED,
  /** Sends plain text. Also accepts encrypted frames if keys are configured. */
  PLAIN
}
