package io.phial.chaos.scenario;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.phial.Endpoint;
import io.phial.chaos.load.BenchLauncher;
import io.phial.chaos.scenario.Scenario.Clients;
import io.phial.chaos.scenario.Scenario.Kind;
import io.phial.chaos.scenario.Scenario.Step;
import io.phial.demo.NodeLauncher;
import io.phial.harness.Cluster;
import io.phial.harness.Isolation;
import io.phial.harness.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs a scenario in processes or containers. Each group of clients is one more member. */
public final class RealBackend implements Backend, AutoCloseable {
  private static final int CLIENTS_HEAP_MEGABYTES = 256;
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Scenario scenario;
  private final DetectorUnderTest program;
  private final Path logs = Files.createTempDirectory("phial-chaos-");
  private final Cluster cluster;
  private final long startNanos = System.nanoTime();
  private @Nullable Playback log;

  RealBackend(Scenario scenario, DetectorUnderTest program, Isolation isolation)
      throws IOException, InterruptedException {
    this.scenario = scenario;
    this.program = program;
    this.cluster = Cluster.open(scenario.names().size(), isolation, logs);
  }

  /**
   * Prepares a cluster of Phial. It uses network namespaces only if a fault needs them.
   *
   * @param image the nodes' container image; empty for processes
   */
  public static RealBackend open(Scenario scenario, String image)
      throws IOException, InterruptedException {
    boolean needsNetwork =
        List.of(Kind.PARTITION, Kind.BLOCK, Kind.LOSS, Kind.DELAY, Kind.HANG_HAZELCAST).stream()
            .anyMatch(scenario::has);
    Isolation processes = needsNetwork ? Isolation.NAMESPACES : Isolation.PROCESSES;
    DetectorUnderTest phial = new DetectorUnderTest.Phial(image, scenario.cluster().zones());
    return new RealBackend(scenario, phial, image.isEmpty() ? processes : Isolation.CONTAINERS);
  }

  /** Returns the directory of the members' logs, which remains after closing. */
  public Path logs() {
    return logs;
  }

  List<Member> nodes() {
    return members(scenario.nodes());
  }

  private List<Member> members(List<String> names) {
    return names.stream()
        .map(name -> cluster.members().get(scenario.names().indexOf(name)))
        .toList();
  }

  @Override
  public void start(Playback log) throws IOException {
    this.log = log;
    for (Member node : nodes()) {
      if (scenario.faults().stream()
          .anyMatch(
              step -> step.fault() == Kind.CLOCK_JUMP && step.members().contains(node.name()))) {
        node.allowClockJumps();
      }
      program.start(node, node.name(), nodes(), log);
    }
    List<Endpoint> ports =
        nodes().stream()
            .map(n -> new Endpoint(n.address(), n.port() + NodeLauncher.BEATS))
            .toList();
    for (Clients group : scenario.clients()) {
      List<String> args =
          List.of(
              "--id-prefix=" + group.name() + "-",
              "--clients=" + group.count(),
              "--interval=" + seconds(group.interval()).toMillis() + "ms",
              "--duration=24h");
      Member member = members(List.of(group.name())).get(0);
      member.start(BenchLauncher.command(CLIENTS_HEAP_MEGABYTES, ports, args));
    }
  }

  @Override
  public double now() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException if a member has exited by itself
   */
  @Override
  public void runUntil(double time) throws InterruptedException {
    Thread.sleep(Math.max(0, seconds(time - now()).toMillis()));
    List<String> missing = cluster.missing();
    if (!missing.isEmpty()) {
      throw new IllegalStateException(String.join("; ", missing));
    }
  }

  @Override
  public void inject(Step step) throws IOException, InterruptedException {
    Duration time = seconds(step.lasts());
    if (step.fault() == Kind.PARTITION) {
      cluster.partition(members(step.members()), members(step.others()), time);
      return;
    }
    for (Member member : members(step.members())) {
      switch (step.fault()) {
        case KILL -> cluster.kill(member, time);
        case RESTART -> cluster.restart(member, time);
        case REPLACE -> cluster.replace(member, time, () -> startSuccessor(member));
        case FREEZE -> cluster.freeze(member, time);
        case LOSS -> cluster.loss(member, step.amount(), time);
        case DELAY -> cluster.delay(member, seconds(step.amount()), time);
        case THROTTLE -> cluster.throttle(member, step.amount(), time);
        case CLOCK_JUMP -> cluster.jumpClock(member, seconds(step.amount()), time);
        case HANG_HAZELCAST ->
            cluster.blockPort(member, member.port() + NodeLauncher.HAZELCAST, time);
        case BLOCK, PARTITION -> {
          for (Member other : members(step.others())) {
            cluster.block(member, other, time);
          }
        }
      }
    }
  }

  private void startSuccessor(Member member) throws IOException {
    program.start(member, Scenario.successor(member.name()), nodes(), Objects.requireNonNull(log));
  }

  @Override
  public long aliveClients(Clients group) throws InterruptedException {
    long fewest = Long.MAX_VALUE;
    for (Member node : nodes().stream().filter(cluster::isUp).toList()) {
      try {
        String answer =
            node.httpGet("/v1/clients?limit=0&verdict=ALIVE&prefix=" + group.name() + "-");
        fewest = Math.min(fewest, JSON.readTree(answer).path("total").asLong());
      } catch (IOException e) {
        return 0;
      }
    }
    return fewest == Long.MAX_VALUE ? 0 : fewest;
  }

  private static Duration seconds(double seconds) {
    return Duration.ofNanos((long) (seconds * 1e9));
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }
}
