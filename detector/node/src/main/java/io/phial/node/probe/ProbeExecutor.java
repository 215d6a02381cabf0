package io.phial.node.probe;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.phial.common.DurationText;
import io.phial.node.config.ProbeTarget;
import io.phial.node.outbound.AddressScope;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.protocol.ProbeResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Executes probes. Each call does its own name lookup, connection and handshake. Thread-safe; a
 * call runs on its caller's event loop, and never blocks it.
 */
public final class ProbeExecutor {
  private static final long STAY_OPEN_MILLIS_MAX = 250;

  private final Vertx vertx;
  private final ProbeAllowList networks;
  private final UncachedResolver names;
  private final AddressScope.Classifier scopes;

  /** Creates it without connecting. One instance serves any number of targets. */
  public ProbeExecutor(Vertx vertx, ProbeAllowList networks) {
    this(vertx, networks, InetAddress::getAllByName, AddressScope::of);
  }

  ProbeExecutor(
      Vertx vertx,
      ProbeAllowList networks,
      UncachedResolver.Resolver resolver,
      AddressScope.Classifier scopes) {
    this.scopes = scopes;
    this.vertx = vertx;
    this.networks = networks;
    this.names = new UncachedResolver(resolver);
  }

  /**
   * Probes a target once. The future never fails, and completes within about the target's timeout.
   * The call's connections are closed by then.
   *
   * @param tenant whose share of the name lookups it uses
   * @param pin see {@link PinnedAddresses#of}
   * @param onCertificate gets the earliest expiry in each verified chain, in Unix milliseconds
   */
  public Future<ProbeResult> call(
      String tenant,
      ProbeTarget target,
      UnaryOperator<List<InetAddress>> pin,
      LongConsumer onCertificate) {
    var context = (ContextInternal) vertx.getOrCreateContext();
    Promise<ProbeResult> result = context.promise();
    try {
      context
          .nettyEventLoop()
          .execute(() -> run(context, tenant, target, pin, onCertificate).onComplete(result));
    } catch (RejectedExecutionException e) {
      return Future.succeededFuture(
          new ProbeResult(ProbeResult.Outcome.NOT_MADE, "this node is stopping"));
    }
    return result.future();
  }

  private Future<ProbeResult> run(
      ContextInternal context,
      String tenant,
      ProbeTarget target,
      UnaryOperator<List<InetAddress>> pin,
      LongConsumer onCertificate) {
    var dialer =
        new Dialer(
            context, host -> names.resolve(host, tenant), networks, new ScopeGuard(scopes, pin));
    var visit = new HttpProbe(target, dialer, Outbound.of(vertx), onCertificate);
    Supplier<Future<Void>> work =
        switch (target.kind()) {
          case HTTP -> visit::load;
          case TCP -> () -> dialer.connect(target.url()).compose(open -> staysOpen(open, target));
          case GRPC ->
              () -> GrpcHealthClient.call(target, dialer, Outbound.of(vertx), onCertificate);
        };
    Promise<Void> end = Promise.promise();
    var deadline =
        context
            .nettyEventLoop()
            .schedule(
                () -> end.tryFail(timedOut(target, dialer)),
                target.timeout().toMillis() + stayOpenMillis(target),
                TimeUnit.MILLISECONDS);
    Future.succeededFuture()
        .compose(start -> work.get())
        .onComplete(end::tryComplete, end::tryFail);
    return end.future()
        .map(ProbeResult.PASSED)
        .otherwise(failure -> {
          ProbeResult failed = ProbeFailure.resultOf(failure);
          return new ProbeResult(failed.outcome(), failed.cause() + visit.whereabouts());
        })
        .andThen(done -> {
          deadline.cancel(false);
          dialer.close();
        });
  }

  private static ProbeFailure timedOut(ProbeTarget target, Dialer dialer) {
    return ProbeFailure.noAnswer(
        dialer.isLookingUp()
            ? UncachedResolver.NO_ANSWER
            : "timed out after " + DurationText.exact(target.timeout()));
  }

  // A tenth of the interval keeps healthy targets well below the concurrency limit.
  private static long stayOpenMillis(ProbeTarget target) {
    return target.kind() == ProbeTarget.Kind.TCP
        ? Math.min(STAY_OPEN_MILLIS_MAX, target.interval().toMillis() / 10)
        : 0;
  }

  /** A proxy without a backend accepts a connection, then closes it without sending anything. */
  private static Future<Void> staysOpen(Channel channel, ProbeTarget target) {
    Promise<Void> open = Promise.promise();
    var wait =
        channel
            .eventLoop()
            .schedule(() -> open.tryComplete(), stayOpenMillis(target), TimeUnit.MILLISECONDS);
    channel
        .pipeline()
        .addLast(
            new SimpleChannelInboundHandler<Object>() {
              @Override
              protected void channelRead0(ChannelHandlerContext context, Object greeting) {
                open.tryComplete();
              }

              @Override
              public void channelInactive(ChannelHandlerContext context) {
                open.tryFail(ProbeFailure.noAnswer("connection accepted but closed at once"));
              }

              @Override
              public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                channelInactive(context);
              }
            });
    return open.future().andThen(done -> wait.cancel(false));
  }
}
