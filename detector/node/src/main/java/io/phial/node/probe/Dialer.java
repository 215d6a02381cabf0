package io.phial.node.probe;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.EventLoop;
import io.phial.membership.net.ConnectFailures;
import io.phial.node.config.Url;
import io.phial.node.outbound.Outbound;
import io.phial.node.outbound.ProbeAllowList;
import io.phial.protocol.ProbeResult;
import io.phial.protocol.ProbeResult.Outcome;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Opens the connections of one call, one after the other. Confined to the call's event loop. */
// Netty's futures of a close or a timer tell nothing that matters here.
@SuppressWarnings("FutureReturnValueIgnored")
final class Dialer {
  /** An address has this long before the next is tried beside it (RFC 8305). */
  private static final long HEAD_START_MILLIS = 200;

  static final int ADDRESSES_MAX = 32;
  private static final int ATTEMPTS_AT_ONCE_MAX = 3;

  private final EventLoop loop;
  private final ChannelFactory<? extends Channel> sockets;
  private final Function<String, CompletableFuture<List<InetAddress>>> names;
  private final ProbeAllowList networks;
  private final ScopeGuard guard;
  private final Deque<Channel> open = new ArrayDeque<>();
  private @Nullable InetAddress connected;
  private boolean isLookingUp;
  private boolean isOver;

  Dialer(
      ContextInternal context,
      Function<String, CompletableFuture<List<InetAddress>>> names,
      ProbeAllowList networks,
      ScopeGuard guard) {
    this.loop = context.nettyEventLoop();
    this.sockets = context.owner().transport().channelFactory(false);
    this.names = names;
    this.networks = networks;
    this.guard = guard;
  }

  /** Connects to a host. It checks the very addresses that it uses, so DNS cannot get past it. */
  Future<Channel> connect(Url url) {
    return lookUp(url)
        .compose(all -> {
          guard.onResolved(all);
          List<InetAddress> allowed =
              all.stream().filter(one -> refusal(one) == null).limit(ADDRESSES_MAX).toList();
          return allowed.isEmpty()
              ? Future.failedFuture(refusal(all.getFirst()))
              : new Race(allowed, url.usedPort()).start();
        })
        .map(channel -> {
          guard.onConnected(url, List.of(Objects.requireNonNull(connected)));
          return channel;
        });
  }

  private @Nullable ProbeFailure refusal(InetAddress address) {
    String unlisted = networks.refusal(address);
    return unlisted == null
        ? guard.refusal(address)
        : new ProbeFailure(Outcome.BAD_ANSWER, unlisted);
  }

  /**
   * Connects to a proxy, unless the URL that it is to call is forbidden. The proxy resolves the
   * name itself. Where this node can do so too, it checks every address of the answer.
   */
  Future<Channel> connectToProxy(Url proxy, Url url, long timeoutMillis) {
    String asWritten = networks.refusal(url.bareHost());
    if (asWritten != null) {
      return ProbeFailure.failWithBadAnswer(asWritten);
    }
    return addressesAtProxy(url.bareHost(), timeoutMillis / 3)
        .compose(all -> {
          ProbeFailure refusal = all.isEmpty() ? refusalOfUnresolved(url) : refusalOfAny(all);
          if (refusal != null) {
            return Future.failedFuture(refusal);
          }
          guard.onConnected(url, all);
          return lookUp(proxy)
              .compose(own -> new Race(own, proxy.usedPort()).start())
              .recover(Dialer::blameProxy);
        });
  }

  /** Returns none if this node cannot tell. It reads 012.0.0.1 as decimal, and a proxy as octal. */
  private Future<List<InetAddress>> addressesAtProxy(String host, long waitMillis) {
    return host.matches("(\\d+\\.)*0\\d[\\d.]*")
        ? Future.succeededFuture(List.of())
        : onLoop(names.apply(host).copy().orTimeout(waitMillis, TimeUnit.MILLISECONDS))
            .otherwise(List.of());
  }

  private @Nullable ProbeFailure refusalOfAny(List<InetAddress> all) {
    guard.onResolved(all);
    return all.stream().flatMap(one -> Stream.ofNullable(refusal(one))).findFirst().orElse(null);
  }

  private @Nullable ProbeFailure refusalOfUnresolved(Url url) {
    return networks.networks().isEmpty()
        ? guard.refusalOfUnresolved(url)
        : new ProbeFailure(
            Outcome.BAD_ANSWER, "this node cannot look the name up, so " + ProbeAllowList.OUTSIDE);
  }

  private static Future<Channel> blameProxy(Throwable failure) {
    ProbeResult result = ProbeFailure.resultOf(failure);
    return Future.failedFuture(
        result.outcome() == Outcome.NOT_MADE
            ? failure
            : ProbeFailure.noAnswer("cannot reach the proxy: " + result.cause()));
  }

  private Future<List<InetAddress>> lookUp(Url url) {
    closeAll();
    isLookingUp = true;
    return onLoop(names.apply(url.bareHost())).andThen(done -> isLookingUp = false);
  }

  /** Continues on the call's event loop. */
  <T> Future<T> onLoop(CompletableFuture<T> work) {
    Promise<T> done = Promise.promise();
    work.whenCompleteAsync(done::complete, loop);
    return done.future();
  }

  boolean isLookingUp() {
    return isLookingUp;
  }

  /** Closes what is open, and opens nothing more. */
  void close() {
    isOver = true;
    closeAll();
  }

  private void closeAll() {
    while (!open.isEmpty()) {
      open.remove().close();
    }
  }

  /** Tries the addresses of a host, and keeps the first connection. */
  private final class Race {
    private final List<InetAddress> addresses;
    private final int port;
    private final Promise<Channel> winner = Promise.promise();
    private final Map<InetAddress, Throwable> failures = new LinkedHashMap<>();
    private int started;

    Race(List<InetAddress> addresses, int port) {
      this.addresses = addresses.subList(0, Math.min(addresses.size(), ADDRESSES_MAX));
      this.port = port;
    }

    Future<Channel> start() {
      attempt(0);
      return winner.future();
    }

    private void attempt(int index) {
      if (isOver || winner.future().isComplete() || index != started || index == addresses.size()) {
        return;
      }
      started++;
      if (open.size() == ATTEMPTS_AT_ONCE_MAX) {
        open.remove().close();
      }
      Channel channel;
      try {
        channel = sockets.newChannel();
      } catch (RuntimeException e) {
        winner.fail(LocalRouteCheck.noSocket());
        return;
      }
      open.add(channel);
      channel.config().setConnectTimeoutMillis(0);
      loop.schedule(() -> attempt(index + 1), HEAD_START_MILLIS, TimeUnit.MILLISECONDS);
      InetAddress address = addresses.get(index);
      loop.register(channel)
          .addListener(registered ->
              channel
                  .connect(new InetSocketAddress(address, port))
                  .addListener(done -> onEnd(channel, address, done.cause())));
    }

    private void onEnd(Channel channel, InetAddress address, @Nullable Throwable failure) {
      if (!open.remove(channel)) {
        return;
      } else if (failure == null) {
        closeAll();
        open.add(channel);
        connected = address;
        winner.tryComplete(channel);
        return;
      }
      channel.close();
      failures.put(address, failure);
      if (started < addresses.size()) {
        attempt(started);
      } else if (open.isEmpty()) {
        winner.tryFail(explain());
      }
    }

    /** An address without a route says nothing about the target, if another one has a route. */
    private ProbeFailure explain() {
      try {
        failures.keySet().removeIf(address -> !LocalRouteCheck.leadTo(address));
        if (failures.isEmpty()) {
          return LocalRouteCheck.isCutOffFrom(addresses)
              ? LocalRouteCheck.noRoute()
              : ProbeFailure.noAnswer("no route to the host");
        }
      } catch (ProbeFailure noSocket) {
        return noSocket;
      }
      return failures.values().stream()
          .filter(one -> !ConnectFailures.isRefused(one))
          .findFirst()
          .map(Dialer::classify)
          .orElse(new ProbeFailure(Outcome.PORT_CLOSED, "connection refused"));
    }
  }

  /** Netty's native transport names EADDRNOTAVAIL only by its number. */
  private static ProbeFailure classify(Throwable failure) {
    return failure instanceof BindException
            || String.valueOf(failure.getMessage()).contains("error(-99)")
        ? LocalRouteCheck.noSocket()
        : ProbeFailure.noAnswer(Outbound.describe(failure));
  }
}
