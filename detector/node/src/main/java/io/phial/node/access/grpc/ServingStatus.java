package io.phial.node.access.grpc;

import io.phial.node.events.StatusFeed.Status;

/** The words of {@code grpc.health.v1.HealthCheckResponse.ServingStatus}. */
enum ServingStatus {
  /** Nobody can say at the moment: a node that may know it does not answer. */
  UNKNOWN(0),
  /** It is alive; a doubt is not yet a verdict. */
  SERVING(1),
  /** It is dead, or it left. */
  NOT_SERVING(2),
  /** Nobody knows it. */
  SERVICE_UNKNOWN(3);

  private final int code;

  ServingStatus(int code) {
    this.code = code;
  }

  int code() {
    return code;
  }

  static ServingStatus of(long code) {
    for (ServingStatus serving : values()) {
      if (serving.code == code) {
        return serving;
      }
    }
    // A word of a later version.
    return UNKNOWN;
  }

  static ServingStatus of(Status status) {
    return switch (status.lasting().verdict()) {
      case "ALIVE", "SUSPECT" -> SERVING;
      case "DEAD", "LEFT" -> NOT_SERVING;
      default -> UNKNOWN;
    };
  }
}
