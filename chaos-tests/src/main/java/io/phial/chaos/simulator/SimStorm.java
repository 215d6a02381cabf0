package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;
import static io.phial.chaos.simulator.Scheduler.SECOND;

import io.phial.Transport;
import io.phial.Verdict;
import io.phial.chaos.checker.ClientLink;
import io.phial.chaos.checker.History;
import io.phial.chaos.checker.Notification;
import io.phial.chaos.checker.Plan;
import io.phial.chaos.checker.Protocol;
import io.phial.chaos.checker.Script;
import io.phial.client.Phial;
import io.phial.core.alert.Alert;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.RegistrationMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Overloads simulated nodes, on which {@link CpuCosts} takes time and sockets are small. The
 * clients run the SDK. Most seeds limit the nodes' processors; each twentieth starts a whole fleet
 * at once.
 */
final class SimStorm {
  private static final int FLEET_RARITY = 20;

  /** A limited node has a thirtieth of a core. */
  private static final int SLOWDOWN = 30;

  private static final double ROUNDS_MAX = 5;
  private static final double ANSWERED_MIN = 0.99;

  /** A crash is told at most this much later than on a calm node. */
  private static final int LATE_SECONDS_MAX = 10;

  /**
   * How long a calm node needs for a closed connection, and for a silence at an interval of 1 s.
   */
  private static final int CLOSED_SECONDS = 4;

  private static final int SILENT_SECONDS = 9;

  private final long seed;
  private final SplittableRandom random;
  private final SimCheck run;
  private final Scheduler time;
  private final Consumer<String> log;
  private final List<SimClient> clients = new ArrayList<>();
  private final Set<String> crashed = new HashSet<>();
  private final List<String> violations = new ArrayList<>();
  private long rounds;
  private long beats;
  private long acks;

  SimStorm(long seed, @Nullable Consumer<String> log) {
    this.seed = seed;
    this.log = log == null ? line -> {} : log;
    random = new SplittableRandom(seed);
    int nodes = seed % FLEET_RARITY == 0 ? 3 : List.of(1, 2, 3, 3, 5).get(random.nextInt(5));
    var plan =
        new Plan(
            seed, 0, nodes, new Plan.Faults(Set.of(), Set.of(), 1), new Plan.Clients(Set.of(), 1));
    run = new SimCheck(new Script(plan, Map.of(), Map.of(), List.of(), List.of(), List.of()), 0);
    time = run.cluster.time;
  }

  /** Plays the seed, and returns the rules that it broke. Call it once. */
  List<String> play() {
    boolean[] isUp = {false};
    run.boot(() -> isUp[0] = true);
    secondsUntil(() -> isUp[0], 180);
    if (seed % FLEET_RARITY == 0) {
      switchOnFleet();
    } else {
      limitProcessors();
    }
    List<History.Event> wrong =
        clients.stream()
            .filter(client -> !crashed.contains(client.id))
            .flatMap(client -> deaths(client.id).stream().limit(1))
            .toList();
    expect(
        wrong.isEmpty(),
        "accuracy: " + wrong.size() + " healthy clients were DEAD: " + wrong.stream().findFirst());
    return violations;
  }

  private void switchOnFleet() {
    int size = random.nextInt(8_000, 12_000);
    // The nodes need about 25 s to write the states of this fleet.
    run.slowdown = 25.0 * SECOND / size / (CpuCosts.ROW.nanos + CpuCosts.STATE.nanos / 3.0);
    run.datagramsMax = 256;
    run.processes().forEach(process -> process.slowdown = run.slowdown);
    startClients(size, 10, 2);
    int seconds =
        secondsUntil(() -> clients.stream().allMatch(it -> it.sdk.status().registered()), 120);
    log.accept(size + " clients after " + seconds + " s, in " + rounds + " rounds");
    expect(seconds <= 60, "admission: not all registered after 60 s, but " + listed());
    expect(rounds <= ROUNDS_MAX * size, "admission: " + rounds / size + " rounds for each client");

    pass(15);
    IntStream.range(0, run.nodes()).forEach(run::kill);
    pass(random.nextInt(5, 45));
    IntStream.range(0, run.nodes()).forEach(run::start);
    pass(45);
    double answered = shareAnswered(10);
    expect(answered >= ANSWERED_MIN, "restart: after 45 s, the share of acks is " + answered);
    pass(60);
  }

  private void limitProcessors() {
    int size = random.nextInt(60, 160) * run.nodes();
    run.datagramsMax = random.nextInt(16, 128);
    startClients(size, 1, 1);
    SimConnection connected = connect("tcp/crashes");
    pass(random.nextInt(5, 20));
    List<SimProcess> limited =
        run.processes().subList(random.nextInt(4) == 0 ? run.nodes() - 1 : 0, run.nodes());
    run.weight = 3.0 * SECOND * run.nodes() / size / CpuCosts.DATAGRAM.nanos / SLOWDOWN;
    log.accept(
        limited.size()
            + " of "
            + run.nodes()
            + " nodes get a third of what "
            + size
            + " clients need");
    limited.forEach(process -> process.slowdown = SLOWDOWN);

    pass(random.nextInt(1, 15));
    SimClient silent = clients.get(0);
    log.accept(History.seconds(run.nowMillis()) + " " + silent.id + " crashes");
    silent.kill();
    connected.close();
    crashed.addAll(List.of(silent.id, "tcp/crashes"));
    long endMillis = run.nowMillis() + 1_000L * (SILENT_SECONDS + 60);
    int closedSeconds = secondsUntil(() -> !deaths("tcp/crashes").isEmpty(), 30);
    expect(
        closedSeconds <= CLOSED_SECONDS + LATE_SECONDS_MAX,
        "other inputs: a closed connection was not DEAD for " + closedSeconds + " s");
    time.run((endMillis - run.nowMillis()) / 1e3);
    expect(
        notices().stream()
            .anyMatch(it -> it.examples().contains(silent.id) || it.subject().equals(silent.id)),
        "promise: a minute after its deadline, no alert names " + silent.id);
    expect(
        limited.size() < run.nodes()
            || notices().stream().anyMatch(it -> it.reason().contains("overloaded")),
        "overload: no alert says so");

    limited.forEach(process -> process.slowdown = 0);
    pass(55);
    double answered = shareAnswered(5);
    expect(answered >= ANSWERED_MIN, "recovery: after a minute, the share of acks is " + answered);
    expect(listed() == size - 1, "recovery: after a minute, " + listed() + " are ALIVE");
    expect(!deaths(silent.id).isEmpty(), "completeness: " + silent.id + " is never DEAD");
    for (SimProcess process : run.processes()) {
      process.alerts.list().stream()
          .filter(open -> open.kind() != Alert.Kind.CLIENT && open.kind() != Alert.Kind.MANY)
          .forEach(open -> violations.add("recovery: after a minute, still " + open));
    }
    run.history
        .events(silent.id)
        .forEach(
            event -> log.accept(History.seconds(event.atMillis()) + " " + silent.id + " " + event));
    notices()
        .forEach(notice ->
            log.accept(
                History.seconds(notice.atMillis()) + " " + notice + " " + notice.examples()));
  }

  private void startClients(int count, int intervalSeconds, int withinSeconds) {
    for (int i = 0; i < count; i++) {
      Phial.Builder options =
          Phial.builder()
              .interval(Duration.ofSeconds(intervalSeconds))
              .incarnation(1)
              .random(random.split());
      SimClient client =
          new SimClient("t" + i % 8 + "/c" + i, run.nodes(), options, time, this::open);
      clients.add(client);
      time.later(random.nextLong(withinSeconds * SECOND), client::start);
    }
  }

  private ObjIntConsumer<byte[]> open(ObjIntConsumer<byte[]> receiver) {
    ObjIntConsumer<byte[]> socket =
        run.socket((data, node) -> {
          acks += data.length == BeatCodec.ACK_BYTES ? 1 : 0;
          receiver.accept(data, node);
        });
    return (data, node) -> {
      if (RegistrationMessage.decode(data, data.length) instanceof RegistrationMessage.Hello it) {
        rounds += it.cookie() == 0 ? 1 : 0;
      } else {
        beats++;
      }
      socket.accept(data, node);
    };
  }

  private SimConnection connect(String id) {
    var spec = new ClientSpec(id, 0, 1, Transport.TCP, SECOND, false);
    var connection =
        new SimConnection(run.processes().get(0), Protocol.TCP, spec, () -> {}, () -> {});
    beat(connection);
    return connection;
  }

  /** The connection ignores this once it has closed. */
  private void beat(SimConnection connection) {
    connection.send(new ClientLink.Message(ClientLink.Kind.BEAT, 0, 0));
    time.later(1_000 * MILLI, () -> beat(connection));
  }

  private double shareAnswered(int seconds) {
    beats = 0;
    acks = 0;
    pass(seconds);
    return (double) acks / beats;
  }

  private long listed() {
    return run.processes().stream().mapToLong(it -> it.shards.count(Verdict.ALIVE)).sum();
  }

  private List<History.Event> deaths(String id) {
    return run.history.events(id).stream().filter(event -> event.verdict().equals("DEAD")).toList();
  }

  private List<Notification> notices() {
    return run.history.notices(Notification.Reader.PAGER);
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      run.cluster.run(1);
      if (time.now() / SECOND % 5 == 0) {
        log.accept(
            time.now() / SECOND
                + " s: "
                + listed()
                + " ALIVE, "
                + rounds
                + " rounds, "
                + acks
                + " acks of "
                + beats
                + " beats");
      }
    }
  }

  private int secondsUntil(BooleanSupplier isDone, int secondsMax) {
    int seconds = 0;
    for (; seconds < secondsMax && !isDone.getAsBoolean(); seconds++) {
      pass(1);
    }
    return seconds;
  }

  private void expect(boolean holds, String violation) {
    if (!holds) {
      violations.add(violation);
    }
  }
}
