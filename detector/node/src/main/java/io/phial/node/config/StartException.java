package io.phial.node.config;

import io.vertx.core.Future;

/** A startup failure that the operator can fix. The message explains how. */
public final class StartException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  /** Creates an exception without a cause. */
  public StartException(String message) {
    super(message);
  }

  /** Creates an exception with its cause. */
  public StartException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Adds the setting's name and the port to the error if opening the port fails. */
  public static <T> Future<T> naming(String setting, int port, Future<T> opened) {
    String what = setting + " " + port + " cannot be opened: ";
    String advice =
        "; stop the program that uses it, choose another with --"
            + setting.replace('.', '-')
            + ", or check node.bind";
    return opened.recover(
        e -> Future.failedFuture(new StartException(what + e.getMessage() + advice, e)));
  }
}
