package io.phial.chaos.checker;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/** What happens to the MQTT broker. These faults do not wait for those of the nodes. */
public enum BrokerFault {
  /** It is away for some seconds. */
  BROKER_AWAY,
  /** It is away for so long that Phial must say so. */
  BROKER_DOWN,
  /** It is away for a moment, again and again. */
  BROKER_FLAPS;

  private static final long CALM_MILLIS_MIN = 6_000;
  private static final long CALM_MILLIS_MAX = 14_000;

  /** A time in which the broker does not run. */
  public record Absence(long beginMillis, long endMillis) {
    boolean overlaps(long fromMillis, long untilMillis) {
      return beginMillis <= untilMillis && fromMillis <= endMillis;
    }

    @Override
    public String toString() {
      return "the broker is away until " + History.seconds(endMillis);
    }
  }

  /** Returns the absences of a first fault, and those of further faults that end in time. */
  static List<Absence> random(RandomGenerator random, Set<BrokerFault> kinds, long endMillis) {
    List<BrokerFault> choice = List.copyOf(new TreeSet<>(kinds));
    List<Absence> all = new ArrayList<>();
    for (long atMillis = 0; !choice.isEmpty() && atMillis < endMillis; ) {
      long beginMillis = atMillis + random.nextLong(CALM_MILLIS_MIN, CALM_MILLIS_MAX);
      List<Absence> next = choice.get(random.nextInt(choice.size())).draw(random, beginMillis);
      long lastMillis = next.get(next.size() - 1).endMillis;
      boolean fits = all.isEmpty() || lastMillis <= endMillis;
      if (fits) {
        all.addAll(next);
      }
      atMillis = fits ? lastMillis + MqttDevices.RETURN_MILLIS : beginMillis;
    }
    return all;
  }

  private List<Absence> draw(RandomGenerator random, long beginMillis) {
    return switch (this) {
      case BROKER_AWAY -> List.of(absence(beginMillis, random.nextLong(2_000, 15_000)));
      case BROKER_DOWN -> List.of(absence(beginMillis, random.nextLong(70_000, 78_000)));
      case BROKER_FLAPS -> {
        List<Absence> flaps = new ArrayList<>();
        long periodMillis = random.nextLong(5_000, 30_000);
        for (long atMillis = 0; atMillis < 78_000; atMillis += periodMillis) {
          flaps.add(absence(beginMillis + atMillis, random.nextLong(500, 2_000)));
        }
        yield flaps;
      }
    };
  }

  private static Absence absence(long beginMillis, long lastsMillis) {
    return new Absence(beginMillis, beginMillis + lastsMillis);
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
