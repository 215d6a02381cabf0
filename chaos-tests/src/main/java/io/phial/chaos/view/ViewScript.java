package io.phial.chaos.view;

import static io.phial.demo.VerdictEvent.CLIENT;
import static io.phial.demo.VerdictEvent.NODE;

import io.phial.chaos.job.Scrape;
import io.phial.chaos.job.Sheet;
import io.phial.chaos.job.Steps;
import io.phial.core.placement.Slots;
import io.phial.demo.ClientRow;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.demo.DemoNode;
import io.phial.demo.NodesView;
import io.phial.demo.Sighting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Drains a node, adds clients, rejoins the node, then kills one node and pauses another. */
final class ViewScript {
  private static final Duration SETTLE_LIMIT = Duration.ofSeconds(30);
  private static final long POLL_MILLIS = 50;

  /** Clients that are killed in a step; ids from the end downwards. */
  private static final int VICTIMS = 20;

  private static final int ROWS_MAX = 10_000;
  private static final int SLOTS_PERCENT = 100;

  /** Intervals to DEAD after a takeover: node detection, spread, grace period and suspicion. */
  private static final int DEAD_INTERVALS = 8;

  private static final Duration DEAD_SLACK = Duration.ofSeconds(10);

  private final DemoCluster cluster;
  private final int clients;
  private final Duration interval;
  private final Deaths deaths;
  private int victims;

  ViewScript(DemoCluster cluster, int clients, Duration interval) {
    this.cluster = cluster;
    this.clients = clients;
    this.interval = interval;
    this.victims = clients;
    this.deaths = new Deaths(cluster, interval.multipliedBy(DEAD_INTERVALS).plus(DEAD_SLACK));
  }

  void play(Steps steps, boolean quick) throws InterruptedException, IOException {
    // The events of a mass takeover would evict the ones we need.
    cluster
        .verdicts()
        .keepOnly(s -> s.event().kind().equals(NODE) || s.event().to().equals("DEAD"));
    DemoNode guest = cluster.node("n4");
    steps.step(List.of(ViewClaims.DRAIN_FOREIGN), sheet -> drain(sheet, guest));
    List<DemoNode> three = cluster.nodesUp();
    try (Load load = new Load(cluster, three, clients, interval)) {
      steps.step(List.of(ViewClaims.LOAD), sheet -> spread(sheet, load));
      long position = cluster.verdicts().position();
      steps.step(List.of(ViewClaims.JOIN_MOVED), sheet -> join(sheet, guest));
      if (!quick) {
        steps.script(List.of(ViewClaims.DRAIN_AGAIN), sheet -> drainUnderLoad(sheet, guest));
      }
      steps.script(
          List.of(ViewClaims.KILL_AGAIN, ViewClaims.KILL_WITH), sheet -> kill(sheet, load, guest));
      if (!quick) {
        full(steps, load, guest);
      }
      steps.step(List.of(ViewClaims.FALSE_DEAD), sheet -> falseDead(sheet, position));
    }
    steps.step(List.of(ViewClaims.BLOCKED), this::blocked);
  }

  private void full(Steps steps, Load load, DemoNode guest) throws InterruptedException {
    DemoNode hung = cluster.node("n3");
    steps.script(
        List.of(ViewClaims.STOP_AGAIN, ViewClaims.STOP_WITH, ViewClaims.STALE),
        sheet -> stop(sheet, load, hung));
    HazelcastAway away = new HazelcastAway(cluster, this::victims);
    steps.script(
        ViewClaims.CUT.all(),
        sheet -> away.measure(sheet, load, new PortsCut(cluster), ViewClaims.CUT));
    steps.script(
        ViewClaims.HUNG.all(),
        sheet -> away.measure(sheet, load, new ThreadsPaused(cluster), ViewClaims.HUNG));
    steps.script(List.of(ViewClaims.TWO_LOST), sheet -> two(sheet, load, guest));
  }

  private DemoNode survivor() {
    return cluster.node("n1");
  }

  private void drain(Sheet sheet, DemoNode guest) throws Exception {
    List<String> before = owners();
    cluster.leave(guest);
    List<String> after = untilOwners(guest, false);
    int foreign = 0;
    int own = 0;
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      boolean moved = !before.get(slot).equals(after.get(slot));
      foreign += moved && !before.get(slot).equals(guest.id()) ? 1 : 0;
      own += moved && before.get(slot).equals(guest.id()) ? 1 : 0;
    }
    sheet.note(guest + " gave up " + own + " slots");
    sheet.put(ViewClaims.DRAIN_FOREIGN, foreign);
  }

  private void spread(Sheet sheet, Load load) throws Exception {
    Duration limit = SETTLE_LIMIT.plusMillis(clients / 2L);
    await("all clients registered", limit, () -> load.number("registered") == clients);
    await("all clients ALIVE", limit, () -> count("ALIVE") == clients);
    double most = 0;
    double sum = 0;
    for (DemoNode node : cluster.nodesUp()) {
      double held = Scrape.of(node.ports().url()).sum(Pattern.compile("^phial_clients(\\{.*)?$"));
      sheet.note(node + " monitors " + (long) held + " clients");
      most = Math.max(most, held);
      sum += held;
    }
    sheet.note("clients: " + load.status());
    sheet.put(ViewClaims.LOAD, most * cluster.nodesUp().size() / sum);
  }

  private void join(Sheet sheet, DemoNode guest) throws Exception {
    List<String> before = owners();
    cluster.restart(guest);
    List<String> after = untilOwners(guest, true);
    int moved = 0;
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      moved += before.get(slot).equals(after.get(slot)) ? 0 : 1;
    }
    sheet.put(ViewClaims.JOIN_MOVED, (double) moved * SLOTS_PERCENT / Slots.COUNT);
    await("all clients ALIVE after the join", SETTLE_LIMIT, () -> count("ALIVE") == clients);
  }

  private void drainUnderLoad(Sheet sheet, DemoNode guest) throws Exception {
    long at = cluster.leave(guest);
    try {
      awaitTakenOver(guest);
      sheet.note("its slots had new owners after " + (now() - at) + " ms");
      await("each living client ALIVE at another node", SETTLE_LIMIT, this::allLivingAlive);
      sheet.put(ViewClaims.DRAIN_AGAIN, (double) (now() - at) / interval.toMillis());
    } finally {
      // Later steps need this node, even if this step failed.
      await("the node has exited", SETTLE_LIMIT, () -> !guest.process().isRunning());
      cluster.restart(guest);
      untilOwners(guest, true);
      await("all clients ALIVE after its return", SETTLE_LIMIT, this::allLivingAlive);
    }
  }

  private void kill(Sheet sheet, Load load, DemoNode node) throws Exception {
    long registrations = load.number("registrations");
    Set<String> killed = victims(load, node);
    long at = cluster.kill(node);
    // Wait for the new view first. Counting earlier would block on the dead node.
    awaitTakenOver(node);
    sheet.note("its slots had new owners after " + (now() - at) + " ms");
    await("each living client ALIVE at another node", SETTLE_LIMIT, this::allLivingAlive);
    sheet.put(ViewClaims.KILL_AGAIN, (double) (now() - at) / interval.toMillis());
    sheet.note("registered again: " + (load.number("registrations") - registrations));
    deaths.measure(sheet, ViewClaims.KILL_WITH, killed, at);
  }

  private void stop(Sheet sheet, Load load, DemoNode node) throws Exception {
    Set<String> killed = victims(load, node);
    long at = cluster.pause(node);
    StaleEvents stale;
    try {
      await("the hung node is DEAD", SETTLE_LIMIT, () -> state(node).equals("DEAD"));
      long dead = now();
      awaitTakenOver(node);
      await("each living client ALIVE elsewhere", SETTLE_LIMIT, this::allLivingAlive);
      sheet.note("the hung node was DEAD after " + (dead - at) + " ms");
      sheet.put(ViewClaims.STOP_AGAIN, (double) (now() - dead) / interval.toMillis());
      deaths.measure(sheet, ViewClaims.STOP_WITH, killed, at);
      stale = new StaleEvents(survivor(), node.id(), view().epoch());
    } finally {
      cluster.resume(node);
    }
    await(
        "the node is back",
        SETTLE_LIMIT,
        () -> {
          stale.read();
          return state(node).equals("ALIVE") && owners().contains(node.id());
        });
    long ends = now() + 2 * interval.toMillis();
    while (now() < ends) {
      stale.read();
      Thread.sleep(POLL_MILLIS);
    }
    stale.found().forEach(event -> sheet.note("stale: " + event));
    sheet.put(ViewClaims.STALE, stale.found().size());
    sheet.note("registrations so far: " + load.number("registrations"));
  }

  private void two(Sheet sheet, Load load, DemoNode guest) throws Exception {
    if (!guest.process().isRunning()) {
      cluster.restart(guest);
      untilOwners(guest, true);
    }
    await("all clients ALIVE", SETTLE_LIMIT, this::allLivingAlive);
    // Allow time to write the records with their new owners and replicate them twice.
    Thread.sleep(15_000);
    long registrations = load.number("registrations");
    cluster.kill(guest);
    cluster.kill(cluster.node("n3"));
    awaitTakenOver(guest);
    awaitTakenOver(cluster.node("n3"));
    await("all clients ALIVE", SETTLE_LIMIT.multipliedBy(2), this::allLivingAlive);
    Thread.sleep(2 * interval.toMillis());
    sheet.put(ViewClaims.TWO_LOST, load.number("registrations") - registrations);
  }

  /**
   * Stops the highest-numbered remaining clients without a goodbye. Returns those the node owns.
   */
  private Set<String> victims(Load load, @Nullable DemoNode node) throws InterruptedException {
    List<String> owners = owners();
    if (node != null && !owners.contains(node.id())) {
      throw new DemoException(node + " owns no slots, so it has no clients to kill");
    }
    Set<String> ids = new HashSet<>();
    int until = victims;
    while (ids.size() < VICTIMS && victims > 0) {
      victims--;
      String id = Load.PREFIX + victims;
      if (node == null || owners.get(Slots.slotOf(id)).equals(node.id())) {
        ids.add(id);
      }
    }
    load.abandon(victims, until);
    for (int i = victims; i < until; i++) {
      cluster.health().ill(CLIENT, Load.PREFIX + i, now());
    }
    return ids;
  }

  // The ALIVE count includes stopped clients that are not yet detected. Query those first, so that
  // a race can only make the result too small.
  private boolean allLivingAlive() throws InterruptedException {
    if (count("ALIVE") < victims) {
      return false;
    }
    if (victims == clients) {
      return true;
    }
    Optional<List<ClientRow>> rows = survivor().api().clients(silentPrefix(), ROWS_MAX);
    if (rows.isEmpty()) {
      return false;
    }
    long notFoundOut =
        rows.get().stream()
            .filter(row -> row.verdict().equals("ALIVE"))
            .filter(row -> Integer.parseInt(row.id().substring(Load.PREFIX.length())) >= victims)
            .count();
    return count("ALIVE") - notFoundOut >= victims;
  }

  /** Returns the common id prefix of the stopped clients. */
  private String silentPrefix() {
    String first = Load.PREFIX + victims;
    String last = Load.PREFIX + (clients - 1);
    int same = 0;
    while (same < first.length() && first.charAt(same) == last.charAt(same)) {
      same++;
    }
    return first.substring(0, same) + "*";
  }

  private void falseDead(Sheet sheet, long position) {
    List<Sighting> wrong =
        cluster.verdicts().since(position).stream()
            .filter(s -> s.event().kind().equals(CLIENT))
            .filter(cluster.health().isFalseDead())
            .toList();
    wrong.stream().limit(5).forEach(s -> sheet.note("false: " + s));
    sheet.put(ViewClaims.FALSE_DEAD, wrong.stream().map(Sighting::event).distinct().count());
  }

  private void blocked(Sheet sheet) throws IOException {
    long lines = 0;
    try (Stream<Path> files = Files.list(cluster.logs())) {
      for (Path file : files.filter(f -> f.toString().endsWith(".log")).toList()) {
        try (Stream<String> text = Files.lines(file)) {
          lines +=
              text.filter(line -> line.contains("has been blocked for"))
                  .peek(line -> sheet.note(file.getFileName() + ": " + line))
                  // The workers of the clustered event bus wait for Hazelcast while it hangs.
                  .filter(line -> !line.contains("vert.x-worker-thread"))
                  // SIGSTOP in the middle of a task yields one warning for the whole pause. A real
                  // block still counts: Vert.x reports it every second, from 2 s on.
                  .filter(line -> !line.matches(".*blocked for \\d{5,} ms.*"))
                  .count();
        }
      }
    }
    sheet.put(ViewClaims.BLOCKED, lines);
  }

  private void awaitTakenOver(DemoNode node) throws Exception {
    await(
        "the slots of " + node + " have new owners",
        SETTLE_LIMIT,
        () -> {
          List<String> owners = survivor().api().owners();
          return !owners.isEmpty() && !owners.contains(node.id());
        });
  }

  private List<String> untilOwners(DemoNode node, boolean present) throws Exception {
    await(
        node + (present ? " has slots" : " has no slots"),
        SETTLE_LIMIT,
        () -> {
          List<String> owners = survivor().api().owners();
          return !owners.isEmpty() && owners.contains(node.id()) == present;
        });
    return owners();
  }

  private List<String> owners() throws InterruptedException {
    List<String> owners = survivor().api().owners();
    if (owners.size() != Slots.COUNT) {
      throw new DemoException("the view of " + survivor() + " could not be read");
    }
    return owners;
  }

  private NodesView view() throws InterruptedException {
    return survivor().api().nodes().orElseThrow(() -> new DemoException("no response from n1"));
  }

  private String state(DemoNode node) throws InterruptedException {
    return survivor().api().nodes().flatMap(v -> v.row(node.id())).map(r -> r.state()).orElse("");
  }

  /** Clients of the whole cluster with that verdict; -1 while the answer is partial. */
  private long count(String verdict) throws InterruptedException {
    OptionalLong count = survivor().api().count(verdict);
    return count.orElse(-1);
  }

  private static void await(String what, Duration limit, Callable<Boolean> holds) throws Exception {
    long begun = System.nanoTime();
    while (!holds.call()) {
      if (System.nanoTime() - begun > limit.toNanos()) {
        throw new DemoException("condition not met within " + limit.toSeconds() + " s: " + what);
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  private static long now() {
    return System.currentTimeMillis();
  }
}
