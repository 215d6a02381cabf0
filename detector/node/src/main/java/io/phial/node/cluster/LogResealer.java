package io.phial.node.cluster;

import com.hazelcast.ringbuffer.Ringbuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Seals the log of events anew after a change of keys. Its entries cannot be replaced, so the whole
 * log is appended once more, in its order, until nothing is left of what was there: readers know a
 * second copy by its judge, life and number. One under way for each life and ring of keys, on the
 * member that keeps the log. Blocks; one thread.
 */
/*
 * It begins when for some seconds nobody has appended under another key: until then some node has
 * not changed yet, and it would have to be done again. Free places are filled with copies of the
 * first entry before the rest follows, because what is left of the old entries would come first for
 * a node that starts later. It appends exactly as many entries as the log can hold, so an idle
 * reader is not overrun. It goes in steps with pauses, so that busy readers keep up.
 */
final class LogResealer {
  private static final Logger LOG = LoggerFactory.getLogger(LogResealer.class);
  private static final int QUIET_PASSES = 5;
  private static final int PAUSE_MILLIS = 100;

  /** Nodes read 300 ms after a new event: in that time a fifth of the log is overwritten. */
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

  /** Looks at what came since the last pass, and does what is due; true when nothing is. */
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
      return; // it began anew
    }
    // All is read first: events that nodes append meanwhile overwrite the oldest entries.
    List<byte[]> held = new ArrayList<>();
    for (long at = head; at < end; ) {
      LogPage page = await(log.read(at, (int) Math.min(step, end - at)));
      if (page.entries().isEmpty()) {
        return; // it began anew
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
    LOG.info("the log of events is sealed with the first key entries={}", end - head);
  }

  private void append(List<byte[]> entries) {
    await(log.append(entries));
    try {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ClusterException.away("renew the log");
    }
  }

  private <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(timeoutMillis, TimeUnit.MILLISECONDS).join();
  }
}
