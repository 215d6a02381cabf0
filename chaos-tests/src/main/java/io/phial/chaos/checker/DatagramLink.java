package io.phial.chaos.checker;

import io.phial.protocol.BeatCodec;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.RegistrationMessage;
import io.phial.protocol.RegistrationMessage.Challenge;
import io.phial.protocol.RegistrationMessage.Hello;
import io.phial.protocol.RegistrationMessage.Welcome;
import io.phial.protocol.SessionRequest;
import io.phial.protocol.SessionTickets;
import io.vertx.core.Future;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A client's UDP session, on a real or a simulated socket. */
public final class DatagramLink implements ClientLink {
  /** After this many attempts without an ack, which take 10 s, the client registers again. */
  private static final int UNANSWERED_MAX = 20;

  /** Registers a client at a node with access control. */
  public interface Sessions {
    /** Returns the body of the answer, on the clients' event loop. */
    Future<String> request(int node, Hello hello);
  }

  private final Sender sender;
  private final RandomGenerator random;
  private final IntConsumer onSentAway;
  private final @Nullable Sessions sessions;

  private ObjIntConsumer<byte[]> socket = (data, node) -> {};
  private Runnable closer = () -> {};
  private IntPredicate ignored = from -> false;
  private @Nullable Welcome session;
  private int counter;
  private int unanswered;

  /** The registration that is under way. */
  private @Nullable Hello hello;

  private int node;
  private @Nullable Message message;
  private @Nullable Consumer<Outcome> waiter;

  /** Creates it without a socket. The sessions are null if the nodes are open. */
  public DatagramLink(
      Sender sender, RandomGenerator random, @Nullable Sessions sessions, IntConsumer onSentAway) {
    this.sender = sender;
    this.random = random;
    this.sessions = sessions;
    this.onSentAway = onSentAway;
  }

  /** Sets how to send a datagram to the node with an index, and how to close that socket. */
  public void use(ObjIntConsumer<byte[]> sending, Runnable closing) {
    socket = sending;
    closer = closing;
  }

  @Override
  public void ignore(IntPredicate nodes) {
    ignored = nodes;
  }

  @Override
  public void send(int target, Message next, Consumer<Outcome> onOutcome) {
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
      long nonce = random.nextLong();
      int intervalMillis = (int) sender.timing().intervalMillis();
      hello = new Hello(nonce, 0, sender.incarnation(), intervalMillis, sender.id(), traits);
    }
    if (sessions == null) {
      socket.accept(hello.encode(), node);
    } else {
      long nonce = hello.nonce();
      int from = node;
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
    socket.accept(SessionTickets.attach(session.ticket(), datagram), node);
  }

  /** Handles a datagram from the node with this index. */
  public void onDatagram(byte[] data, int from) {
    if (waiter == null || ignored.test(from)) {
      return; // the client may hang, and must then not go on with a registration
    }
    if (data.length == BeatCodec.ACK_BYTES) {
      onAck(data, from);
    } else {
      onReply(RegistrationMessage.decode(data, data.length), from);
    }
  }

  private void onReply(@Nullable RegistrationMessage reply, int from) {
    if (waiter == null || hello == null || reply == null || reply.nonce() != hello.nonce()) {
      return;
    }
    if (reply instanceof Challenge challenge) {
      socket.accept(hello.withCookie(challenge.cookie()).encode(), from);
    } else if (reply instanceof Welcome welcome) {
      counter = session != null && session.session() == welcome.session() ? counter + 1 : 1;
      session = welcome;
      hello = null;
      unanswered = 0;
      transmit();
    }
  }

  private void onAck(byte[] data, int from) {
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
    // The session works, so a registration that is under way need not be repeated.
    hello = null;
    unanswered = 0;
    Consumer<Outcome> once = waiter;
    waiter = null;
    Objects.requireNonNull(once).accept(Outcome.ACKNOWLEDGED);
    if (ack.goElsewhere() && from == node) {
      onSentAway.accept(node);
    }
  }

  @Override
  public void close() {
    waiter = null;
    closer.run();
  }
}
