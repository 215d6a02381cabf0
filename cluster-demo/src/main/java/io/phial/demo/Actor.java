package io.phial.demo;

/** A client with a role in the tour. Fault methods return the time of the fault. */
interface Actor {
  /** The kind of client and the fault it receives. */
  enum Role {
    /** A UDP client that is killed. */
    UDP_KILLED,
    /** A plain TCP client that is killed. */
    SEED_KILLED,
    /** A plain TCP client that is stopped for good: its connection stays open. */
    SEED_HUNG,
    /** A UDP client that is paused and resumes within its grace period. */
    UDP_PAUSED,
    /** A plain TCP client to which nothing happens. */
    SEED_SPARED
  }

  /** The id that the nodes know. */
  String id() throws InterruptedException;

  /** SIGKILL. */
  long kill() throws InterruptedException;

  /** Sends SIGSTOP to a client that will not resume. */
  long hang() throws InterruptedException;

  /** Sends SIGSTOP to a client that will resume. */
  long pause();

  /** SIGCONT. */
  long resume();
}
