package io.phial.client.access;

import java.util.concurrent.ThreadFactory;

/** Creates threads that do not keep the JVM running. Thread-safe. */
public final class DaemonThreads {
  private DaemonThreads() {}

  /** Returns a factory whose threads all have this name. */
  public static ThreadFactory named(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  /** Runs a task on a new thread. */
  public static void start(String name, Runnable task) {
    named(name).newThread(task).start();
  }
}
