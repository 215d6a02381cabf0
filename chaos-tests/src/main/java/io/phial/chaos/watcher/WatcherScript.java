package io.phial.chaos.watcher;

import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Sheet;
import io.phial.client.watch.ClientChange;
import io.phial.client.watch.PhialWatcher;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.Endpoint;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.demo.Sighting;
import io.phial.harness.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;

/** Kills each node once, so every watcher loses its node, and audits what the watchers reported. */
final class WatcherScript {
  private static final int WATCHERS = 6;
  private static final long PAUSE_MILLIS = 8_000;
  private static final long FROZEN_MILLIS = 1_000;
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final int EXAMPLES_MAX = 10;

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

  private final DemoCluster cluster;
  private final Sheet sheet;
  private final List<Recording> recordings = new ArrayList<>();
  private final Map<Claim, Long> faults = new HashMap<>();
  private final Set<String> examples = new HashSet<>();
  private int inferred;

  private WatcherScript(DemoCluster cluster, Sheet sheet) {
    this.cluster = cluster;
    this.sheet = sheet;
  }

  static void measure(boolean quick, long seed, Sheet sheet)
      throws IOException, InterruptedException, ExecutionException {
    try (DemoCluster cluster = new DemoCluster(ClusterSpec.defaults().withSeed(seed))) {
      cluster.start();
      WatcherScript script = new WatcherScript(cluster, sheet);
      List<Endpoint> nodes = cluster.nodes().stream().map(n -> n.ports().tcpEndpoint()).toList();
      try (ShortLivedClients clients = new ShortLivedClients(nodes)) {
        script.play(clients, quick ? 1 : nodes.size());
      } finally {
        script.recordings.forEach(recording -> recording.watcher.close());
      }
    }
  }

  private void play(ShortLivedClients clients, int kills)
      throws IOException, InterruptedException, ExecutionException {
    for (int i = 0; i < WATCHERS; i++) {
      startWatcher();
    }
    long beganNanos = System.nanoTime();
    clients.start();
    List<DemoNode> spared = new ArrayList<>(cluster.nodes());
    for (int i = 0; i < kills; i++) {
      Thread.sleep(PAUSE_MILLIS);
      DemoNode node = Collections.max(spared, Comparator.comparingLong(this::watchersAt));
      spared.remove(node);
      sheet.note("killing " + node + ", which serves " + watchersAt(node) + " watchers");
      // After a bare kill, watchers reconnect so fast that one that never resumes would pass.
      cluster.pause(node);
      Thread.sleep(FROZEN_MILLIS);
      cluster.kill(node);
      Thread.sleep(PAUSE_MILLIS);
      cluster.restart(node);
    }
    Thread.sleep(PAUSE_MILLIS);
    List<String> ids = clients.finish();
    double minutes = (System.nanoTime() - beganNanos) / 60e9;
    sheet.put(WatcherArea.RATE, Math.round(2.0 * ids.size() / minutes));
    if (Poll.until(
        LIMIT, () -> recordings.stream().allMatch(r -> ids.stream().allMatch(r::endsDead)))) {
      // Leave time for late duplicates.
      Thread.sleep(PAUSE_MILLIS);
    }
    ids.forEach(this::audit);
    sheet.note(2 * ids.size() + " starts and deaths per watcher; " + inferred + " inferred in all");
    for (Claim claim :
        List.of(WatcherArea.MISSED, WatcherArea.DOUBLED, WatcherArea.INFERRED, WatcherArea.WRONG)) {
      sheet.put(claim, faults.getOrDefault(claim, 0L));
    }
    if (!faults.isEmpty()) {
      sheet.note("logs in " + cluster.keepLogs().orElseThrow());
    }
  }

  private void startWatcher() throws InterruptedException {
    PhialWatcher watcher =
        PhialWatcher.connect(cluster.nodes().stream().map(node -> node.ports().url()).toList());
    Recording recording = new Recording(watcher, new ConcurrentHashMap<>());
    recordings.add(recording);
    watcher
        .onMissed(count -> sheet.note("a watcher reports missed events: " + count))
        .onChange(ShortLivedClients.PREFIX, change -> recording.of(change.id()).add(change));
    if (!Poll.until(LIMIT, () -> watcher.status().connected())) {
      throw new DemoException("a watcher did not connect: " + watcher.status().problem());
    }
  }

  private long watchersAt(DemoNode node) {
    return recordings.stream()
        .filter(r -> node.ports().url().equals("http://" + r.watcher.status().node()))
        .count();
  }

  private void audit(String id) {
    List<Sighting> printed = cluster.verdicts().find(sighting -> sighting.event().id().equals(id));
    for (Recording recording : recordings) {
      List<Claim> broken = new ArrayList<>();
      for (Verdict verdict : List.of(Verdict.ALIVE, Verdict.DEAD)) {
        // A recovery from SUSPECT is not a second start.
        List<ClientChange> reported =
            recording.of(id).stream()
                .filter(change -> change.to() == verdict)
                .filter(change -> verdict == Verdict.DEAD || change.from() != Verdict.SUSPECT)
                .toList();
        if (reported.size() != 1) {
          broken.add(reported.isEmpty() ? WatcherArea.MISSED : WatcherArea.DOUBLED);
        } else if (reported.get(0).inferred()) {
          inferred++;
          if (nodesThatPrinted(printed, verdict) > 1) {
            broken.add(WatcherArea.INFERRED);
          }
        }
      }
      if (!recording.endsDead(id)) {
        broken.add(WatcherArea.WRONG);
      }
      broken.forEach(claim -> faults.merge(claim, 1L, Long::sum));
      if (!broken.isEmpty() && examples.size() < EXAMPLES_MAX && examples.add(id)) {
        sheet.note(id + ": a watcher reported " + recording.of(id) + "; nodes printed " + printed);
      }
    }
  }

  private static long nodesThatPrinted(List<Sighting> printed, Verdict verdict) {
    return printed.stream()
        .filter(sighting -> sighting.event().to().equals(verdict.name()))
        .map(Sighting::observer)
        .distinct()
        .count();
  }
}
