package io.phial.demo;

import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Compares Phial's verdicts about clients, and those of a fixed timeout, with what really happened.
 * The same rules apply to both. An outage lasts from the fault until the first beat after it. The
 * first alarm in an outage detects it, and an alarm at any other time is false. Not thread-safe.
 */
final class Scoreboard {
  static final int TIMEOUT_INTERVALS = 3;

  /** A beat may take this long from the node that acknowledged it to the node that judges. */
  private static final long FORWARDING_MILLIS = 100;

  private static final long NEVER = Long.MAX_VALUE;

  /** The alarms that are compared. */
  enum Alarm {
    TIMEOUT,
    SUSPECT,
    DEAD
  }

  /**
   * How one kind of alarm did.
   *
   * @param wrong alarms about clients that were running and connected
   * @param found outages that it detected
   * @param foundMs the sum of their detection times
   * @param now clients for which the alarm is raised now
   */
  record Score(long wrong, long found, long foundMs, long now) {
    static final Score ZERO = new Score(0, 0, 0, 0);

    Score plus(Score other) {
      return new Score(
          wrong + other.wrong, found + other.found, foundMs + other.foundMs, now + other.now);
    }
  }

  /** The scores of one client or of all. */
  record Result(long timeoutMs, long outages, Map<Alarm, Score> scores) {}

  private static final class Client {
    final Map<Alarm, Score> scores = new EnumMap<>(Alarm.class);
    final Set<Alarm> raised = EnumSet.noneOf(Alarm.class);
    final Set<Alarm> found = EnumSet.noneOf(Alarm.class);
    long deadlineMillis = NEVER;
    long verdictMillis;
    long outageFromMillis;
    long outageUntilMillis;
    long outages;
    boolean down;

    void set(Alarm alarm, boolean on, long atMillis) {
      if (!on) {
        raised.remove(alarm);
      } else if (raised.add(alarm)) {
        if (atMillis < outageFromMillis || atMillis > outageUntilMillis) {
          scores.merge(alarm, new Score(1, 0, 0, 0), Score::plus);
        } else {
          detect(alarm, atMillis);
        }
      }
    }

    void detect(Alarm alarm, long atMillis) {
      if (found.add(alarm)) {
        scores.merge(alarm, new Score(0, 1, atMillis - outageFromMillis, 0), Score::plus);
      }
    }

    void checkTimeout(long nowMillis) {
      if (nowMillis > deadlineMillis) {
        set(Alarm.TIMEOUT, true, deadlineMillis);
      }
    }
  }

  private final Map<String, Client> clients = new HashMap<>();
  private final long timeoutMillis;

  Scoreboard(Duration interval) {
    this.timeoutMillis = TIMEOUT_INTERVALS * interval.toMillis();
  }

  /** Includes a client in the comparison. All others are ignored. */
  void add(String id) {
    clients.put(id, new Client());
  }

  /** A node received a beat. */
  void onBeat(String id, long nowMillis) {
    Client client = clients.get(id);
    if (client != null) {
      client.checkTimeout(nowMillis);
      client.set(Alarm.TIMEOUT, false, nowMillis);
      client.deadlineMillis = nowMillis + timeoutMillis;
      if (!client.down && client.outageUntilMillis == NEVER) {
        client.outageUntilMillis = nowMillis + FORWARDING_MILLIS;
      }
    }
  }

  /** Records whether a client is really killed, frozen or cut off. */
  void setDown(String id, boolean down, long nowMillis) {
    Client client = clients.get(id);
    if (client == null) {
      return;
    }
    client.down = down;
    if (down && client.outageUntilMillis != NEVER) {
      client.checkTimeout(nowMillis);
      client.outages++;
      client.outageFromMillis = nowMillis;
      client.outageUntilMillis = NEVER;
      client.found.clear();
      client.raised.forEach(alarm -> client.detect(alarm, nowMillis));
    }
  }

  /** Takes a verdict. Every node prints each one, so repeated and older ones have no effect. */
  void onVerdict(VerdictEvent event) {
    Client client = clients.get(event.id());
    if (client == null || event.atMillis() < client.verdictMillis) {
      return;
    }
    boolean dead = event.to().equals("DEAD");
    boolean suspect = dead || event.to().equals("SUSPECT");
    // SUSPECT and DEAD can share a millisecond. Another node's copies must not count again.
    if (suspect && !dead && event.atMillis() == client.verdictMillis) {
      return;
    }
    client.verdictMillis = event.atMillis();
    client.set(Alarm.SUSPECT, suspect, event.atMillis());
    client.set(Alarm.DEAD, dead, event.atMillis());
  }

  /** No node runs, so no timeout would either. Each starts again with its client's next beat. */
  void suspendTimeouts() {
    clients.values().forEach(client -> client.deadlineMillis = NEVER);
  }

  Result total(long nowMillis) {
    return sum(clients.values(), nowMillis);
  }

  Optional<Result> of(String id, long nowMillis) {
    return Optional.ofNullable(clients.get(id)).map(client -> sum(List.of(client), nowMillis));
  }

  private Result sum(Collection<Client> some, long nowMillis) {
    Map<Alarm, Score> sums = new EnumMap<>(Alarm.class);
    EnumSet.allOf(Alarm.class).forEach(alarm -> sums.put(alarm, Score.ZERO));
    long outages = 0;
    for (Client client : some) {
      client.checkTimeout(nowMillis);
      outages += client.outages;
      client.scores.forEach((alarm, score) -> sums.merge(alarm, score, Score::plus));
      client.raised.forEach(alarm -> sums.merge(alarm, new Score(0, 0, 0, 1), Score::plus));
    }
    return new Result(timeoutMillis, outages, sums);
  }
}
