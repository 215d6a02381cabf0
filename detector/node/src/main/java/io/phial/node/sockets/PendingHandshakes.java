package io.phial.node.sockets;

import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.Vertx;
import java.net.InetSocketAddress;
import java.util.Objects;

/**
 * Limits the unfinished TLS handshakes of a port, which its server does not see as connections yet.
 * At the limit, the address with the most handshakes loses its oldest. Thread-safe.
 */
public final class PendingHandshakes {
  private final FairShares<Channel> pending = new FairShares<>();
  private final OpenFileBudget files;
  private final int pendingMax;
  private final Runnable onEvicted;

  private PendingHandshakes(OpenFileBudget files, int pendingMax, Runnable onEvicted) {
    this.files = files;
    this.pendingMax = pendingMax;
    this.onEvicted = onEvicted;
  }

  /** Applies the limit to a listening TLS port. */
  public static void limit(Vertx vertx, int port, int pendingMax, Runnable onEvicted) {
    OpenFileBudget files = OpenFileBudget.of(vertx);
    files.onAccepted(port, new PendingHandshakes(files, pendingMax, onEvicted)::accepted);
  }

  private synchronized void accepted(Channel channel) {
    if (!(channel.remoteAddress() instanceof InetSocketAddress from)) {
      return;
    }
    if (pending.size() >= (files.isShort() ? ConnectionLimit.IDLE_MIN : pendingMax)) {
      Channel oldest = Objects.requireNonNull(pending.oldestOfLargest(0));
      pending.remove(oldest);
      oldest.eventLoop().execute(() -> ConnectionCloser.reset(oldest));
      onEvicted.run();
    }
    pending.add(channel, from.getAddress().getHostAddress());
    channel.closeFuture().addListener(closed -> finished(channel));
    // This runs after the server has set up the channel.
    channel
        .eventLoop()
        .execute(
            () -> {
              SslHandler tls = channel.pipeline().get(SslHandler.class);
              if (tls == null) {
                finished(channel);
              } else {
                tls.handshakeFuture().addListener(done -> finished(channel));
              }
            });
  }

  private synchronized void finished(Channel channel) {
    pending.remove(channel);
  }
}
