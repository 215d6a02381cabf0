package io.phial;

/** The transport that carries a client's beats. */
public enum Transport {
  /** Sequenced datagrams. */
  UDP,
  /** A plain connection. */
  TCP
}
