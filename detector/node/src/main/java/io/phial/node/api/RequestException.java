package io.phial.node.api;

/** Rejects a request with an HTTP status and a message for the caller. */
final class RequestException extends RuntimeException {
  private final int status;

  RequestException(int status, String message) {
    // No stack trace: bad requests are expected and may be frequent.
    super(message, null, false, false);
    this.status = status;
  }

  static RequestException bad(String parameter, String bound, String value) {
    String shown = value.length() > 100 ? value.substring(0, 100) + "…" : value;
    return new RequestException(
        400, parameter + " must be " + bound + ", was " + (shown.isEmpty() ? "empty" : shown));
  }

  int status() {
    return status;
  }
}
