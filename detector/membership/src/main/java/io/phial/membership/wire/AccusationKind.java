package io.phial.membership.wire;

import io.phial.common.MalformedFrameException;

/** The evidence behind an accusation against a node. */
public enum AccusationKind {
  /** The node has been silent for longer than a live node would be. */
  SILENCE(0),
  /** The node's port refuses connections, which suggests that the process is gone. */
  REFUSED(1);

  private final int code;

  AccusationKind(int code) {
    this.code = code;
  }

  /** The wire code. */
  int code() {
    return code;
  }

  static AccusationKind of(int code) throws MalformedFrameException {
    return switch (code) {
      case 0 -> SILENCE;
      case 1 -> REFUSED;
      default -> throw new MalformedFrameException("unknown kind of evidence");
    };
  }
}
