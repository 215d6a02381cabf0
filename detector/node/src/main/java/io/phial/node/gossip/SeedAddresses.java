package io.phial.node.gossip;

import io.phial.core.wire.Endpoint;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Combines the configured seeds, whose names are resolved periodically, with the peers known at the
 * last shutdown. Addresses rarely change, so those are worth trying.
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

  /** The addresses that need no DNS lookup. */
  Set<Endpoint> known() {
    return withRemembered(configured.numeric());
  }

  /** True if DNS lookups may yield more addresses. */
  boolean hasNames() {
    return configured.hasNames();
  }

  /** Passes all addresses to the callback whenever the DNS results change. */
  void follow(Consumer<Collection<Endpoint>> changed) {
    if (hasNames()) {
      lookUp(changed);
    }
  }

  // Blocks a worker thread, never an event loop. The next lookup is scheduled when this one ends.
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
