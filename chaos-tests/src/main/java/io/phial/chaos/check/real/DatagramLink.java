package io.phial.chaos.check.real;

import io.phial.chaos.check.Link;
import io.phial.protocol.BeatCodec;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionRequest;
import io.phial.protocol.Tickets;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.datagram.DatagramPacket;
import io.vertx.core.datagram.DatagramSocket;
import io.vertx.core.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** A client's UDP socket and session. */
final class DatagramLink implements Link {
  /** After this many attempts without an ack, which take 10 s, the client registers again. */
  private static final int UNANSWERED_MAX = 20;

  /** Registers a client at a node with access control. */
  interface Sessions {
    /** Returns the body of the answer, on the clients' event loop. */
    Future<String> request(int node, Hello hello);
  }

  private final Sender sender;
  private final DatagramSocket socket;
  private final List<SocketAddress> nodes;
  private final IntConsumer onSentAway;
  private final @Nullable Sessions sessions;

  private @Nullable Welcome session;
  private int counter;
  private int unanswered;

  /** The registration that is under way. */
  private @Nullable Hello hello;

  private int node;
  private @Nullable Message message;
  private @Nullable Consumer<Outcome> waiter;

  DatagramLink(
      Sender sender,
      DatagramSocket socket,
      List<SocketAddress> nodes,
      @Nullable Sessions sessions,
      IntConsumer onSentAway) {
    this.sessions = sessions;
    this.sender = sender;
    this.socket = socket;
    this.nodes = nodes;
    this.onSentAway = onSentAway;
  }

  @Override
  public void send(int target, Message next, Consumer<Outcome> onOutcome) {
    socket.handler(this::onPacket);
    counter += next.equals(message) ? 0 : 1;
    node = target;
    message = next;
    waiter = onOutcome;
    if (session == null || hello != null || ++unanswered > UNANSWERED_MAX) {
      register();
    }
    transmit();
  }

  private void register() {
    if (hello == null) {
      long graceMillis = sender.timing().graceMillis();
      ClientTraits traits =
          graceMillis > 0 ? ClientTraits.NONE.withGrace(graceMillis) : ClientTraits.NONE;
      long nonce = ThreadLocalRandom.current().nextLong();
      int intervalMillis = (int) sender.timing().intervalMillis();
      hello = new Hello(nonce, 0, sender.incarnation(), intervalMillis, sender.id(), traits);
    }
    if (sessions == null) {
      write(hello.encode(), nodes.get(node));
    } else {
      long nonce = hello.nonce();
      SocketAddress from = nodes.get(node);
      sessions
          .request(node, hello)
          .onSuccess(body -> onReply(SessionRequest.welcome(nonce, body), from));
    }
  }

  /** A registration ends a silence, so that must be announced, and confirmed, after it. */
  private boolean awaitsRegistration() {
    return hello != null && message != null && message.kind() == Kind.QUIET;
  }

  private void transmit() {
    if (session == null || message == null || waiter == null || awaitsRegistration()) {
      return;
    }
    int number = session.session();
    byte[] datagram =
        switch (message.kind()) {
          case BEAT -> BeatCodec.beat(session.key(), number, counter);
          case QUIET ->
              BeatCodec.announcement(session.key(), number, counter, (int) message.quietMillis());
          default -> BeatCodec.goodbye(session.key(), number, counter);
        };
    write(Tickets.attach(session.ticket(), datagram), nodes.get(node));
  }

  private void onPacket(DatagramPacket packet) {
    if (waiter == null) {
      return; // the client may hang, and must then not go on with a registration
    }
    byte[] data = packet.data().getBytes();
    if (data.length == BeatCodec.ACK_BYTES) {
      onAck(data, packet.sender());
    } else {
      onReply(RegistrationMessage.decode(data, data.length), packet.sender());
    }
  }

  private void onReply(@Nullable RegistrationMessage reply, SocketAddress from) {
    if (waiter == null || hello == null || reply == null || reply.nonce() != hello.nonce()) {
      return;
    }
    if (reply instanceof Challenge challenge) {
      write(hello.withCookie(challenge.cookie()).encode(), from);
    } else if (reply instanceof Welcome welcome) {
      counter = session != null && session.session() == welcome.session() ? counter + 1 : 1;
      session = welcome;
      hello = null;
      unanswered = 0;
      transmit();
    }
  }

  private void onAck(byte[] data, SocketAddress from) {
    BeatCodec.Ack ack =
        session == null ? null : BeatCodec.readAck(session.key(), counter, data, data.length);
    if (ack == null) {
      return;
    }
    if (ack.registerAgain()) {
      register(); // a node that does not know the session has not accepted the message
      return;
    } else if (awaitsRegistration()) {
      return;
    }
    unanswered = 0;
    Consumer<Outcome> once = waiter;
    waiter = null;
    Objects.requireNonNull(once).accept(Outcome.ACKNOWLEDGED);
    if (ack.goElsewhere() && from.port() == nodes.get(node).port()) {
      onSentAway.accept(node);
    }
  }

  private void write(byte[] datagram, SocketAddress to) {
    socket.send(Buffer.buffer(datagram), to.port(), to.host());
  }

  @Override
  public void close() {
    waiter = null;
    socket.close();
  }
}
