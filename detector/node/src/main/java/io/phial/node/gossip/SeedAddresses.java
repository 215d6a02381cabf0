package io.phial.node.gossip;

import io.phial.core.wire.Endpoint;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Where other nodes may be: the configured ones, whose names are looked up again and again, and
 * those that this node knew when it stopped, for addresses change rarely.
 */
final class SeedAddresses {
  private static final long LOOKUP_MILLIS = 2_000;

  private final Vertx vertx;
  private final SeedResolver configured;
  private final List<Endpoint> remembered;

  SeedAddresses(Vertx vertx, SeedResolver configured, List<Endpoint> remembered) {
    this.vertx = vertx;
    this.configured = configured;
    this.remembered = List.copyOf(remembered);
  }

  /** Those that need no look-up. */
  Set<Endpoint> known() {
    return withRemembered(configured.numeric());
  }

  /** True when more addresses may come. */
  boolean hasNames() {
    return configured.hasNames();
  }

  /** Tells the addresses whenever those behind the names have changed. */
  void follow(Consumer<Collection<Endpoint>> changed) {
    if (hasNames()) {
      lookUp(changed);
    }
  }

  // Blocks a worker for as long as the resolver takes, never a loop; the next turn comes after it.
  private void lookUp(Consumer<Collection<Endpoint>> changed) {
    vertx
        .executeBlocking(configured::resolve, false)
        .onComplete(
            done -> {
              List<Endpoint> now = done.result();
              if (now != null) {
                changed.accept(withRemembered(now));
              }
              vertx.setTimer(LOOKUP_MILLIS, timer -> lookUp(changed));
            });
  }

  private Set<Endpoint> withRemembered(List<Endpoint> found) {
    Set<Endpoint> seeds = new LinkedHashSet<>(found);
    seeds.addAll(remembered);
    return seeds;
  }
}
