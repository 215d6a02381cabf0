package io.phial.client.watch;

import io.phial.client.access.DaemonThreads;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Calls all of a watcher's listeners, one at a time and in order. Drops nothing: producers keep the
 * queue bounded by pausing while it is full. Thread-safe.
 */
final class ListenerThread {
  private static final int WAITING_MAX = 1_024;

  private final ThreadPoolExecutor executor =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          DaemonThreads.named("phial-watcher-listeners"),
          new ThreadPoolExecutor.DiscardPolicy());

  void call(Runnable listener) {
    executor.execute(() -> {
      try {
        listener.run();
      } catch (Throwable e) {
        // The thread must survive, because its replacement could run a later call first.
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
      }
    });
  }

  boolean isBehind() {
    return executor.getQueue().size() >= WAITING_MAX / 2;
  }

  void awaitRoom() throws InterruptedException {
    while (executor.getQueue().size() >= WAITING_MAX) {
      Thread.sleep(10);
    }
  }

  /** Discards waiting calls, but lets a running one finish. */
  void stop() {
    executor.getQueue().clear();
    executor.shutdown();
  }
}
