package io.phial.demo;

import java.io.IOException;
import java.io.InputStream;

/** Stops a child process when its standard input closes, which means the parent has exited. */
final class InputWatch {
  private InputWatch() {}

  /** Starts a daemon thread that discards input and halts the JVM at end of file. */
  static void endWithInput() {
    Thread thread = new Thread(InputWatch::run, "input-watch");
    thread.setDaemon(true);
    thread.start();
  }

  private static void run() {
    try (InputStream in = System.in) {
      in.transferTo(java.io.OutputStream.nullOutputStream());
    } catch (IOException e) {
      // A broken pipe is an end of input, too.
    }
    Runtime.getRuntime().halt(0);
  }
}
