package io.phial.chaos.simulator;

import static io.phial.chaos.simulator.SimConnection.WAY_NANOS;

import io.phial.chaos.checker.Backend;
import io.phial.chaos.checker.ClientLink;
import io.phial.chaos.checker.Protocol;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.CheckResults;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** A client's end of its connection. Over HTTP, each request has its own. */
final class SimStreamLink implements ClientLink {
  private final SimCheck run;
  private final Protocol protocol;
  private final ClientSpec spec;
  private final IntConsumer onSentAway;
  private @Nullable Socket socket;

  SimStreamLink(SimCheck run, Protocol protocol, ClientSpec spec, IntConsumer onSentAway) {
    this.run = run;
    this.protocol = protocol;
    this.spec = spec;
    this.onSentAway = onSentAway;
  }

  @Override
  public void send(int node, Message message, Consumer<Outcome> onOutcome) {
    if (socket != null && socket.node == node && socket.isIdle() && protocol != Protocol.HTTP) {
      socket.exchange(message, onOutcome);
      return;
    }
    close();
    SimProcess process = run.process(Backend.name(node));
    if (process == null || (process.hasClosedPorts && protocol != Protocol.HTTP)) {
      run.cluster.time.later(2 * WAY_NANOS, () -> onOutcome.accept(Outcome.UNANSWERED));
      return;
    }
    socket = new Socket(node, process);
    boolean namesClient = message.kind() == Kind.BEAT || message.kind() == Kind.QUIET;
    if (protocol == Protocol.HTTP || (protocol == Protocol.TCP && namesClient)) {
      socket.exchange(message, onOutcome);
    } else {
      socket.greetAndExchange(message, onOutcome);
    }
  }

  @Override
  public void tell(CheckResults results) {
    if (socket != null && !socket.isClosed) {
      socket.peer.tell(results);
    }
  }

  @Override
  public void close() {
    if (socket != null) {
      socket.isClosed = true;
      socket.waiter = null;
      socket.peer.close();
      socket = null;
    }
  }

  private final class Socket {
    private final int node;
    private final SimConnection peer;
    private @Nullable Consumer<Outcome> waiter;
    private boolean isClosed;

    Socket(int node, SimProcess process) {
      this.node = node;
      peer =
          new SimConnection(
              process, protocol, spec, () -> answer(Outcome.ACKNOWLEDGED), this::onEnd);
    }

    boolean isIdle() {
      return !isClosed && waiter == null;
    }

    void greetAndExchange(Message message, Consumer<Outcome> onOutcome) {
      waiter =
          greeted -> {
            if (greeted == Outcome.ACKNOWLEDGED) {
              exchange(message, onOutcome);
            } else {
              onOutcome.accept(greeted);
            }
          };
      peer.greet();
    }

    void exchange(Message message, Consumer<Outcome> onOutcome) {
      waiter = onOutcome;
      peer.send(message);
      if (protocol == Protocol.MQTT && message.kind() == Kind.GOODBYE) {
        run.later(0, () -> answer(Outcome.SENT));
      }
    }

    private void onEnd() {
      boolean wasIdle = isIdle();
      isClosed = true;
      answer(Outcome.UNANSWERED);
      if (wasIdle && protocol != Protocol.HTTP) {
        onSentAway.accept(node);
      }
    }

    private void answer(Outcome outcome) {
      Consumer<Outcome> once = waiter;
      waiter = null;
      if (once != null) {
        once.accept(outcome);
      }
    }
  }
}
