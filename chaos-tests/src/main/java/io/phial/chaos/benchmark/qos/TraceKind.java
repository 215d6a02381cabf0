package io.phial.chaos.benchmark.qos;

import static io.phial.chaos.benchmark.qos.NetworkModel.lognormal;
import static io.phial.chaos.benchmark.qos.NetworkModel.lossy;
import static io.phial.chaos.benchmark.qos.SenderClock.SECOND;

import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/** The traces that are generated. The interval is 1 s unless said otherwise. */
enum TraceKind {
  /** Local network: lognormal 1 ms, cv 1; loss 0.01 %. */
  LAN,
  /** 125 ms + lognormal 17 ms, Pareto tail (2 %, exponent 1.5); loss 0.4 %. */
  WAN,
  /** Lognormal 5 ms, cv 1; independent loss 10 %. */
  LOSS10,
  /** Lognormal 5 ms, cv 1; independent loss 30 %. */
  LOSS30,
  /** Gilbert-Elliott: bad state 1 in 200 beats, 5 beats long, loses 80 %; 20 ms. */
  BURSTS,
  /** 50 ms + lognormal 300 ms, cv 2; loss 3 %. */
  MOBILE,
  /** As lan; 1 in 500 beats begins a pause of the sender, mean 1 s, then a burst. */
  PAUSES,
  /** As lan; clocks off by up to 500 ppm, wandering. */
  DRIFT,
  /** A fifth each of lan, wan, loss10, bursts and mobile, one setting for all. */
  MIXED,
  /** All senders switch from lan to mobile halfway through. */
  SHIFT,
  /** Announced changes between 1 s and 5 s every 200 to 400 beats; 20 ms, 1 %. */
  INTERVALS,
  /** As lan; 1 in 1,000 beats the sender freezes for 1 to 3 s, and its timer too. */
  FREEZES,
  /** 50 ms beats; about every 30 s the radio holds them back for 300 ms. */
  HANDOVERS,
  /** 100 ms beats; every 15 s all senders lose 1 to 3 beats at a handover. */
  SATELLITE,
  /** 20 ms beats; about once a minute the link stalls, for 2 s on average. */
  STALLS,
  /** 60 s beats; heavy-tailed runs of loss; every fifth sender changes its rhythm. */
  SENSORS;

  private static final int CLIENTS_MAX = 100;
  private static final int BEATS_EACH_MIN = 2_000;

  String label() {
    return name().toLowerCase(Locale.ROOT);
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
    // Scramble the seed so that traces do not share random numbers. SplittableRandom streams
    // overlap if their seeds differ by a certain constant.
    long own = new SplittableRandom(seed).nextLong() + label().hashCode();
    return new GeneratedTrace(this, own, clients, each, client -> network(client, each));
  }

  long intervalNanos() {
    return switch (this) {
      case HANDOVERS -> SECOND / 20;
      case SATELLITE -> SECOND / 10;
      case STALLS -> SECOND / 50;
      case SENSORS -> 60 * SECOND;
      default -> SECOND;
    };
  }

  private NetworkModel network(int client, long beats) {
    return switch (this) {
      case LAN, PAUSES, DRIFT, FREEZES -> lossy(1e-4, lognormal(0, 1, 1));
      case WAN -> NetworkModel.wan();
      case LOSS10 -> lossy(0.1, lognormal(0, 5, 1));
      case LOSS30 -> lossy(0.3, lognormal(0, 5, 1));
      case BURSTS -> NetworkModel.bursty();
      case MOBILE -> lossy(0.03, lognormal(50, 300, 2));
      case MIXED ->
          List.of(LAN, WAN, LOSS10, BURSTS, MOBILE).get(client % 5).network(client, beats);
      case SHIFT -> NetworkModel.shifting(LAN.network(0, 0), beats / 2, MOBILE.network(0, 0));
      case INTERVALS -> lossy(0.01, lognormal(0, 20, 1));
      case HANDOVERS -> NetworkModel.holding(50, 600, lognormal(250, 50, 0.4));
      case SATELLITE -> NetworkModel.satellite(150);
      case STALLS -> NetworkModel.holding(20, 3_000, lognormal(0, 2_000, 0.7));
      case SENSORS -> NetworkModel.fading(0.01 * (1 + client % 8));
    };
  }

  long nextSendNanos(SenderClock schedule, int client) {
    return switch (this) {
      case PAUSES -> schedule.pausing();
      case DRIFT -> schedule.drifting();
      case INTERVALS -> schedule.changing();
      case FREEZES -> schedule.freezing();
      case SENSORS -> client % 5 == 0 ? schedule.erratic() : schedule.regular();
      default -> schedule.regular();
    };
  }
}
