package io.phial.node.sockets;

import io.netty.channel.ChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.impl.transports.EpollTransport;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.transport.Transport;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Vert.x's epoll or JDK transport, with every listening socket under the {@link OpenFileBudget}.
 * Vert.x has no other hook that runs when a connection is accepted.
 */
public final class BudgetedTransport implements Transport {
  private final boolean isNative;
  private volatile @Nullable OpenFileBudget budget;

  private BudgetedTransport(boolean isNative) {
    this.isNative = isNative;
  }

  /** Creates a Vert.x instance. It uses epoll if the options prefer that and it is available. */
  public static Vertx open(VertxOptions options) {
    var transport =
        new BudgetedTransport(options.getPreferNativeTransport() && Epoll.isAvailable());
    Vertx vertx = Vertx.builder().with(options).withTransport(transport).build();
    transport.budget = OpenFileBudget.of(vertx);
    return vertx;
  }

  @Override
  public String name() {
    return isNative ? "epoll" : "nio";
  }

  @Override
  public boolean available() {
    return true;
  }

  @Override
  public @Nullable Throwable unavailabilityCause() {
    return null;
  }

  @Override
  public io.vertx.core.spi.transport.Transport implementation() {
    if (isNative) {
      return new EpollTransport() {
        @Override
        public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domain) {
          return guarded(super.serverChannelFactory(domain));
        }
      };
    }
    return new NioTransport() {
      @Override
      public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domain) {
        return guarded(super.serverChannelFactory(domain));
      }
    };
  }

  private ChannelFactory<ServerChannel> guarded(ChannelFactory<? extends ServerChannel> factory) {
    return () -> {
      ServerChannel server = factory.newChannel();
      Objects.requireNonNull(budget).guard(server);
      return server;
    };
  }
}
