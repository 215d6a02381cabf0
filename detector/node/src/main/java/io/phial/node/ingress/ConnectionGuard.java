package io.phial.node.ingress;

import io.micrometer.core.instrument.Counter;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.phial.common.UsageCounts;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.Rights;
import io.phial.node.sockets.AdmissionBacklog;
import io.phial.node.sockets.OpenFileBudget;
import io.phial.protocol.ClientIds;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Access control for the connections of one protocol. A connection stays under the limits of an
 * {@link UntrustedConnectionPool} until it has shown a right, and under those of {@link
 * CallerRateLimits} afterwards. On an open node, the guard admits everybody and only paces TLS
 * handshakes, because a burst of them would block the loop for seconds. Confined to the protocol's
 * event loop.
 */
public final class ConnectionGuard {
  // Setting up TLS takes longer, so those ports accept in smaller batches.
  private static final int TLS_ACCEPT_ROOM = 128;
  // As with ids, a holder gets more connections while it has less than a multiple of the free room.
  private static final int SUBJECT_MULTIPLE = 4;
  private static final int TENANT_MULTIPLE = 8;
  private static final int RETRY_MILLIS = 5_000;

  private static final String UNTRUSTED = "untrusted";

  private final Authenticator authenticator;
  private final OpenFileBudget files;
  private final int untrustedMax;
  private final UntrustedConnectionPool pool;
  private final int connectionsMax;
  private final UsageCounts bySubject = new UsageCounts();
  private final UsageCounts byTenant = new UsageCounts();
  private final CallerRateLimits allowances;
  private final int tlsWeight;

  /** The rights that admitted each connection. */
  private final Map<Channel, Rights> admitted = new ConcurrentHashMap<>();

  /**
   * Creates the guard of an HTTP port. It counts a TLS connection like a plain one.
   *
   * @param expelled counts untrusted connections that were evicted or sent too much
   * @param throttled counts pauses and resets of trusted connections that sent too much
   */
  public ConnectionGuard(
      Vertx vertx,
      Authenticator authenticator,
      int connectionsMax,
      Counter expelled,
      Counter throttled) {
    this(
        vertx,
        authenticator,
        connectionsMax,
        1,
        expelled,
        CallerRateLimits.ofRequests(throttled),
        AdmissionBacklog.of(vertx).ofRequests());
  }

  /**
   * Creates the guard of one protocol.
   *
   * @param tlsWeight how much of the connection limit one TLS connection takes
   */
  ConnectionGuard(
      Vertx vertx,
      Authenticator authenticator,
      int connectionsMax,
      int tlsWeight,
      Counter expelled,
      CallerRateLimits allowances,
      AdmissionBacklog backlog) {
    this.allowances = allowances;
    this.authenticator = authenticator;
    this.connectionsMax = connectionsMax;
    this.tlsWeight = tlsWeight;
    this.files = OpenFileBudget.of(vertx);
    this.untrustedMax = (int) Math.max(8, Math.min(connectionsMax / 4, files.clientsMax() / 8));
    // In a burst of connections, thousands of good clients have connected but not sent their tokens
    // yet.
    LongSupplier room =
        () -> Math.max(untrustedMax, Math.min(connectionsMax / 4, files.clientsLeft()));
    this.pool =
        new UntrustedConnectionPool(room, Runtime.getRuntime().maxMemory() / 32, expelled, backlog);
    authenticator.onRevoked(id -> closeAll(admitted, id));
  }

  private static void closeAll(Map<Channel, Rights> admitted, String revoked) {
    admitted.forEach((channel, rights) -> {
      if (rights.credential().id().equals(revoked)) {
        var _ = channel.close();
      }
    });
  }

  /** True if this node checks nothing. */
  public boolean isOpen() {
    return authenticator.isOpen();
  }

  /** Returns how many untrusted connections may be open. */
  public int untrustedMax() {
    return untrustedMax;
  }

  /** Returns the number of untrusted connections besides the one that was just accepted. */
  public int otherUntrusted() {
    return Math.max(0, pool.size() - 1);
  }

  /** Limits the connections of a port from before their TLS handshake. */
  public void limitPort(int port, boolean isTls) {
    if (!isOpen() || isTls) {
      int room = isTls ? Math.min(untrustedMax, TLS_ACCEPT_ROOM) : untrustedMax;
      files.acceptInBatches(port, room, channel -> limit(channel, isTls));
    }
  }

  /** Limits a new connection. Any thread may call this before the channel has an event loop. */
  void limit(Channel channel, boolean isTls) {
    if ((!isOpen() || isTls) && untrusted(channel) == null) {
      var caller = new UntrustedConnection(channel, isTls, pool);
      caller.needsOnlyHandshake = isOpen();
      channel.pipeline().addFirst(UNTRUSTED, caller);
    }
  }

  /**
   * Checks a token, or else the client certificate. An untrusted connection is not read meanwhile.
   *
   * @param then runs in the caller's context, unless the connection has closed
   */
  public void authenticate(
      Channel channel, @Nullable String token, Consumer<AsyncResult<Rights>> then) {
    if (isOpen()) {
      then.accept(Future.succeededFuture(Rights.ALL));
      return;
    }
    ContextInternal loop = ContextInternal.current();
    UntrustedConnection caller = untrusted(channel);
    if (caller != null) {
      caller.checksPending++;
    }
    authenticator
        .authenticate(
            token, tlsSession(channel), addressOf(channel).getHostAddress(), channel::isOpen)
        .onComplete(done ->
            loop.emit(
                done,
                result -> {
                  if (channel.isOpen()) {
                    onChecked(caller, result, then);
                  }
                }));
  }

  private static void onChecked(
      @Nullable UntrustedConnection caller,
      AsyncResult<Rights> result,
      Consumer<AsyncResult<Rights>> then) {
    if (caller == null) {
      then.accept(result);
      return;
    }
    caller.rights = result.succeeded() ? result.result() : Rights.NONE;
    Denial missing = caller.rights.equals(Rights.NONE) ? Denial.NO_CREDENTIALS : null;
    caller.denial = result.succeeded() ? missing : Denial.of(result.cause());
    then.accept(result);
    caller.checksPending--;
    caller.proceed();
  }

  /**
   * Decides whether a connection may beat for an id, and trusts it if so. A connection can be
   * admitted for one id only. {@link #whyEnded} tells when it must go.
   *
   * @param id null to ask only for valid credentials, and keep the limits
   * @return null if it may
   */
  @Nullable Denial admit(Channel channel, @Nullable String id) {
    UntrustedConnection caller = untrusted(channel);
    if (caller == null || isOpen()) {
      return isOpen() ? null : Denial.NO_CREDENTIALS;
    }
    // This comes before the check, so that no revocation can slip in between.
    if (admitted.put(channel, caller.rights) == null) {
      channel.closeFuture().addListener(closed -> admitted.remove(channel));
    }
    // A TCP client may name its id long after it sent its token.
    String ended = whyEnded(channel);
    if (ended != null) {
      return new Denial(Denial.Kind.INVALID, ended, 0);
    }
    if (caller.denial != null || id == null) {
      return caller.denial;
    }
    if (!caller.rights.mayBeat(id)) {
      return new Denial(
          Denial.Kind.FORBIDDEN,
          "no beat right for "
              + ClientIds.printable(id)
              + caller.rights.beatHint()
              + "; the caller is "
              + caller.rights.caller(),
          0);
    }
    String subject = caller.rights.holder();
    String tenant = ClientIds.tenant(id);
    int weight = tlsSession(channel) == null ? 1 : tlsWeight;
    Denial overQuota = overQuota(subject, tenant, weight, files.clientsLeft());
    if (overQuota == null) {
      count(subject, tenant, weight);
      channel.closeFuture().addListener(closed -> count(subject, tenant, -weight));
      throttle(channel, subject);
      caller.isTrusted = true;
    }
    return overQuota;
  }

  /** Says why the rights that admitted a connection have ended, or returns null. */
  @Nullable String whyEnded(Channel channel) {
    Rights rights = admitted.get(channel);
    String ended = rights == null ? null : rights.whyInvalid();
    return ended == null ? null : "the token or certificate " + ended;
  }

  /**
   * Returns why there is no room for a connection, or null. Ids without a slash have no tenant
   * quota.
   *
   * @param weight how many plain connections it counts as
   * @param freeFiles how many more connections the process has files for
   */
  @Nullable Denial overQuota(String subject, String tenant, int weight, long freeFiles) {
    long free = connectionsMax - bySubject.total();
    long room = Math.min(free, Math.max(1, Math.min(free, freeFiles)) * weight);
    if (free < weight) {
      return usedUp("node");
    } else if (!bySubject.allows(subject, SUBJECT_MULTIPLE, room)) {
      return usedUp("subject");
    }
    return tenant.isEmpty() || byTenant.allows(tenant, TENANT_MULTIPLE, room)
        ? null
        : usedUp("tenant");
  }

  void count(String subject, String tenant, int change) {
    bySubject.add(subject, change);
    byTenant.add(tenant, change);
  }

  private static Denial usedUp(String holder) {
    return new Denial(
        Denial.Kind.BUSY, "connection quota of this " + holder + " is used up", RETRY_MILLIS);
  }

  /**
   * Trusts the connection of a request that has shown a right, and charges the request to its
   * subject.
   */
  public void trust(Channel channel, String subject) {
    if (!isOpen() && channel.isOpen()) {
      throttle(channel, subject);
      ThrottledConnection.charge(channel);
      trust(channel);
    }
  }

  private void throttle(Channel channel, String subject) {
    ThrottledConnection known = channel.pipeline().get(ThrottledConnection.class);
    if (known != null) {
      known.subject = subject;
    } else if (untrusted(channel) != null) {
      channel
          .pipeline()
          .addAfter(UNTRUSTED, "throttled", new ThrottledConnection(subject, allowances));
    }
  }

  void trust(Channel channel) {
    UntrustedConnection caller = untrusted(channel);
    if (caller != null) {
      caller.isTrusted = true;
      caller.proceed();
    }
  }

  /** Lets a connection send as much as a new one. Call once its earlier input uses no memory. */
  public void renewInput(Channel channel) {
    UntrustedConnection caller = untrusted(channel);
    if (caller != null) {
      caller.renewInput();
    }
  }

  /**
   * Exempts a connection from eviction, because another quota counts it. Its input stays limited.
   */
  public void keep(Channel channel) {
    UntrustedConnection caller = untrusted(channel);
    if (caller != null) {
      pool.exempt(caller);
    }
  }

  private static @Nullable UntrustedConnection untrusted(Channel channel) {
    return channel.pipeline().get(UntrustedConnection.class);
  }

  /** Returns a connection's TLS session, or null without TLS. */
  public static @Nullable SSLSession tlsSession(Channel channel) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    return tls == null ? null : tls.engine().getSession();
  }

  private static InetAddress addressOf(Channel channel) {
    return ((InetSocketAddress) channel.remoteAddress()).getAddress();
  }
}
