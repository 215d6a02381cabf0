package io.phial.core.report;

/** What an owner needs to know about a client's connection. Callable from any thread. */
public interface ConnectionDetails {
  /** Returns the client's address and subject. */
  Caller caller();

  /** Returns the protocol name, one lower-case word. */
  String protocol();

  /**
   * Returns whether the client's interval is a keep-alive, that is, an upper bound on its silence.
   * Earlier messages then do not indicate a shorter interval.
   */
  boolean isKeepAlive();

  /** The details of a connection to another node. */
  record Remote(Caller caller, String protocol, boolean isKeepAlive) implements ConnectionDetails {}
}
