package io.phial.membership;

import static io.phial.common.Bounds.check;

import io.phial.membership.net.GossipLoop;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A member that has joined: its gossip, its list, and the application's Vert.x. */
final class LocalMember implements Membership {
  private final VertxInternal application;
  private final boolean ownsApplication;
  private final Joiner.Joined gossip;
  private final MemberList list;
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private final Promise<Void> closed = Promise.promise();

  /** Vert.x holds its hooks only weakly. */
  private final Closeable hook = done -> leave().onComplete(done);

  private LocalMember(Vertx application, boolean ownsApplication, Joiner.Joined gossip) {
    this.application = (VertxInternal) application;
    this.ownsApplication = ownsApplication;
    this.gossip = gossip;
    this.list = gossip.list();
  }

  static Future<Membership> join(@Nullable Vertx vertx, MembershipOptions given) {
    MembershipOptions options = new MembershipOptions(given);
    check(!options.key().isEmpty(), "key", "set with setKey", "missing");
    Promise<Membership> joined = Promise.promise();
    // Looking up names and creating a Vert.x both block.
    new Thread(() -> start(vertx, options, joined), "phial-membership-join").start();
    return onCallersContext(joined.future());
  }

  private static void start(
      @Nullable Vertx given, MembershipOptions options, Promise<Membership> joined) {
    Vertx application = given == null ? Joiner.smallVertx() : given;
    LocalMember member = null;
    try {
      Joiner joiner = new Joiner(options, (VertxInternal) application);
      member = new LocalMember(application, given == null, joiner.join());
      member.tieToApplication();
      // A Vert.x that has just been closed ignores the hook.
      joiner.checkOpen();
    } catch (RuntimeException | InterruptedException e) {
      if (member != null) {
        member.leave().await();
      } else if (given == null) {
        application.close().await();
      }
      joined.fail(e instanceof JoinException ? e : new JoinException("cannot join: " + e, e));
      return;
    }
    joined.complete(member);
  }

  private void tieToApplication() {
    application.addCloseHook(hook);
    // This keeps the hook from being collected, even if the application drops this member.
    gossip.loop().hold(hook);
  }

  private static <T> Future<T> onCallersContext(Future<T> future) {
    Context caller = Vertx.currentContext();
    return caller == null ? future : Future.fromCompletionStage(future.toCompletionStage(), caller);
  }

  private Context handlerContext() {
    Context caller = Vertx.currentContext();
    return caller == null ? application.createWorkerContext() : caller;
  }

  @Override
  public Member self() {
    return list.self();
  }

  @Override
  public List<Member> members() {
    return list.members();
  }

  @Override
  public Optional<Member> ownerOf(String key) {
    return list.ownerOf(key);
  }

  @Override
  public Subscription listen(Handler<MemberEvent> handler) {
    return list.listen(handlerContext(), handler);
  }

  @Override
  public LocalStatus status() {
    return list.status();
  }

  @Override
  public Subscription listenToStatus(Handler<LocalStatus> handler) {
    return list.listenToStatus(handlerContext(), handler);
  }

  @Override
  public void updateMetadata(Map<String, String> metadata) {
    Map<String, String> checked = new MembershipOptions().setMetadata(metadata).getMetadata();
    if (!isClosing.get()) {
      gossip.loop().announce(now -> now.withMetadata(checked));
    }
  }

  @Override
  public List<String> problems() {
    return gossip.problems().present(System.nanoTime());
  }

  @Override
  public Future<Void> close() {
    application.removeCloseHook(hook);
    Future<Void> left = leave();
    // The caller's context may be one of those that end now.
    return ownsApplication ? left : onCallersContext(left);
  }

  private Future<Void> leave() {
    if (isClosing.compareAndSet(false, true)) {
      list.onClosed();
      GossipLoop loop = gossip.loop();
      Supplier<Future<Void>> closeApplication =
          ownsApplication ? application::close : Future::succeededFuture;
      loop.leave()
          .andThen(left -> list.cancelHandlers())
          .eventually(gossip.vertx()::close)
          .eventually(closeApplication)
          .onComplete(closed);
    }
    return closed.future();
  }
}
