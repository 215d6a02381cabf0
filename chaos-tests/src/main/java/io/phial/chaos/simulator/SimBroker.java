package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.ClientLink;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** An MQTT broker that retains nothing, and the links of its devices. */
final class SimBroker implements Backend.Broker {
  static final long HOP_NANOS = MILLI;

  final Set<SimBrokerConnector.Session> subscribers = new LinkedHashSet<>();

  private final SimCheck run;
  private boolean isUp = true;
  private int incarnation;

  SimBroker(SimCheck run) {
    this.run = run;
  }

  boolean isUp() {
    return isUp;
  }

  @Override
  public void kill() {
    run.log("the broker is killed");
    isUp = false;
    incarnation++;
    List.copyOf(subscribers).forEach(SimBrokerConnector.Session::reset);
    subscribers.clear();
  }

  @Override
  public void start() {
    run.log("the broker starts");
    isUp = true;
  }

  /** Returns the link of a device with a last will. */
  ClientLink link(String id) {
    return new ClientLink() {
      private int connectedToIncarnation = -1;

      @Override
      public void send(int node, Message message, Consumer<Outcome> onOutcome) {
        Outcome outcome = isUp ? Outcome.ACKNOWLEDGED : Outcome.UNANSWERED;
        if (isUp) {
          connectedToIncarnation = incarnation;
          subscribers.forEach(session -> session.publish(id));
        }
        run.cluster.time.later(HOP_NANOS, () -> onOutcome.accept(outcome));
      }

      @Override
      public void close() {
        if (connectedToIncarnation == incarnation) {
          subscribers.forEach(session -> session.publishWill(id));
        }
      }
    };
  }
}
