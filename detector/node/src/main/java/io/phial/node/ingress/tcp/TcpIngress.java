package io.phial.node.ingress.tcp;

import static io.phial.common.Nanos.MILLI;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.phial.membership.net.SourceAddress;
import io.phial.node.auth.Authenticator;
import io.phial.node.config.ClientProtocolSettings;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.ConnectionIngress;
import io.phial.node.ingress.Denial;
import io.phial.node.routing.ReportSink;
import io.phial.node.sockets.ServerSocketSetup;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import org.jspecify.annotations.Nullable;

/**
 * Receives beats over TCP, in the format described in {@code docs/reference/protocol.md}. One event
 * loop serves all connections.
 *
 * <p>A client's input affects only its own record and the counters. An error on one connection
 * closes only that connection.
 */
public final class TcpIngress extends ConnectionIngress<TcpIngressOptions, TcpConnection> {
  private static final String TOO_MANY = "ERR too many connections\n";

  private final AnonymousQuota<Channel> anonymous;

  /**
   * Creates the ingress without opening its ports.
   *
   * @param tlsPort the TLS port; 0 for any free port, {@link ClientProtocolSettings#OFF} for none
   */
  public TcpIngress(
      Vertx vertx,
      TcpIngressOptions options,
      ServerSocketSetup sockets,
      int tlsPort,
      Authenticator authenticator,
      ReportSink sink,
      ClientProfiles profiles,
      MeterRegistry meters) {
    super(vertx, "tcp", options, sockets, tlsPort, authenticator, sink, profiles, meters);
    anonymous = new AnonymousQuota<>(guard().untrustedMax());
  }

  /**
   * Redirects the clients that support it. They are served until they disconnect.
   *
   * @param others other nodes; may be empty
   */
  public void drain(AlternativeEndpoints others) {
    onLoop(() -> {
      int turn = 0;
      for (TcpConnection connection : connections().all()) {
        connection.move(others, turn++);
      }
    });
  }

  /** Closes the ports and all connections. The clients are dropped without a verdict. */
  public Future<Void> stop() {
    return stop(() -> connections().all().forEach(TcpConnection::drop), 0);
  }

  @Override
  protected void onConnection(Channel channel) {
    if (isFull()) {
      counters().connectionsRefused.increment();
      refuse(channel);
      return;
    }
    TcpConnection connection = new TcpConnection(channel, this, System.nanoTime());
    add(connection);
    addStranger(connection, options().strangerMillisMax() * MILLI, connection::expel);
    connection.takeOver(new AuthLineReader(guard(), connection));
  }

  @Override
  protected String comeBackAfter(int millis) {
    return "ERR busy, retry after " + millis + " ms\n";
  }

  private void refuse(Channel channel) {
    var _ =
        channel
            .writeAndFlush(ByteBufUtil.writeAscii(channel.alloc(), TOO_MANY))
            .addListener(sent -> {
              if (!sent.isSuccess()) {
                counters().unsent.increment();
              }
            })
            .addListener(ChannelFutureListener.CLOSE);
  }

  /** Counts a registration or recovery of an anonymous client. Returns null if it may go on. */
  @Nullable Denial chargeAnonymous(Channel channel) {
    if (guard().isOpen()) {
      return null;
    }
    Denial denial = anonymous.charge(channel, SourceAddress.of(channel), System.nanoTime());
    if (denial == null) {
      guard().keep(channel);
    }
    return denial;
  }

  /** Called when a connection closes or names its client. */
  void releaseAnonymous(Channel channel) {
    anonymous.release(channel);
  }
}
