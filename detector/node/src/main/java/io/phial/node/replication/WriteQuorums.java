package io.phial.node.replication;

import io.phial.core.replication.Replica;
import io.phial.core.replication.Row;
import io.phial.core.replication.RowBatch;
import io.phial.core.replication.SequenceRange;
import io.phial.core.replication.SequenceRangeSet;
import io.phial.node.eventloop.Loop;
import io.phial.node.replication.ReplicatedStore.Quorum;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides when rows have reached a write quorum of disks, and may be acknowledged. Use it only on
 * the loop.
 */
final class WriteQuorums {
  /** With one of them away, the other still answers. The rest get the broadcast. */
  private static final int PEERS_ASKED = 2;

  private static final int REQUESTS_PER_BATCH_MAX = RowBatch.ROWS_MAX / 4;

  /** Rows that somebody waits for. */
  record Request(List<Row> rows, Quorum quorum, Promise<Void> durable) {}

  private final String selfId;
  private final Replica replica;
  private final DiskWriter disk;
  private final Peers peers;
  private final QuorumMembers nodes;
  private final Loop loop;

  /** What was acknowledged with one disk, although the cluster has more. */
  private final SequenceRangeSet uncopied = new SequenceRangeSet();

  private volatile boolean hasUncopied;

  WriteQuorums(
      String selfId,
      Replica replica,
      DiskWriter disk,
      Peers peers,
      QuorumMembers nodes,
      Loop loop) {
    this.selfId = selfId;
    this.replica = replica;
    this.disk = disk;
    this.peers = peers;
    this.nodes = nodes;
    this.loop = loop;
  }

  /** Sends the rows of some requests together, and answers each. */
  void awaitDurable(List<Request> requests) {
    for (Quorum quorum : Quorum.values()) {
      List<Request> own = requests.stream().filter(it -> it.quorum == quorum).toList();
      for (int from = 0; from < own.size(); from += REQUESTS_PER_BATCH_MAX) {
        List<Request> part = own.subList(from, Math.min(own.size(), from + REQUESTS_PER_BATCH_MAX));
        List<Row> rows = part.stream().flatMap(it -> it.rows.stream()).toList();
        new Count(replica.batchOf(rows, loop.nowNanos()), quorum)
            .start()
            .onComplete(done -> part.forEach(it -> it.durable.handle(done)));
      }
    }
  }

  /** Counts the disks that have one batch. */
  private final class Count {
    private final RowBatch batch;
    private final Quorum quorum;
    private final Set<String> disks = new HashSet<>();
    private final Promise<Void> result = Promise.promise();
    private int awaited;
    private boolean isLate;

    Count(RowBatch batch, Quorum quorum) {
      this.batch = batch;
      this.quorum = quorum;
    }

    Future<Void> start() {
      List<String> asked = quorum == Quorum.MAJORITY ? peers.ids() : nextPeers();
      awaited = asked.size() + 1;
      await(selfId, disk.whenSaved(batch.ranges()));
      asked.forEach(peer -> await(peer, peers.store(peer, batch)));
      if (!result.future().isComplete()) {
        loop.later(
            Peers.TIMEOUT_MILLIS,
            () -> {
              isLate = true;
              decide();
            });
      }
      return result.future();
    }

    private void await(String node, Future<?> stored) {
      stored.onComplete(done -> {
        awaited--;
        if (done.succeeded()) {
          disks.add(node);
        }
        decide();
      });
    }

    private void decide() {
      if (result.future().isComplete()) {
        return;
      }
      if (quorum == Quorum.MAJORITY ? nodes.isMajority(disks) : disks.size() >= 2) {
        result.complete();
      } else if (quorum == Quorum.TWO_OR_ONE && !disks.isEmpty() && (awaited == 0 || isLate)) {
        batch.ranges().forEach(uncopied::add);
        onTick();
        result.complete();
      } else if (awaited == 0) {
        result.fail(
            new NotDurableException(
                (disks.isEmpty() ? "no disk has" : "too few disks have")
                    + " stored the change, so it may or may not take effect"));
      }
    }
  }

  /** Each node uses those that follow it, which spreads the work. */
  private List<String> nextPeers() {
    List<String> ids = new ArrayList<>(peers.ids());
    return Stream.concat(ids.stream().filter(id -> id.compareTo(selfId) > 0), ids.stream())
        .distinct()
        .limit(PEERS_ASKED)
        .toList();
  }

  /** Notes which rows another node's disk has. */
  void onCopied(List<SequenceRange> ranges) {
    if (hasUncopied) {
      ranges.forEach(uncopied::remove);
      hasUncopied = !uncopied.isEmpty();
    }
  }

  /** Returns what was acknowledged with one disk, and no other is known to have. */
  List<SequenceRange> uncopied() {
    return uncopied.ranges();
  }

  /** Call once a second. */
  void onTick() {
    if (!uncopied.isEmpty() && nodes.ids().size() == 1) {
      uncopied.ranges().forEach(uncopied::remove);
    }
    hasUncopied = !uncopied.isEmpty();
  }

  /**
   * Returns whether something that was acknowledged is on only one of several disks. Thread-safe.
   */
  boolean hasUncopied() {
    return hasUncopied;
  }
}
