package io.phial.node.access.grpc;

import io.phial.node.events.StatusFeed.Status;

/** The values of {@code grpc.health.v1.HealthCheckResponse.ServingStatus}. */
enum ServingStatus {
  /** A node that may know the status is not responding. */
  UNKNOWN(0),
  /** The client is ALIVE or SUSPECT. */
  SERVING(1),
  /** The client is DEAD or LEFT. */
  NOT_SERVING(2),
  /** No node knows the service. */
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
    // A value from a later protocol version.
    return UNKNOWN;
  }

  static ServingStatus of(Status status) {
    if (status.neverAnswered()) {
      return NOT_SERVING;
    }
    return switch (status.lasting().verdict()) {
      case "ALIVE", "SUSPECT" -> SERVING;
      case "DEAD", "LEFT" -> NOT_SERVING;
      default -> UNKNOWN;
    };
  }
}
