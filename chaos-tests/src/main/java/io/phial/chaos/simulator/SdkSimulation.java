package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.Verdict;
import io.phial.chaos.simulator.Network.Host;
import io.phial.chaos.simulator.Network.Profile;
import io.phial.client.Phial;
import io.phial.core.shard.ShardOptions;
import io.phial.core.shard.VerdictChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs the real SDK against a real shard in virtual time. The network drops, delays, duplicates and
 * reorders datagrams. Clients switch to and from background mode, change source ports and pause.
 */
public final class SdkSimulation {
  private static final Profile ROUGH = new Profile("rough", 20, 10, 0.03, 0.3, 0, 0.05, 1e8);
  private static final List<String> PROFILES = List.of("game", "service", "plain", "game");
  private static final double START_SECONDS = 30;

  /**
   * What a run measured.
   *
   * @param mistakes DEAD verdicts for healthy clients, each starting with the client's id.
   * @param suspectShare of the healthy clients' time, 0 to 1
   * @param unnoticed how many killed clients are not DEAD
   * @param detectionMillis from each kill to its verdict
   * @param intervalChanges how often the shard changed a client's interval
   * @param fingerprint of all verdicts and their times
   */
  public record Outcome(
      List<String> mistakes,
      double suspectShare,
      long unnoticed,
      LongSummaryStatistics detectionMillis,
      long intervalChanges,
      long fingerprint) {}

  private final Scheduler time = new Scheduler();
  private final List<Host> nodes =
      IntStream.range(0, SimIngress.NODES).mapToObj(Host::new).toList();
  private final Map<String, SimClient> clients = new LinkedHashMap<>();
  private final Map<String, Long> suspectSinceNanos = new HashMap<>();
  private final Map<String, Long> killedNanos = new HashMap<>();
  private final LongSummaryStatistics detectionMillis = new LongSummaryStatistics();
  private final List<String> mistakes = new ArrayList<>();
  private final long seed;
  private final SplittableRandom random;
  private final Network network;
  private final SimIngress ingress;
  private long suspectNanos;
  private long fingerprint;

  private SdkSimulation(long seed, int count, ShardOptions options) {
    this.seed = seed;
    random = new SplittableRandom(seed);
    network = new Network(ROUGH, time, random.split());
    time.run(1);
    ingress = new SimIngress(time, random.split(), options, (row, change) -> onVerdict(change));
    for (int i = 0; i < count; i++) {
      String profile = PROFILES.get(i % PROFILES.size());
      Phial.Builder sdk =
          Phial.builder()
              .interval(Duration.ofSeconds(1))
              .incarnation(1)
              .answerEvery(profile.equals("service") ? 1 + i % 3 : 1)
              .random(random.split());
      if (!profile.equals("plain")) {
        sdk.profile(profile);
      }
      String id = profile + "-" + i;
      clients.put(id, new SimClient(new Host(nodes.size() + i), id, sdk, time, this::send));
    }
  }

  /**
   * Runs the clients under all faults, then kills a tenth of them while the packet loss continues.
   *
   * @param options shard options with the profiles {@code game} and {@code service}
   */
  public static Outcome play(long seed, int clients, double seconds, ShardOptions options) {
    return new SdkSimulation(seed, clients, options).play(seconds);
  }

  private Outcome play(double seconds) {
    List<SimClient> all = List.copyOf(clients.values());
    all.forEach(client -> time.later(within(START_SECONDS / 2), client::start));
    time.run(START_SECONDS);
    long untilNanos = time.now() + Scheduler.nanos(seconds);
    for (SimClient client : all) {
      repeat(25, untilNanos, client::rebind);
      repeat(40, untilNanos, () -> client.pause(1 + random.nextLong(500 * MILLI)));
      repeat(60, untilNanos, () -> client.background(random.nextBoolean()));
    }
    time.run(seconds);
    double suspectShare = suspectNanos / 1e9 / ((time.now() / 1e9 - START_SECONDS) * all.size());
    all.forEach(client -> client.background(false));
    time.run(60);
    // Simultaneous deaths would look like a network fault. The odd stride covers every profile.
    for (int i = 0; i < all.size() / 10; i++) {
      time.run(5 * (0.5 + random.nextDouble()));
      all.get(9 * i).kill();
      killedNanos.put(all.get(9 * i).id, time.now());
    }
    time.run(30);
    return new Outcome(
        mistakes,
        suspectShare,
        killedNanos.size() - detectionMillis.getCount(),
        detectionMillis,
        ingress.shard.pacing().changes(),
        fingerprint);
  }

  private long within(double seconds) {
    return random.nextLong(Scheduler.nanos(seconds));
  }

  private void repeat(double secondsMean, long untilNanos, Runnable action) {
    time.later(
        within(2 * secondsMean),
        () -> {
          if (time.now() <= untilNanos) {
            action.run();
            repeat(secondsMean, untilNanos, action);
          }
        });
  }

  private void send(SimClient.Datagram sent) {
    Host node = nodes.get(sent.node());
    Consumer<byte[]> answer = data -> send(node, sent.from(), data, sent.reply());
    Consumer<byte[]> arrival = data -> ingress.onDatagram(node.index, data, sent.sender(), answer);
    send(sent.from(), node, sent.data(), arrival);
  }

  private void send(Host from, Host to, byte[] data, Consumer<byte[]> arrival) {
    for (int copies = network.isDuplicated() ? 2 : 1; copies > 0; copies--) {
      network.datagram(from, to, data.length, () -> arrival.accept(data));
    }
  }

  private void onVerdict(VerdictChange change) {
    String id = change.id();
    long now = time.now();
    fingerprint = 31 * fingerprint + Objects.hash(now, id, change.to().name());
    suspectNanos += now - Objects.requireNonNullElse(suspectSinceNanos.remove(id), now);
    if (change.to() == Verdict.SUSPECT) {
      suspectSinceNanos.put(id, now);
    } else if (change.to() == Verdict.DEAD) {
      Long killed = killedNanos.get(id);
      if (killed != null) {
        detectionMillis.accept((now - killed) / MILLI);
      } else {
        String when = String.format(Locale.ROOT, " at %.3f s of seed %d: ", now / 1e9, seed);
        mistakes.add(id + when + change.reason());
      }
    }
  }
}
