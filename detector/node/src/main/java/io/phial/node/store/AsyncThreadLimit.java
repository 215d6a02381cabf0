package io.phial.node.store;

import com.hazelcast.internal.util.ConcurrencyUtil;
import java.util.concurrent.ForkJoinPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps Hazelcast from starting a thread per asynchronous completion.
 *
 * <p>With two processors or fewer, the JDK's common pool has a parallelism of 1. Hazelcast's
 * default executor then starts a thread per completion, even when we supply our own executor. That
 * is 28 to 40 times slower. The launcher sets {@code
 * -Djava.util.concurrent.ForkJoinPool.common.parallelism=2}. Without it (an embedded node, an IDE),
 * this class installs a two-thread pool through the setter that Hazelcast's tests use.
 */
final class AsyncThreadLimit {
  private static final Logger LOG = LoggerFactory.getLogger(AsyncThreadLimit.class);
  private static final int PARALLELISM = 2;

  private static boolean installed;

  private AsyncThreadLimit() {}

  /** Call before Hazelcast starts; does its work once per process. */
  static synchronized void install() {
    if (installed || ForkJoinPool.getCommonPoolParallelism() >= PARALLELISM) {
      return;
    }
    installed = true;
    try {
      ConcurrencyUtil.setDefaultAsyncExecutor(
          new ForkJoinPool(
              PARALLELISM, ForkJoinPool.defaultForkJoinWorkerThreadFactory, null, true));
    } catch (LinkageError e) {
      LOG.warn(
          "Hazelcast will start a thread per completion; set"
              + " -Djava.util.concurrent.ForkJoinPool.common.parallelism=2: {}",
          ClusterException.brief(e));
    }
  }
}
