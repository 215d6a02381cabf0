package io.phial.node.cluster;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.LoggerFactory;

/**
 * The threads of the view store and the bus. They keep Hazelcast's completions off default
 * executors and separate blocking from non-blocking work. Idle threads exit.
 *
 * @param worker short tasks such as completions and encoding; rejects tasks under overload
 * @param records writes timings one batch at a time; separate so that overload cannot stop it
 * @param scan reads of timings; tightly bounded, because they block while a member hangs
 * @param renewal slow re-encryption during key rotation
 * @param lifecycle opens and closes sessions in order; may block for the start timeout
 * @param control evictions; separate because they unblock the other threads
 * @param timer retries and probes
 */
record ClusterThreads(
    ExecutorService worker,
    ExecutorService records,
    ExecutorService scan,
    ExecutorService renewal,
    ExecutorService lifecycle,
    ExecutorService control,
    ScheduledExecutorService timer) {

  static ClusterThreads create() {
    ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, factory("timer"));
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return new ClusterThreads(
        pool("worker", 2, 10_000),
        pool("records", 1, 16),
        pool("scan", 2, 16),
        pool("renewal", 1, 1),
        pool("life", 1, 16),
        pool("control", 1, 1_024),
        timer);
  }

  /** Creates a pool with a bounded queue whose threads exit when idle. */
  static ExecutorService pool(String name, int threads, int queueMax) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(queueMax),
            factory(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /** Queues a task that may be skipped, because it is repeated or no longer needed. */
  static void offer(Executor executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException e) {
      LoggerFactory.getLogger(ClusterThreads.class)
          .debug("task rejected: the store has stopped or its queue is full");
    }
  }

  private static ThreadFactory factory(String name) {
    AtomicInteger number = new AtomicInteger();
    return task -> {
      Thread thread = new Thread(task, "phial-cluster-" + name + "-" + number.incrementAndGet());
      thread.setDaemon(true);
      return thread;
    };
  }

  void shutdown() {
    List.of(worker, records, scan, renewal, lifecycle, control, timer)
        .forEach(ExecutorService::shutdown);
  }
}
