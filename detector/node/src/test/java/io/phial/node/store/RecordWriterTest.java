package io.phial.node.store;

import static io.phial.node.store.ClusterFixture.record;
import static org.assertj.core.api.Assertions.assertThat;

import com.hazelcast.map.IMap;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class RecordWriterTest {
  private static final ClusterMeters METERS = new ClusterMeters(new SimpleMeterRegistry());

  private final Map<String, Object> written = new ConcurrentHashMap<>();
  private final ClusterThreads threads = ClusterThreads.create();
  private final RecordQueue queue = new RecordQueue(100);
  private final RecordWriter writer =
      new RecordWriter(
          queue,
          ClusterFixture.options("n1", "test", "127.0.0.1", 5701, List.of()),
          new ClusterSeal("test", "127.0.0.1", ClusterFixture.KEYS, METERS),
          METERS,
          () -> new RecordWriter.Target(map(), 0),
          threads);

  @SuppressWarnings("unchecked")
  private IMap<String, RecordGroup> map() {
    return (IMap<String, RecordGroup>)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {IMap.class},
            (proxy, method, arguments) -> {
              assertThat(method.getName()).isEqualTo("submitToKey");
              written.put((String) arguments[0], arguments[1]);
              return CompletableFuture.completedFuture(null);
            });
  }

  @AfterEach
  void stop() {
    threads.shutdown();
  }

  private void write(String id) throws Exception {
    queue.offer(id, RecordChange.put(record(id, "n1", 1)));
    writer.kick();
    ClusterFixture.until(
        "writes " + id, 10, () -> written.containsKey(RecordGroup.keyOf(id)) && queue.size() == 0);
  }

  /** A burst of connecting clients can saturate the store workers like this. */
  @Test
  void shouldWriteOnThoughTheWorkersHadToRefuse() throws Exception {
    write("a");
    CountDownLatch end = new CountDownLatch(1);
    try {
      while (true) {
        threads.worker().execute(() -> awaitQuietly(end));
      }
    } catch (RejectedExecutionException full) {
      write("b");
    } finally {
      end.countDown();
    }
    write("c");
  }

  private static void awaitQuietly(CountDownLatch end) {
    try {
      end.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
