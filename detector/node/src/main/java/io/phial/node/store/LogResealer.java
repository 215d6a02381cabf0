package io.phial.node.store;

import com.hazelcast.ringbuffer.Ringbuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Re-encrypts the event log after a key change. Entries cannot be replaced, so the whole log is
 * appended again in order until the old entries are overwritten. Readers detect duplicates by their
 * origin. There is one instance per session and key ring, active on the member that owns the log.
 * Blocking and not thread-safe.
 */
/*
 * Re-encryption starts once no node has used another key for a few seconds; otherwise it would have
 * to be repeated. Free space is first filled with copies of the first entry, or a node that starts
 * later would read leftover old entries first. Exactly one ring's capacity is appended, so an idle
 * reader is not overrun. Pauses between steps let busy readers keep up.
 */
final class LogResealer {
  private static final Logger LOG = LoggerFactory.getLogger(LogResealer.class);
  private static final int QUIET_PASSES = 5;
  private static final int PAUSE_MILLIS = 100;

  /** Nodes read 300 ms after a new event. At most a fifth of the log is overwritten by then. */
  private static final int STEPS_MIN = 16;

  private final HazelcastLog log;
  private final ClusterSeal seal;
  private final long timeoutMillis;
  private final int step;
  private long looked;
  private boolean stale;
  private int quiet;

  LogResealer(HazelcastLog log, ClusterSeal seal, long timeoutMillis) {
    this.log = log;
    this.seal = seal;
    this.timeoutMillis = timeoutMillis;
    this.step = (int) Math.max(1, Math.min(SharedLog.PAGE_MAX, log.ring().capacity() / STEPS_MIN));
  }

  /** Checks new entries and re-encrypts the log when due. Returns true if no work remains. */
  boolean pass() {
    if (!log.isKeptHere()) {
      return true;
    }
    Ringbuffer<byte[]> ring = log.ring();
    long end = ring.tailSequence() + 1;
    boolean late = false;
    for (long at = Math.max(looked, ring.headSequence()); at < end; ) {
      var page = await(ring.readManyAsync(at, 1, SharedLog.PAGE_MAX, null));
      for (byte[] entry : page) {
        late |= !seal.isCurrent(entry);
      }
      at = page.getNextSequenceToReadFrom();
    }
    looked = end;
    if (late) {
      stale = true;
      quiet = 0;
    } else if (stale && ++quiet >= QUIET_PASSES) {
      renew(ring);
      stale = false;
    }
    return !stale;
  }

  private void renew(Ringbuffer<byte[]> ring) {
    long head = ring.headSequence();
    long end = ring.tailSequence() + 1;
    if (head == end) {
      return; // the log was reset
    }
    // Read everything first, because concurrent appends overwrite the oldest entries.
    List<byte[]> held = new ArrayList<>();
    for (long at = head; at < end; ) {
      LogPage page = await(log.read(at, (int) Math.min(step, end - at)));
      if (page.entries().isEmpty()) {
        return; // the log was reset
      }
      held.addAll(page.entries());
      at = page.next();
    }
    for (long free = ring.capacity() - held.size(); free > 0; free -= step) {
      append(Collections.nCopies((int) Math.min(free, step), held.get(0)));
    }
    for (int from = 0; from < held.size(); from += step) {
      append(held.subList(from, Math.min(held.size(), from + step)));
    }
    looked = end;
    LOG.info("re-encrypted the event log with the first key entries={}", end - head);
  }

  private void append(List<byte[]> entries) {
    await(log.append(entries));
    try {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ClusterException.away("re-encrypt the log");
    }
  }

  private <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(timeoutMillis, TimeUnit.MILLISECONDS).join();
  }
}
