package io.phial.chaos.sim;

import static io.phial.chaos.sim.SimConnection.NO_PAYLOAD;
import static io.phial.chaos.sim.SimConnection.WAY_NANOS;

import io.phial.chaos.check.Backend;
import io.phial.chaos.check.Link;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply;
import io.phial.core.report.Report;
import io.phial.core.report.Sender.Datagram;
import io.phial.core.spec.ClientSpec;
import io.phial.protocol.Tickets;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** A client's datagram session, and what {@code DatagramHandler} does with its datagrams. */
final class SimDatagramLink implements Link {
  /** After this many attempts without an ack, which take 10 s, the client registers again. */
  private static final int UNANSWERED_MAX = 20;

  private final SimCheck run;
  private final ClientSpec spec;
  private final IntConsumer onSentAway;
  private int session;
  private int counter;
  private int unanswered;
  private int nonce;
  private boolean isRegistering;
  private int node;
  private @Nullable Message message;
  private @Nullable Consumer<Outcome> waiter;

  SimDatagramLink(SimCheck run, ClientSpec spec, IntConsumer onSentAway) {
    this.run = run;
    this.spec = spec;
    this.onSentAway = onSentAway;
  }

  @Override
  public void send(int target, Message next, Consumer<Outcome> onOutcome) {
    counter += next.equals(message) ? 0 : 1;
    node = target;
    message = next;
    waiter = onOutcome;
    if (session == 0 || isRegistering || ++unanswered > UNANSWERED_MAX) {
      register();
    }
    transmit();
  }

  @Override
  public void close() {
    waiter = null;
  }

  private void toNode(int target, Consumer<SimProcess> read) {
    SimProcess process = run.process(Backend.name(target));
    if (process != null && !process.hasClosedPorts) {
      process.datagrams.later(WAY_NANOS, () -> read.accept(process));
    }
  }

  /** A client that awaits no answer may hang, and then reads nothing. */
  private void toClient(Runnable read) {
    run.cluster.time.later(
        WAY_NANOS,
        () -> {
          if (waiter != null) {
            read.run();
          }
        });
  }

  private void register() {
    nonce += isRegistering ? 0 : 1;
    isRegistering = true;
    int ofNonce = nonce;
    int target = node;
    toNode(target, process -> toClient(() -> onChallenge(ofNonce, target)));
  }

  private void onChallenge(int ofNonce, int target) {
    if (isRegistering && ofNonce == nonce) {
      toNode(target, process -> readHello(process, ofNonce));
    }
  }

  private void readHello(SimProcess process, int ofNonce) {
    process.routing.request(
        new Report.Register(spec, Caller.UNKNOWN),
        process.datagrams,
        reply -> {
          if (reply instanceof Reply.Applied applied) {
            process.routing.unknownSessions.remove(applied.session());
            toClient(() -> onWelcome(ofNonce, applied.session()));
          }
        });
  }

  private void onWelcome(int ofNonce, int given) {
    if (isRegistering && ofNonce == nonce) {
      counter = given == session ? counter + 1 : 1;
      session = given;
      isRegistering = false;
      unanswered = 0;
      transmit();
    }
  }

  /** A registration ends a silence, so that must be announced, and confirmed, after it. */
  private boolean awaitsRegistration() {
    return isRegistering && message != null && message.kind() == Kind.QUIET;
  }

  private void transmit() {
    Message sent = message;
    if (session != 0 && sent != null && !awaitsRegistration()) {
      Datagram from = new Datagram(session, Tickets.NONE, counter);
      toNode(node, process -> read(process, from, sent));
    }
  }

  private void read(SimProcess process, Datagram from, Message sent) {
    SimRouting routing = process.routing;
    if (!routing.canRoute(from.slot())) {
      return;
    }
    Report report =
        switch (sent.kind()) {
          case BEAT -> new Report.Beat(from, NO_PAYLOAD);
          case QUIET -> new Report.Quiet(from, (int) sent.quietMillis());
          default -> new Report.Goodbye(from, "");
        };
    if (sent.kind() != Kind.BEAT) {
      routing.request(report, process.datagrams, reply -> answer(process, from, reply));
      return;
    }
    if (routing.isLocal(from.slot())) {
      int[] sessions = {from.session()};
      long[] tickets = {from.ticket()};
      int[] sequences = {from.sequence()};
      process
          .shardOf(from.slot())
          .run((owner, now) -> owner.onLocalBeats(sessions, tickets, sequences, 1, now));
    } else {
      routing.send(report);
    }
    boolean isUnknown = routing.unknownSessions.contains(from.session());
    answer(process, from, isUnknown ? Reply.Status.UNKNOWN : Reply.APPLIED);
  }

  private void answer(SimProcess process, Datagram to, Reply reply) {
    if (reply instanceof Reply.Applied || reply == Reply.Status.UNKNOWN) {
      int leavingNode = process.isDraining ? process.node.index : -1;
      toClient(() -> onAck(to, reply, leavingNode));
    }
  }

  private void onAck(Datagram to, Reply reply, int leavingNode) {
    Consumer<Outcome> once = waiter;
    if (once == null || to.session() != session || to.sequence() != counter) {
      return;
    }
    if (reply == Reply.Status.UNKNOWN) {
      register();
      return;
    } else if (awaitsRegistration()) {
      return;
    }
    // The session works, so a registration that is under way need not be repeated.
    isRegistering = false;
    unanswered = 0;
    waiter = null;
    once.accept(Outcome.ACKNOWLEDGED);
    if (leavingNode == node) {
      onSentAway.accept(node);
    }
  }
}
