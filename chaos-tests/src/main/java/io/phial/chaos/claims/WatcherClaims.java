package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.Endpoint;
import io.phial.Transport;
import io.phial.Verdict;
import io.phial.chaos.benchmark.cost.ImageJvmOptions;
import io.phial.chaos.claims.runner.ClaimSuite;
import io.phial.client.Phial;
import io.phial.client.watch.ClientChange;
import io.phial.client.watch.PhialWatcher;
import io.phial.demo.DemoNode;
import io.phial.demo.ObservedVerdict;
import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Six of the SDK's watchers must neither miss nor repeat a change while nodes are killed in turn.
 *
 * <p>Ten clients start per second. Each reports its own death a few seconds after a node has
 * accepted it, so the truth is known without asking a node: one start, then one death.
 */
@ClaimSuite
@Tag("watcher")
class WatcherClaims extends ClusterSuite {
  private static final String PREFIX = "shop/web/";
  private static final long PAUSE_MILLIS = 3_000;
  private static final Duration LIMIT = Duration.ofMinutes(1);

  /** A watcher and all that it reported. */
  private record Recording(PhialWatcher watcher, Map<String, List<ClientChange>> changes) {
    List<ClientChange> of(String id) {
      return changes.computeIfAbsent(id, absent -> new CopyOnWriteArrayList<>());
    }

    boolean endsDead(String id) {
      List<ClientChange> all = of(id);
      return !all.isEmpty() && all.get(all.size() - 1).to() == Verdict.DEAD;
    }
  }

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<String>> startedClients = new CopyOnWriteArrayList<>();
  private final List<Recording> recordings = new ArrayList<>();

  @Test
  void killedNodes() throws Exception {
    start(ImageJvmOptions.cluster(claims.seed()));
    for (int i = 0; i < 6; i++) {
      startWatcher();
    }

    Future<?> starts = timer.scheduleAtFixedRate(this::startClient, 0, 100, TimeUnit.MILLISECONDS);
    killInTurn(2);
    Thread.sleep(PAUSE_MILLIS);
    starts.cancel(false);
    timer.submit(() -> {}).get();
    List<String> ids = new ArrayList<>();
    for (Future<String> started : startedClients) {
      ids.add(started.get());
    }

    if (Poll.until(
        LIMIT, () -> recordings.stream().allMatch(r -> ids.stream().allMatch(r::endsDead)))) {
      // Leave time for late duplicates.
      Thread.sleep(PAUSE_MILLIS);
    }
    audit(ids);
  }

  @AfterEach
  void stopClientsAndWatchers() {
    timer.shutdownNow();
    threads.shutdownNow();
    recordings.forEach(recording -> recording.watcher.close());
  }

  private void startWatcher() throws InterruptedException {
    PhialWatcher watcher =
        PhialWatcher.connect(cluster.nodes().stream().map(node -> node.ports().url()).toList());
    Recording recording = new Recording(watcher, new ConcurrentHashMap<>());
    recordings.add(recording);
    watcher
        .onMissed(count -> claims.note("a watcher reports missed events: " + count))
        .onChange(PREFIX, change -> recording.of(change.id()).add(change));
    await("a watcher connects", LIMIT, () -> watcher.status().connected());
  }

  private void startClient() {
    String id = PREFIX + startedClients.size();
    startedClients.add(threads.submit(() -> live(id)));
  }

  private String live(String id) throws InterruptedException {
    List<Endpoint> nodes = cluster.nodes().stream().map(n -> n.ports().tcpEndpoint()).toList();
    Phial.Builder builder = Phial.builder().id(id).nodes(nodes).transport(Transport.TCP);
    try (Phial client = builder.interval(Duration.ofSeconds(1)).manual().connect()) {
      long deadline = now() + LIMIT.toMillis();
      while (client.status().acknowledged() < 3 || !client.status().registered()) {
        assertTrue(now() < deadline, "no node accepted " + id);
        client.beat();
        Thread.sleep(1_000);
      }
      client.gone("ended by the test");
    }
    return id;
  }

  /** Kills and restarts each node at most once, starting with the one that has most watchers. */
  private void killInTurn(int kills) throws IOException, InterruptedException {
    List<DemoNode> spared = new ArrayList<>(cluster.nodes());
    for (int i = 0; i < kills; i++) {
      Thread.sleep(PAUSE_MILLIS);
      DemoNode node = Collections.max(spared, Comparator.comparingLong(this::watchersAt));
      spared.remove(node);
      // After a bare kill, watchers reconnect so fast that one that never resumes would pass.
      cluster.pause(node);
      Thread.sleep(1_000);
      cluster.kill(node);
      Thread.sleep(PAUSE_MILLIS);
      cluster.restart(node);
    }
  }

  private long watchersAt(DemoNode node) {
    return recordings.stream()
        .filter(r -> node.ports().url().equals("http://" + r.watcher.status().node()))
        .count();
  }

  private void audit(List<String> ids) {
    List<String> missed = new ArrayList<>();
    List<String> doubled = new ArrayList<>();

    for (String id : ids) {
      for (Recording recording : recordings) {
        String example = id + ": a watcher reported " + recording.of(id);
        for (Verdict verdict : List.of(Verdict.ALIVE, Verdict.DEAD)) {
          // A recovery from SUSPECT is not a second start.
          List<ClientChange> reported =
              recording.of(id).stream()
                  .filter(change -> change.to() == verdict)
                  .filter(change -> verdict == Verdict.DEAD || change.from() != Verdict.SUSPECT)
                  .toList();
          if (reported.size() != 1) {
            (reported.isEmpty() ? missed : doubled).add(example);
          } else if (reported.get(0).inferred() && nodesThatPrinted(id, verdict) > 1) {
            // The event survived its node, so the watcher should not have needed a list.
            missed.add(example);
          }
        }
        if (!recording.endsDead(id)) {
          missed.add(example);
        }
      }
    }
    String when = " while two nodes are killed in turn";
    none("starts and deaths that a watcher missed" + when, "verdicts", missed);
    none("starts and deaths that a watcher reported twice" + when, "verdicts", doubled);
  }

  private long nodesThatPrinted(String id, Verdict verdict) {
    return cluster.verdicts().since(0).stream()
        .filter(s -> s.event().id().equals(id) && s.event().to().equals(verdict.name()))
        .map(ObservedVerdict::observer)
        .distinct()
        .count();
  }
}
