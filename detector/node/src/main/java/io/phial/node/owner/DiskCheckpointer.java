package io.phial.node.owner;

import io.phial.core.shard.Shard;
import io.phial.node.disk.SavedClients;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Brings the saved clients up to date with their plain beats, and deletes those that this node no
 * longer lists. Every other change goes to the disk by itself. A round follows the order of the
 * ids, because writes in any other order would touch a page of the file for each client.
 */
final class DiskCheckpointer {
  /** With the pause, this is 2,000 clients a second. */
  private static final int PAGE_IDS = 1_000;

  private static final long PAUSE_MILLIS = 500;

  private final Vertx vertx;
  private final Shards shards;
  private final SavedClients saved;
  private volatile boolean isStopping;

  DiskCheckpointer(Vertx vertx, Shards shards, SavedClients saved) {
    this.vertx = vertx;
    this.shards = shards;
    this.saved = saved;
  }

  /** Runs one round. Wait for it before the next. */
  Future<Void> round() {
    return continueAfter("", false);
  }

  /** Runs a round without pauses. From now on nothing is deleted, because the slots will move. */
  Future<Void> lastRound() {
    isStopping = true;
    return saved.flush().compose(written -> continueAfter("", true));
  }

  private Future<Void> continueAfter(String id, boolean isLast) {
    return saved
        .idsAfter(id, PAGE_IDS)
        .compose(ids -> refresh(ids).transform(asked -> saved.flush()).map(ids))
        .compose(
            ids -> {
              if (ids.size() < PAGE_IDS || (isStopping && !isLast)) {
                return Future.succeededFuture();
              }
              return vertx
                  .timer(isLast ? 1 : PAUSE_MILLIS)
                  .compose(waited -> continueAfter(ids.get(ids.size() - 1), isLast));
            });
  }

  /** The shards queue the writes themselves, so none can overtake a later change. */
  private Future<?> refresh(List<String> ids) {
    return Future.join(
        ids.stream().collect(Collectors.groupingBy(shards::ofId)).entrySet().stream()
            .map(own -> own.getKey().ask((shard, now) -> refresh(shard, own.getValue(), now)))
            .toList());
  }

  private int refresh(ShardLoop shard, List<String> ids, long nowNanos) {
    for (String id : ids) {
      int row = shard.shard().rowOf(id);
      if (row != Shard.NONE && !shard.shard().jobs().contains(row)) {
        saved.put(shard.record(row, nowNanos));
      } else if (!shard.owner().isLoading() && !isStopping) {
        saved.delete(id);
      }
    }
    return ids.size();
  }
}
