package io.phial.client;

import io.phial.client.access.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Daemon threads for work that would hold up the beat loop. Each kind has its own, so a slow DNS
 * server delays no handshake. Threads exist only while they are used. A full queue rejects tasks.
 */
final class WorkerPools {
  private static final int THREADS_MAX = 4;
  private static final int WAITING_MAX = 1_024;

  static final Executor LOOKUPS = pool("phial-lookups");
  static final Executor HANDSHAKES = pool("phial-handshakes");
  static final Executor SESSIONS = pool("phial-sessions");

  /** A check may hang for ever and must not hold up another. Each client runs one at most. */
  static final Executor CHECKS = Executors.newCachedThreadPool(DaemonThreads.named("phial-health"));

  /** The same holds for the requests of a client that beats over HTTP. */
  static final Executor REQUESTS =
      Executors.newCachedThreadPool(DaemonThreads.named("phial-requests"));

  private WorkerPools() {}

  private static Executor pool(String name) {
    ThreadPoolExecutor executor =
        new ThreadPoolExecutor(
            THREADS_MAX,
            THREADS_MAX,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(WAITING_MAX),
            DaemonThreads.named(name));
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }
}
