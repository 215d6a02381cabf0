package io.phial.chaos.qos;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * Beats of a fleet from one seed. Every sender has its own stream of random numbers, so the same
 * seed gives the same beats whatever else is run.
 *
 * @param beatsEach beats that each client sends
 * @param networks creates the network of a client
 */
record GeneratedTrace(
    TraceKind kind, long seed, int clients, long beatsEach, IntFunction<Network> networks)
    implements Trace {
  private record Event(long atNanos, long order, Runnable action) {}

  @Override
  public String name() {
    return kind.label();
  }

  @Override
  public long intervalNanos() {
    return kind.intervalNanos();
  }

  @Override
  public void replay(Consumer<Beat> sink) {
    Timeline timeline = new Timeline();
    SplittableRandom random = new SplittableRandom(seed);
    for (int client = 0; client < clients; client++) {
      new Client(client, random.split(), timeline, sink).plan(0);
    }
    while (!timeline.events.isEmpty()) {
      timeline.events.remove().action.run();
    }
  }

  private static final class Timeline {
    final PriorityQueue<Event> events =
        new PriorityQueue<>(
            Comparator.comparingLong(Event::atNanos).thenComparingLong(Event::order));
    private long order;

    void at(long nanos, Runnable action) {
      events.add(new Event(nanos, order++, action));
    }
  }

  private final class Client {
    private final int number;
    private final SplittableRandom random;
    private final Timeline timeline;
    private final Consumer<Beat> sink;
    private final Schedule schedule;
    private final Network network;

    Client(int number, SplittableRandom random, Timeline timeline, Consumer<Beat> sink) {
      this.number = number;
      this.random = random;
      this.timeline = timeline;
      this.sink = sink;
      long start = Schedule.SECOND + random.nextLong(intervalNanos());
      this.schedule = new Schedule(intervalNanos(), start, random);
      this.network = networks.apply(number);
    }

    void plan(long sequence) {
      if (sequence < beatsEach) {
        long before = schedule.intervalNanos;
        long sentNanos = kind.nextSendNanos(schedule, number);
        timeline.at(sentNanos, () -> send(sequence, sentNanos, schedule.intervalNanos != before));
      }
    }

    private void send(long sequence, long sentNanos, boolean isAnnouncement) {
      long delay = network.delayNanos(random);
      // Announcements are never lost, because senders retry them.
      if (delay != Network.LOST || isAnnouncement) {
        long arrival = sentNanos + Math.max(0, delay);
        long shifted = kind == TraceKind.SHIFT ? sequence - beatsEach / 2 : -1;
        String part = shifted < 0 ? "" : shifted < 100 ? Beat.SHIFTED : Beat.SETTLED;
        Beat beat = new Beat(number, sequence, sentNanos, arrival, schedule.intervalNanos, part);
        timeline.at(arrival, () -> sink.accept(beat));
      }
      plan(sequence + 1);
    }
  }
}
