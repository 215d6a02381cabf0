package io.phial.node.config;

import io.vertx.core.Future;

/** A node cannot start, for a reason that its operator can mend; the message says how. */
public final class StartException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  /** Creates it. */
  public StartException(String message) {
    super(message);
  }

  /** Creates it for a failure that the message explains. */
  public StartException(String message, Throwable cause) {
    super(message, cause);
  }

  /** The same future, but its failure names the setting of the port that could not be opened. */
  public static <T> Future<T> naming(String setting, int port, Future<T> opened) {
    String what = setting + " " + port + " cannot be opened: ";
    return opened.recover(e -> Future.failedFuture(new StartException(what + e.getMessage(), e)));
  }
}
