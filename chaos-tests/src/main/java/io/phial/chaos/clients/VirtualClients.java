package io.phial.chaos.clients;

import io.phial.chaos.claim.Bound;
import io.phial.chaos.claim.Claim;
import io.phial.chaos.job.Sheet;
import io.phial.chaos.sim.ClientTrials;
import io.phial.chaos.sim.ClientTrials.Outcome;
import io.phial.core.registry.ShardOptions;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.CoreOptionsMapper;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.LongStream;

/** Tests the SDK and a shard over a bad network, in virtual time with many seeds. */
final class VirtualClients {
  private static final String HARDSHIP =
      " with 30 % loss each way, reordering, duplicates, changing source ports,"
          + " pauses and background mode";

  static final Claim DEAD =
      claim(
          "simulated: healthy registered clients (except the game profile) declared DEAD"
              + HARDSHIP,
          Bound.exactly(0),
          "clients");

  /**
   * The game profile waits for only three beats, so an underestimated loss rate shows here first.
   */
  static final Claim GAME_DEAD =
      claim(
          "simulated: healthy clients with the fast game profile declared DEAD per"
              + " million beats, at 30 % loss each way",
          Bound.atMost(1), "clients");

  static final Claim SUSPECT =
      claim(
          "simulated: share of time that healthy clients are SUSPECT at 30 % loss each way",
          Bound.atMost(0.1), "%");
  static final Claim DETECTED =
      claim(
          "simulated: longest time to declare a crashed client DEAD at 30 % loss each way",
          Bound.atMost(10_000), "ms");
  static final Claim UNREPEATED =
      claim(
          "simulated: seeds that produce different verdicts when replayed",
          Bound.exactly(0),
          "seeds");

  private static final String GAME = "game-";
  private static final int CLIENTS = 200;
  private static final double SECONDS = 600;
  private static final int SEEDS = 40;
  private static final int SEEDS_QUICK = 4;

  private final long seed;
  private final int seeds;

  VirtualClients(long seed, boolean quick) {
    this.seed = seed;
    this.seeds = quick ? SEEDS_QUICK : SEEDS;
  }

  /** A quick run has too few beats to measure a rate per million. */
  static List<Claim> claims(boolean quick) {
    return quick
        ? List.of(DEAD, SUSPECT, DETECTED, UNREPEATED)
        : List.of(DEAD, GAME_DEAD, SUSPECT, DETECTED, UNREPEATED);
  }

  void measure(Sheet sheet) throws ConfigException {
    ShardOptions options =
        CoreOptionsMapper.shard(ConfigLoader.load(null, Map.of(), Map.of()).config().clients());
    List<Outcome> outcomes =
        LongStream.range(seed, seed + seeds)
            .parallel()
            .mapToObj(one -> ClientTrials.play(one, CLIENTS, SECONDS, options))
            .toList();
    for (int i = 0; i < seeds; i++) {
      for (ClientTrials.Mistake mistake : outcomes.get(i).mistakes()) {
        sheet.note("seed " + (seed + i) + ": " + mistake);
      }
    }
    long beats = outcomes.stream().mapToLong(one -> one.beatsOf("")).sum();
    long unnoticed = outcomes.stream().mapToLong(Outcome::unnoticed).sum();
    long[] millis =
        outcomes.stream().flatMapToLong(one -> Arrays.stream(one.detectionMillis())).toArray();
    sheet.note(
        String.format(
            Locale.ROOT,
            "%d seeds, %d beats, %d crashes, mean detection time %.0f ms",
            seeds,
            beats,
            millis.length + unnoticed,
            Arrays.stream(millis).average().orElse(0)));
    long game = outcomes.stream().mapToLong(one -> one.mistakesAbout(GAME)).sum();
    sheet.put(DEAD, outcomes.stream().mapToLong(one -> one.mistakes().size()).sum() - game);
    sheet.put(GAME_DEAD, 1e6 * game / outcomes.stream().mapToLong(one -> one.beatsOf(GAME)).sum());
    double suspect = outcomes.stream().mapToDouble(Outcome::suspectShare).average().orElse(1);
    sheet.put(SUSPECT, 100 * suspect);
    if (unnoticed == 0) {
      sheet.put(DETECTED, Arrays.stream(millis).max().orElseThrow());
    } else {
      sheet.note(unnoticed + " clients that died are not DEAD");
    }
    Outcome again = ClientTrials.play(seed, CLIENTS, SECONDS, options);
    sheet.put(UNREPEATED, again.fingerprint() == outcomes.get(0).fingerprint() ? 0 : 1);
  }

  private static Claim claim(String text, Bound bound, String unit) {
    return new Claim(ClientsClaims.AREA, text, bound, unit);
  }
}
