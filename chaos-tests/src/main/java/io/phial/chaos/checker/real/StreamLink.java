package io.phial.chaos.checker.real;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.phial.chaos.checker.ClientLink;
import io.phial.chaos.checker.real.ClientFraming.Exchange;
import io.phial.protocol.CheckResults;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A client's TCP connection. Over HTTP, each request has its own. */
final class StreamLink implements ClientLink {
  private final ClientFraming framing;
  private final Sender sender;
  private final String token;
  private final IntFunction<Future<NetSocket>> connector;
  private final IntConsumer onSentAway;
  private @Nullable Connection connection;

  StreamLink(
      ClientFraming framing,
      Sender sender,
      String token,
      IntFunction<Future<NetSocket>> connector,
      IntConsumer onSentAway) {
    this.framing = framing;
    this.sender = sender;
    this.token = token;
    this.connector = connector;
    this.onSentAway = onSentAway;
  }

  @Override
  public void send(int node, Message message, Consumer<Outcome> onOutcome) {
    Exchange exchange = framing.encode(sender, message, token);
    Connection old = connection;
    if (old != null && old.node == node && old.isIdle() && framing != ClientFraming.HTTP) {
      old.exchange(exchange, onOutcome);
      return;
    }
    close();
    Connection fresh = new Connection(node);
    connection = fresh;
    fresh.open(
        framing.greeting(sender, message, token),
        greeted -> {
          if (greeted == Outcome.ACKNOWLEDGED) {
            fresh.exchange(exchange, onOutcome);
          } else {
            onOutcome.accept(greeted);
          }
        });
  }

  @Override
  public void tell(CheckResults results) {
    if (connection != null && connection.isIdle() && connection.socket != null) {
      connection.socket.write(ClientFraming.line(results));
    }
  }

  @Override
  public void close() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  private final class Connection {
    private final int node;
    private final StringBuilder input = new StringBuilder();
    private @Nullable NetSocket socket;
    private @Nullable Pattern awaited;
    private @Nullable Consumer<Outcome> waiter;
    private boolean isClosed;

    Connection(int node) {
      this.node = node;
    }

    boolean isIdle() {
      return !isClosed && waiter == null;
    }

    void open(Exchange greeting, Consumer<Outcome> onOutcome) {
      waiter = onOutcome;
      connector
          .apply(node)
          .onFailure(refused -> onEnd())
          .onSuccess(connected -> {
            socket = connected;
            if (isClosed) {
              close();
              return;
            }
            connected.handler(this::onInput).exceptionHandler(reset -> {});
            connected.closeHandler(closed -> onEnd());
            exchange(greeting, onOutcome);
            onInput(Buffer.buffer()); // an empty greeting needs no answer
          });
    }

    void exchange(Exchange exchange, Consumer<Outcome> onOutcome) {
      input.setLength(0);
      awaited = exchange.acknowledgement();
      waiter = onOutcome;
      Future<Void> written =
          Objects.requireNonNull(socket)
              .write(Buffer.buffer(exchange.request().getBytes(ISO_8859_1)));
      if (awaited == null) {
        written.onSuccess(done -> answer(Outcome.SENT));
      }
    }

    private void onInput(Buffer bytes) {
      input.append(bytes.toString(ISO_8859_1));
      if (awaited != null && awaited.matcher(input).find()) {
        answer(Outcome.ACKNOWLEDGED);
      }
    }

    /** A node closes the connection after a refusal, so refusals need no parsing. */
    private void onEnd() {
      boolean wasIdle = isIdle();
      isClosed = true;
      answer(Outcome.UNANSWERED);
      if (wasIdle && framing != ClientFraming.HTTP) {
        onSentAway.accept(node);
      }
    }

    private void answer(Outcome outcome) {
      Consumer<Outcome> once = waiter;
      waiter = null;
      awaited = null;
      if (once != null) {
        once.accept(outcome);
      }
    }

    void close() {
      isClosed = true;
      waiter = null;
      if (socket != null) {
        socket.close();
      }
    }
  }
}
