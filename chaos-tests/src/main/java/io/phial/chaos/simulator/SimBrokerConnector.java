package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.Scheduler.MILLI;

import io.phial.Transport;
import io.phial.chaos.checker.Story;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.BrokerMessageHandler;
import io.phial.core.spec.ClientSpec;
import io.phial.core.spec.IntervalPreferences;
import io.phial.node.ingress.broker.BrokerConnector;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One node's connection to the broker, as {@link BrokerConnector} maintains it. */
final class SimBrokerConnector {
  private static final int RETRY_TICKS = 4;
  private static final int SILENT_TICKS_MAX = 20;

  private final SimProcess process;
  private final SimBroker broker;
  private final Inbox.Source loop;
  private @Nullable Session session;
  private long generation;
  private long ticks;
  private long retryTick;

  SimBrokerConnector(SimProcess process) {
    this.process = process;
    broker = process.run.broker;
    loop = process.inbox.source();
    generation = process.random.nextLong();
    process.eachOwner((owner, now) -> owner.shard().broker().enable(now));
    process.inbox.every(BrokerMessageHandler.CONFIRMATION_MILLIS * MILLI, this::tick);
  }

  private void tick() {
    ticks++;
    if (!process.owns(BrokerConnector.HOLDER_SLOT) || process.hasClosedPorts) {
      close();
    } else if (session != null) {
      session.tick();
    } else if (ticks >= retryTick) {
      generation++;
      session = new Session();
      session.open();
    }
  }

  /** Closes the connection, if this node has it. */
  void close() {
    broker.subscribers.remove(session);
    session = null;
  }

  private void broadcast(boolean isConnected) {
    process.routing.broadcast(new Report.BrokerState(isConnected, generation));
  }

  private void request(Report report) {
    process.request(
        report,
        loop,
        reply -> {
          // The owner may have missed a message.
          generation += reply instanceof Reply.Refused ? Report.BrokerState.LOST_MESSAGE : 0;
        });
  }

  /** One connection. What the broker sends while the link is cut is lost. */
  final class Session {
    private final Inbox.Source socket = process.inbox.source();

    /** Each last will, with the number of pings before it. It counts after the next answer. */
    private final Map<String, Long> wills = new LinkedHashMap<>();

    private int silentTicks;
    private long pings;

    private void open() {
      if (!broker.isUp()) {
        reset();
      } else if (process.reachesClients()) {
        broker.subscribers.add(this);
        receive(() -> broadcast(true));
      }
    }

    private void tick() {
      if (++silentTicks > SILENT_TICKS_MAX) {
        fail();
      } else if (broker.subscribers.contains(this)) {
        long ping = ++pings;
        receive(() -> onPong(ping));
      }
    }

    private void onPong(long pong) {
      wills.forEach((id, before) -> {
        if (before < pong) {
          request(new Report.Will(new Sender.Named(id), false));
        }
      });
      wills.values().removeIf(before -> before < pong);
      broadcast(true);
    }

    void publish(String id) {
      ClientSpec spec =
          new ClientSpec(id, 0, 0, Transport.UDP, Story.INTERVAL_MILLIS * MILLI, false)
              .withPreferences(IntervalPreferences.BROKER);
      receive(() -> {
        wills.remove(id);
        request(new Report.BrokerMessage(spec, true));
      });
    }

    void publishWill(String id) {
      receive(() -> wills.put(id, pings));
    }

    void reset() {
      receive(this::fail);
    }

    private void fail() {
      close();
      retryTick = ticks + RETRY_TICKS;
      broadcast(false);
    }

    private void receive(Runnable handler) {
      if (process.reachesClients()) {
        socket.later(
            SimBroker.HOP_NANOS,
            () -> {
              if (equals(session)) {
                silentTicks = 0;
                handler.run();
              }
            });
      }
    }
  }
}
