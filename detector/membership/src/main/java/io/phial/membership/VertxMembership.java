package io.phial.membership;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * Ties a {@link Membership} to an application's Vert.x 5. Other programs need not load this class.
 */
// The shaded jar has this one class file unchanged, so it must have no nested classes.
public final class VertxMembership extends VerticleBase {
  private final MembershipOptions options;
  private final CompletableFuture<Membership> joined = new CompletableFuture<>();

  private VertxMembership(MembershipOptions options) {
    this.options = options;
  }

  /**
   * Like {@link Membership#join}, but the result and all handlers run on the caller's context. The
   * member says goodbye when the calling verticle is undeployed, or when Vert.x closes.
   *
   * @throws IllegalArgumentException if the options have no key
   */
  public static Future<Membership> join(Vertx vertx, MembershipOptions options) {
    Context caller = vertx.getOrCreateContext();
    var link =
        new VertxMembership(
            options.checkedCopy().setExecutor(task -> caller.runOnContext(v -> task.run())));
    // A future of the caller's context would never complete if Vert.x closed meanwhile.
    Promise<Membership> result = Promise.promise();
    var _ =
        link.joined.whenComplete((member, failure) -> {
          try {
            caller.runOnContext(v -> result.complete(member, failure));
          } catch (RejectedExecutionException e) {
            result.complete(member, failure);
          }
        });
    vertx
        .deployVerticle(link)
        .onFailure(e -> link.leave())
        .onSuccess(id -> link.whenOver().onComplete(over -> vertx.undeploy(id)));
    return result.future();
  }

  /**
   * Returns a {@linkplain MembershipOptions#setHealthCheck health check} that passes once each
   * event loop has run a task.
   */
  public static Supplier<CompletionStage<?>> eventLoopCheck(Vertx vertx) {
    return () -> {
      CompletableFuture<Void> all = CompletableFuture.completedFuture(null);
      for (Executor loop : ((VertxInternal) vertx).nettyEventLoopGroup()) {
        all = CompletableFuture.allOf(all, CompletableFuture.runAsync(() -> {}, loop));
      }
      return all;
    };
  }

  @Override
  public Future<?> start() {
    LocalMember.join(options, joined);
    return Future.succeededFuture();
  }

  @Override
  public Future<?> stop() {
    return leave();
  }

  private Future<?> leave() {
    joined.completeExceptionally(
        new JoinException(
            "Vert.x was closed, or the verticle undeployed, before the member had joined"));
    return Future.fromCompletionStage(joined.thenCompose(Membership::close)).otherwiseEmpty();
  }

  private Future<Void> whenOver() {
    return Future.fromCompletionStage(
        joined.thenCompose(member -> ((LocalMember) member).whenClosed()));
  }
}
