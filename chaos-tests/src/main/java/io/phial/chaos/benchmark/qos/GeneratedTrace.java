package io.phial.chaos.benchmark.qos;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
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
    TraceKind kind, long seed, int clients, long beatsEach, IntFunction<NetworkModel> networks)
    implements Trace {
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
    Queue<Client> due = new PriorityQueue<>(Comparator.comparingLong(client -> client.sendNanos));
    Queue<Beat> inFlight =
        new PriorityQueue<>(
            Comparator.comparingLong(Beat::arrivedNanos).thenComparingLong(Beat::sequence));
    SplittableRandom random = new SplittableRandom(seed);
    for (int number = 0; number < clients; number++) {
      due.add(new Client(number, random.split()));
    }
    while (!due.isEmpty()) {
      Client client = due.remove();
      client.send(inFlight);
      if (client.sequence < beatsEach) {
        due.add(client);
      }
      long nextNanos = due.isEmpty() ? Long.MAX_VALUE : due.element().sendNanos;
      while (!inFlight.isEmpty() && inFlight.element().arrivedNanos() <= nextNanos) {
        sink.accept(inFlight.remove());
      }
    }
  }

  private final class Client {
    private final int number;
    private final SenderClock schedule;
    private final NetworkModel network;
    private long sequence;
    private long sendNanos;
    private long announcedNanos = intervalNanos();

    Client(int number, SplittableRandom random) {
      this.number = number;
      schedule = new SenderClock(announcedNanos, random);
      network = networks.apply(number);
      sendNanos = kind.nextSendNanos(schedule, number);
    }

    void send(Queue<Beat> inFlight) {
      long delay = network.delayNanos(schedule.random);
      // Announcements are never lost, because senders retry them.
      if (delay != NetworkModel.LOST || announcedNanos != schedule.intervalNanos) {
        announcedNanos = schedule.intervalNanos;
        long arrival = sendNanos + Math.max(0, delay);
        inFlight.add(new Beat(number, sequence, sendNanos, arrival, announcedNanos));
      }
      sequence++;
      sendNanos = kind.nextSendNanos(schedule, number);
    }
  }
}
