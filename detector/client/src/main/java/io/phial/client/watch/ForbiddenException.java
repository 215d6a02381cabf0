package io.phial.client.watch;

import java.io.IOException;

/** The watcher's token has no right to read what it has asked about. */
public final class ForbiddenException extends IOException {
  private static final long serialVersionUID = 1;

  ForbiddenException(String message) {
    super(message);
  }
}
