package io.phial.chaos.checker;

import io.phial.chaos.checker.BrokerFault.Absence;
import io.phial.chaos.checker.Story.Action;
import io.phial.chaos.checker.Story.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The clients that publish to an MQTT broker, and never talk to a node. */
public final class MqttDevices {
  /** The start of their ids. */
  public static final String PREFIX = "mqtt/";

  /** A node connects again within a second, and gives the devices twelve more to do the same. */
  public static final long RETURN_MILLIS = 13_000;

  private static final int STEADY = 3;
  private static final int MORTAL = 6;

  private MqttDevices() {}

  static List<Story> random(RandomGenerator random, long endMillis) {
    List<Story> stories = new ArrayList<>();
    for (int i = 0; i < STEADY + MORTAL; i++) {
      List<Step> steps = i < STEADY ? List.of(step(Action.START, 0)) : mortal(random, endMillis);
      stories.add(new Story(PREFIX + "d" + i, random.nextLong(Story.INTERVAL_MILLIS), steps));
    }
    return stories;
  }

  /** Returns when the last absence of the broker no longer holds up any verdict. */
  static long settledMillis(History history) {
    return history.absences().stream()
        .mapToLong(absence -> absence.endMillis() + RETURN_MILLIS + Checker.BOUND_MILLIS)
        .max()
        .orElse(0);
  }

  /** After a crash, the broker publishes the last will. After a hang, it notices nothing. */
  private static List<Step> mortal(RandomGenerator random, long endMillis) {
    List<Step> steps = new ArrayList<>();
    do {
      steps.add(step(Action.START, random.nextLong(5_000, Math.max(10_000, endMillis / 3))));
      Action ending = random.nextBoolean() ? Action.CRASH : Action.HANG;
      steps.add(step(ending, random.nextLong(2_000, 35_000)));
    } while (random.nextBoolean());
    return steps;
  }

  private static Step step(Action action, long lastsMillis) {
    return new Step(action, Protocol.BROKER, 0, 0, lastsMillis);
  }

  static boolean isDevice(String id) {
    return id.startsWith(PREFIX);
  }

  /**
   * Moves the limit for a device's verdict by the time in which Phial cannot hear it. That is each
   * absence of the broker, and the wait for the devices after each new connection to it.
   */
  static long limitMillis(History history, long fromMillis, long limitMillis) {
    // The limit already allows for a node's fault, but not for the connection that it may move.
    // That happens when the node fails, and again when it is back.
    Stream<Absence> moves =
        history.outages(0, Long.MAX_VALUE).stream()
            .map(outage -> new Absence(outage.beginMillis(), outage.endMillis()));
    List<Absence> absences =
        Stream.concat(history.absences().stream(), moves)
            .sorted(Comparator.comparingLong(Absence::beginMillis))
            .toList();
    long countedMillis = fromMillis;
    long movedMillis = limitMillis;
    for (Absence absence : absences) {
      long untilMillis = absence.endMillis() + RETURN_MILLIS;
      if (absence.beginMillis() <= movedMillis && untilMillis > countedMillis) {
        movedMillis += untilMillis - Math.max(countedMillis, absence.beginMillis());
        countedMillis = untilMillis;
      }
    }
    return movedMillis;
  }
}
