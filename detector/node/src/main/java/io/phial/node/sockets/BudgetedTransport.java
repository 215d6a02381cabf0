package io.phial.node.sockets;

import io.netty.channel.ChannelFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.impl.VertxThread;
import io.vertx.core.impl.transports.EpollTransport;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.spi.VertxThreadFactory;
import io.vertx.core.spi.transport.Transport;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Vert.x's epoll or JDK transport, with every listening socket under the {@link OpenFileBudget}.
 * Vert.x has no other hook that runs when a connection is accepted.
 */
public final class BudgetedTransport {
  private final boolean isNative;
  private volatile @Nullable OpenFileBudget budget;

  private BudgetedTransport(boolean isNative) {
    this.isNative = isNative;
  }

  /** Creates a Vert.x instance. It uses epoll if the options prefer that and it is available. */
  public static Vertx open(VertxOptions options) {
    var transport =
        new BudgetedTransport(options.getPreferNativeTransport() && Epoll.isAvailable());
    Vertx vertx =
        VertxBootstrap.create()
            .options(options)
            .transport(transport.implementation())
            .threadFactory(new QuietWorkers())
            .init()
            .vertx();
    transport.budget = OpenFileBudget.of(vertx);
    return vertx;
  }

  private Transport implementation() {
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

  /** Vert.x closes its event loops without waiting for workers, whose results are then rejected. */
  private static final class QuietWorkers implements VertxThreadFactory {
    @Override
    public VertxThread newVertxThread(
        Runnable target, String name, boolean isWorker, long timeMax, TimeUnit unit) {
      var thread = new VertxThread(target, name, isWorker, timeMax, unit);
      thread.setUncaughtExceptionHandler((failed, e) -> {
        if (!isWorker || !(e instanceof RejectedExecutionException)) {
          failed.getThreadGroup().uncaughtException(failed, e);
        }
      });
      return thread;
    }
  }
}
