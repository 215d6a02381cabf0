package io.phial.node.events;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.membership.net.GossipLoop;
import io.phial.node.config.NodeConfig;
import io.phial.node.gossip.MembershipSource;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.view.SlotOwners;
import io.phial.node.view.ViewCoordinator;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.security.SecureRandom;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** Runs one {@link Webhook} for each URL, on the replicated store's loop. */
public record Webhooks(
    EventService events,
    ReplicatedStore replicatedStore,
    SlotOwners slots,
    MembershipSource gossip) {
  private static final long STEP_MILLIS = 50;

  /** Starts them. The status lists the DEAD clients for a receiver that has missed events. */
  public void start(
      Vertx vertx, NodeConfig.Webhooks settings, StatusFeed status, MeterRegistry meters) {
    if (!settings.urls().isEmpty()) {
      replicatedStore.loop().later(0, () -> run(vertx, settings, status, meters));
    }
  }

  private void run(
      Vertx vertx, NodeConfig.Webhooks settings, StatusFeed status, MeterRegistry meters) {
    Context loop = vertx.getOrCreateContext();
    RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
    Function<String, Future<List<VerdictEvent>>> deadClients =
        after ->
            Future.fromCompletionStage(
                    status.dead(after, Webhook.BATCH_MAX).toCompletionStage(), loop)
                .expecting(StatusFeed.Statuses::isWhole)
                .map(found -> found.statuses().stream().map(this::stillDead).toList());
    List<Webhook> hooks =
        settings.urls().stream()
            .map(url ->
                new Webhook(
                    vertx,
                    url,
                    settings,
                    events.journal(),
                    replicatedStore,
                    deadClients,
                    random,
                    meters))
            .toList();
    vertx.setPeriodic(
        STEP_MILLIS,
        id -> {
          boolean isSender = speaks(slots, gossip.sharing()) && !replicatedStore.isCatchingUp();
          hooks.forEach(hook -> hook.step(isSender, System.nanoTime()));
        });
  }

  private VerdictEvent stillDead(StatusFeed.Status dead) {
    long now = System.currentTimeMillis();
    var kind = VerdictEvent.Kind.CLIENT;
    return events.unwritten(
        new VerdictEvent(now, kind, dead.id(), "DEAD", "DEAD", dead.reason(), dead.phi(), 0));
  }

  /**
   * Whether this node delivers webhooks. That is the live node with the lowest id in the majority.
   * A minority that runs on its own also has one, because the other side may be dead. Its events
   * are partial.
   */
  static boolean speaks(SlotOwners slotOwners, GossipLoop.Snapshot now) {
    return (now.rosterMajority() || slotOwners.isOwnSide())
        && !now.impaired()
        && slotOwners.selfId().equals(ViewCoordinator.coordinator(now.members()));
  }
}
