package io.phial.chaos.qos;

import java.util.SplittableRandom;
import java.util.function.Supplier;

/** The traces that are generated. The interval is 1 s unless said otherwise. */
enum TraceKind {
  LAN("lan", "local network: lognormal 1 ms, cv 1; loss 0.01 %"),
  WAN("wan", "125 ms + lognormal 17 ms, Pareto tail (2 %, exponent 1.5); loss 0.4 %"),
  LOSS10("loss10", "lognormal 5 ms, cv 1; independent loss 10 %"),
  LOSS30("loss30", "lognormal 5 ms, cv 1; independent loss 30 %"),
  BURSTS("bursts", "Gilbert-Elliott: bad state 1 in 200 beats, 5 beats long, loses 80 %; 20 ms"),
  MOBILE("mobile", "50 ms + lognormal 300 ms, cv 2; loss 3 %"),
  PAUSES("pauses", "as lan; 1 in 500 beats begins a pause of the sender, mean 1 s, then a burst"),
  DRIFT("drift", "as lan; clocks off by up to 500 ppm, wandering"),
  MIXED("mixed", "a fifth each of lan, wan, loss10, bursts and mobile, one setting for all"),
  SHIFT("shift", "all senders switch from lan to mobile halfway through"),
  INTERVALS(
      "intervals", "announced changes between 1 s and 5 s every 200 to 400 beats; 20 ms, 1 %"),
  FREEZES("freezes", "as lan; 1 in 1,000 beats the sender freezes for 1 to 3 s, and its timer too"),
  HANDOVERS("handovers", "50 ms beats; about every 30 s the radio holds them back for 300 ms"),
  SATELLITE("satellite", "100 ms beats; every 15 s all senders lose 1 to 3 beats at a handover"),
  STALLS("stalls", "20 ms beats; about once a minute the link stalls, for 2 s on average"),
  SENSORS(
      "sensors", "60 s beats; heavy-tailed runs of loss; every fifth sender changes its rhythm");

  private static final int CLIENTS_MAX = 100;
  private static final int BEATS_EACH_MIN = 2_000;
  private static final double DRIFT_MAX = 500e-6;

  private final String label;
  private final String description;

  TraceKind(String label, String description) {
    this.label = label;
    this.description = description;
  }

  String label() {
    return label;
  }

  String description() {
    return description;
  }

  /**
   * The trace of a seed.
   *
   * @param beats how many are sent in total
   */
  GeneratedTrace generate(long seed, long beats) {
    int clients = (int) Math.max(5, Math.min(CLIENTS_MAX, beats / BEATS_EACH_MIN));
    return generate(seed, clients, Math.max(1, beats / clients));
  }

  /** The trace of a seed with this many senders and beats of each. */
  GeneratedTrace generate(long seed, int clients, long each) {
    long shiftAt = this == SHIFT ? each / 2 : -1;
    var shape = new GeneratedTrace.Shape(clients, each, shiftAt, intervalNanos());
    // Scramble the seed so that traces do not share random numbers. SplittableRandom streams
    // overlap if their seeds differ by a certain constant.
    long own = new SplittableRandom(seed).nextLong() + label.hashCode();
    return new GeneratedTrace(label, shape, own, c -> network(c, shiftAt), this::schedule);
  }

  private long intervalNanos() {
    return switch (this) {
      case HANDOVERS -> Schedule.SECOND / 20;
      case SATELLITE -> Schedule.SECOND / 10;
      case STALLS -> Schedule.SECOND / 50;
      case SENSORS -> 60 * Schedule.SECOND;
      default -> Schedule.SECOND;
    };
  }

  private Supplier<Network> network(int client, long shiftAt) {
    return switch (this) {
      case LAN, PAUSES, DRIFT, FREEZES -> Network::lan;
      case WAN -> Network::wan;
      case LOSS10 -> () -> Network.losing(0.1);
      case LOSS30 -> () -> Network.losing(0.3);
      case BURSTS -> Network::bursty;
      case MOBILE -> Network::mobile;
      case MIXED -> mixed(client);
      case SHIFT -> () -> Network.shifting(Network::lan, shiftAt, Network::mobile);
      case INTERVALS -> () -> Network.lossy(0.01, Network.lognormal(0, 20, 1));
      case HANDOVERS -> () -> Network.holding(50, 600, Network.lognormal(250, 50, 0.4));
      case SATELLITE -> () -> Network.satellite(150);
      case STALLS -> () -> Network.holding(20, 3_000, Network.lognormal(0, 2_000, 0.7));
      case SENSORS -> () -> Network.fading(0.01 * (1 + client % 8));
    };
  }

  private static Supplier<Network> mixed(int client) {
    return switch (client % 5) {
      case 0 -> Network::lan;
      case 1 -> Network::wan;
      case 2 -> () -> Network.losing(0.1);
      case 3 -> Network::bursty;
      default -> Network::mobile;
    };
  }

  private Schedule schedule(int client, long start) {
    long interval = intervalNanos();
    return switch (this) {
      case PAUSES -> Schedule.pausing(interval, start);
      // Derive the clock drift from the random start time.
      case DRIFT -> Schedule.drifting(interval, start, driftOf(start), 1e-6);
      case INTERVALS -> Schedule.changing(interval, 5 * interval, start);
      case FREEZES -> Schedule.freezing(interval, start);
      case SENSORS ->
          client % 5 == 0 ? Schedule.erratic(interval, start) : Schedule.regular(interval, start);
      default -> Schedule.regular(interval, start);
    };
  }

  private static double driftOf(long startNanos) {
    double share = (startNanos - Schedule.SECOND) / (double) Schedule.SECOND;
    return DRIFT_MAX * (2 * share - 1);
  }
}
