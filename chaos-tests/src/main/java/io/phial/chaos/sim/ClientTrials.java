package io.phial.chaos.sim;

import io.phial.client.Phial;
import io.phial.core.registry.ShardOptions;
import io.phial.core.registry.Verdict;
import io.phial.core.registry.VerdictChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * Runs the real SDK against a real shard in seeded virtual time. The network drops, delays,
 * duplicates and reorders datagrams. Clients switch to and from background mode, change source
 * ports and pause briefly.
 */
public final class ClientTrials {
  /** A network with 30 % loss each way, about 30 ms of delay, reordering and duplicates. */
  private static final Climate ROUGH =
      new Climate("rough", 20 * World.MILLI, 10 * World.MILLI, 0.03, 0.3, 0, 0.05, 1e8);

  private static final List<String> PROFILES = List.of("game", "service", "", "game");
  private static final double COME_SECONDS = 30;
  private static final double STEADY_SECONDS = 60;
  // Kill clients one at a time, because simultaneous deaths would look like a network fault.
  private static final double DIE_EVERY_SECONDS = 5;
  private static final int DIE_SHARE = 10;
  private static final double WAIT_SECONDS = 30;
  private static final double REBOUND_EVERY_SECONDS = 25;
  private static final double PAUSED_EVERY_SECONDS = 40;
  private static final double TURNED_EVERY_SECONDS = 60;
  private static final long PAUSE_NANOS_MAX = 500 * World.MILLI;

  private final Timeline time = new Timeline();
  private final SplittableRandom random;
  private final Network network;
  private final SimIngress ingress;
  private final List<SimClient> clients = new ArrayList<>();
  private final Map<String, SimClient> byId = new HashMap<>();
  private final Map<String, Long> suspectSince = new HashMap<>();
  private final Map<String, Long> diedAt = new HashMap<>();
  private final List<Long> detectionNanos = new ArrayList<>();
  private final List<Mistake> mistakes = new ArrayList<>();
  private boolean hard;
  private long suspectNanos;
  private long fingerprint;

  /**
   * A DEAD verdict for a healthy client that has received its welcome. Earlier verdicts do not
   * count, because a client whose welcome was lost does not beat yet.
   *
   * @param atNanos in virtual time
   */
  public record Mistake(String id, long atNanos, String reason) {
    @Override
    public String toString() {
      return String.format(Locale.ROOT, "%s at %.3f s: %s", id, atNanos / 1e9, reason);
    }
  }

  /**
   * The result of a trial.
   *
   * @param mistakes DEAD verdicts for healthy clients
   * @param suspectShare of the living clients' time, 0 to 1
   * @param unnoticed clients that died and are not DEAD
   * @param detectionMillis from the death of each to its verdict, ascending
   * @param beats how many each client sent, by id
   * @param told how often the shard changed a client's interval
   * @param fingerprint of all verdicts and their times
   */
  public record Outcome(
      List<Mistake> mistakes,
      double suspectShare,
      int unnoticed,
      long[] detectionMillis,
      Map<String, Long> beats,
      long told,
      long fingerprint) {
    /** Counts the mistakes for clients with this id prefix. */
    public long mistakesAbout(String idPrefix) {
      return mistakes.stream().filter(mistake -> mistake.id().startsWith(idPrefix)).count();
    }

    /** Counts the beats of clients with this id prefix. */
    public long beatsOf(String idPrefix) {
      return beats.entrySet().stream()
          .filter(client -> client.getKey().startsWith(idPrefix))
          .mapToLong(Map.Entry::getValue)
          .sum();
    }
  }

  private ClientTrials(long seed, int count, ShardOptions options) {
    random = new SplittableRandom(seed);
    network = new Network(ROUGH, random.split());
    time.run(World.SECOND);
    ingress = new SimIngress(time, random.split(), options, (row, change) -> onVerdict(change));
    for (int i = 0; i < count; i++) {
      String profile = PROFILES.get(i % PROFILES.size());
      Phial.Builder sdk =
          Phial.builder()
              .interval(Duration.ofSeconds(1))
              .incarnation(1)
              .answerEvery(profile.equals("service") ? 1 + i % 3 : 1)
              .random(random.split());
      if (!profile.isEmpty()) {
        sdk.profile(profile);
      }
      String id = (profile.isEmpty() ? "plain" : profile) + "-" + i;
      SimClient client = new SimClient(SimIngress.NODES + i, id, sdk, time, this::toNode);
      clients.add(client);
      byId.put(client.id, client);
    }
  }

  /**
   * Runs the clients under all faults, then kills a tenth of them one by one while packet loss
   * continues.
   *
   * @param options shard options with the profiles {@code game} and {@code service}
   */
  public static Outcome play(long seed, int clients, double seconds, ShardOptions options) {
    ClientTrials trial = new ClientTrials(seed, clients, options);
    trial.live(seconds);
    double lived = (trial.time.now() / 1e9 - COME_SECONDS) * clients;
    double suspect = trial.suspectNanos / 1e9;
    trial.die();
    return trial.outcome(suspect / lived);
  }

  private void live(double seconds) {
    for (SimClient client : clients) {
      time.later(within(COME_SECONDS / 2), client::start);
    }
    run(COME_SECONDS);
    hard = true;
    for (SimClient client : clients) {
      again(REBOUND_EVERY_SECONDS, client::rebind);
      again(PAUSED_EVERY_SECONDS, () -> client.pause(1 + random.nextLong(PAUSE_NANOS_MAX)));
      again(TURNED_EVERY_SECONDS, () -> client.background(random.nextBoolean()));
    }
    run(seconds);
    hard = false;
  }

  private void die() {
    clients.forEach(client -> client.background(false));
    run(STEADY_SECONDS);
    for (int i = 0; i < clients.size() / DIE_SHARE; i++) {
      // Use an odd stride to cover every profile.
      SimClient client = clients.get(i * (DIE_SHARE - 1));
      run(DIE_EVERY_SECONDS * (0.5 + random.nextDouble()));
      client.die();
      diedAt.put(client.id, time.now());
    }
    run(WAIT_SECONDS);
  }

  private Outcome outcome(double suspectShare) {
    long[] millis = detectionNanos.stream().mapToLong(nanos -> nanos / World.MILLI).toArray();
    Arrays.sort(millis);
    return new Outcome(
        List.copyOf(mistakes),
        suspectShare,
        diedAt.size() - millis.length,
        millis,
        clients.stream().collect(Collectors.toMap(client -> client.id, SimClient::beats)),
        ingress.shard().pacing().changes(),
        fingerprint);
  }

  private void run(double seconds) {
    time.run((long) (seconds * World.SECOND));
  }

  private long within(double seconds) {
    return random.nextLong((long) (seconds * World.SECOND));
  }

  /** Repeats an action at random times with this mean period, while faults are active. */
  private void again(double seconds, Runnable what) {
    time.later(
        within(2 * seconds),
        () -> {
          if (hard) {
            what.run();
            again(seconds, what);
          }
        });
  }

  private void toNode(SimClient from, int port, int node, byte[] data) {
    travel(
        from.index,
        node,
        data,
        () ->
            ingress.onDatagram(
                node,
                data,
                from.id + " " + port,
                answer ->
                    travel(node, from.index, answer, () -> from.receive(port, node, answer))));
  }

  private void travel(int from, int to, byte[] data, Runnable arrived) {
    for (int copies = network.isDuplicated() ? 2 : 1; copies > 0; copies--) {
      long nanos = network.datagramNanos(from, to, data.length, time.now());
      if (nanos != Network.LOST) {
        time.later(nanos, arrived);
      }
    }
  }

  private void onVerdict(VerdictChange change) {
    long now = time.now();
    fingerprint = 31 * fingerprint + now;
    fingerprint = 31 * fingerprint + change.id().hashCode() + change.to().name().hashCode();
    Long since = suspectSince.remove(change.id());
    if (since != null) {
      suspectNanos += now - since;
    }
    if (change.to() == Verdict.SUSPECT) {
      suspectSince.put(change.id(), now);
    } else if (change.to() == Verdict.DEAD) {
      Long died = diedAt.get(change.id());
      SimClient client = byId.get(change.id());
      if (died == null && client != null && client.isWelcomed()) {
        mistakes.add(new Mistake(change.id(), now, change.reason()));
      } else if (died != null) {
        detectionNanos.add(now - died);
      }
    }
  }
}
