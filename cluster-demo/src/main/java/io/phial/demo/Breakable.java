package io.phial.demo;

/** A node or client that can be killed, frozen and brought back. */
interface Breakable {
  /** What the subject should be doing. */
  enum State {
    RUNNING,
    FROZEN,
    KILLED
  }

  /** Brings the subject into this state, starting it if necessary. Never blocks. */
  void become(State wanted);
}
