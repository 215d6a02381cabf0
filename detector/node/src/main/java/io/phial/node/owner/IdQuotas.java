package io.phial.node.owner;

import static io.phial.node.owner.ClientSize.ORDINARY;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.NetUtil;
import io.phial.core.registry.Shard;
import io.phial.core.registry.SharedCapacity;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply.Refused;
import io.phial.core.wire.ClientIds;
import io.phial.core.wire.Xxh64;
import io.phial.node.config.NodeConfig;
import io.phial.node.logging.RateLimitedLog;
import io.phial.node.sockets.SourceAddress;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Shares a node's room for clients among token subjects, tenants and addresses. Thread-safe; shards
 * that register at the same moment may exceed a quota by one id each.
 *
 * <p>A holder gets another id only while it holds less than a multiple of the free room (dynamic
 * thresholds, Choudhury and Hahne 1998). One holder can use most of the node, but never all. The
 * multiples differ, so that a subject is stopped before its tenant or its address is.
 *
 * <p>All amounts are in the units of {@link ClientSize}. A saved history may grow only while its
 * holders could get another id.
 *
 * <p>Holders are counted by hash in fixed tables. Two that share a counter share a quota.
 */
final class IdQuotas {
  private static final int RETRY_MILLIS = 5000;
  private static final Refused NODE_FULL = new Refused("node full", RETRY_MILLIS);

  // A client's tag holds the counters of its subject and address, and this flag. Counter 0 is
  // nobody.
  private static final int BITS = 14;
  private static final int MASK = (1 << BITS) - 1;
  private static final int TAKEN_OVER = 1 << (2 * BITS);

  /** After a takeover, one part in this many of the remaining reserve counts as free room. */
  private static final int RESERVE_PARTS = 8;

  private final RateLimitedLog log = new RateLimitedLog(LoggerFactory.getLogger(IdQuotas.class));
  private final Quota subjects = new Quota("subject", 4);
  private final Quota tenants = new Quota("tenant", 8);
  private final Quota addresses = new Quota("address", 16);
  private final AtomicInteger total = new AtomicInteger();
  private final AtomicInteger takenOver = new AtomicInteger();
  private final int registeredMax;
  private final int totalMax;
  private final long seed;
  private final Counter refused;

  IdQuotas(int clientsMax, long seed, MeterRegistry meters) {
    this.registeredMax = ORDINARY * clientsMax;
    this.totalMax = ORDINARY * NodeConfig.withReserve(clientsMax);
    this.seed = seed;
    Gauge.builder("phial.clients.room.used", total, all -> all.doubleValue() / registeredMax)
        .register(meters);
    this.refused = meters.counter("phial.registrations.over.quota");
  }

  private static final class Quota {
    final AtomicIntegerArray held = new AtomicIntegerArray(MASK + 1);
    final Refused refusal;
    final int multiple;

    Quota(String holder, int multiple) {
      this.refusal = new Refused("id quota of this " + holder + " is used up", RETRY_MILLIS);
      this.multiple = multiple;
    }

    boolean isUsedUp(int counter, int free) {
      return counter != 0 && held.get(counter) >= (long) multiple * Math.max(ORDINARY, free);
    }
  }

  /** Returns the IPv4 address or the IPv6 /64. Empty for loopback, which may be a proxy for all. */
  static String network(Caller caller) {
    String sender = caller.address().split(" ", 2)[0];
    String host = sender.substring(0, Math.max(0, sender.lastIndexOf(':')));
    InetAddress parsed = NetUtil.createInetAddressFromIpAddressString(host);
    if (parsed == null) {
      return host;
    }
    return parsed.isLoopbackAddress() ? "" : SourceAddress.of(parsed);
  }

  private int counter(String holder) {
    return holder.isEmpty() ? 0 : counter(Xxh64.hash(holder, seed));
  }

  private int counter(long hash) {
    return hash == 0 ? 0 : 1 + Math.floorMod(Xxh64.mix(hash ^ seed), MASK);
  }

  private @Nullable Refused refusal(String id, int tag) {
    int free = totalMax - total.get();
    if (tag < TAKEN_OVER) {
      // A takeover can fill the node. Holders of few ids must still get in.
      free = Math.max(registeredMax - total.get(), Math.min(takenOver.get(), free) / RESERVE_PARTS);
    }
    if (subjects.isUsedUp(tag & MASK, free)) {
      return subjects.refusal;
    }
    if (tenants.isUsedUp(counter(ClientIds.tenant(id)), free)) {
      return tenants.refusal;
    }
    return addresses.isUsedUp((tag >> BITS) & MASK, free) ? addresses.refusal : null;
  }

  private void count(String id, int tag, int change) {
    subjects.held.addAndGet(tag & MASK, change);
    tenants.held.addAndGet(counter(ClientIds.tenant(id)), change);
    addresses.held.addAndGet((tag >> BITS) & MASK, change);
    takenOver.addAndGet(tag < TAKEN_OVER ? 0 : change);
  }

  ShardQuotas forShard() {
    return new ShardQuotas();
  }

  /** Remembers who holds each client of one shard, and its size. Shard thread only. */
  final class ShardQuotas implements SharedCapacity {

    private int[] tags = new int[0];
    private short[] sizes = new short[0];

    /** The tag for the next client. A client that does not pass {@link #list} is taken over. */
    private int nextTag = TAKEN_OVER;

    private ShardQuotas() {}

    /**
     * Runs a step that adds a client if it is new, or returns why not. An id that the shard lists
     * is never refused, because it would then become DEAD. What it can declare is bounded.
     *
     * @param returning true if it may come from another node, which lets it use the reserve
     */
    @Nullable Refused list(Shard shard, String id, Caller caller, boolean returning, Runnable add) {
      if (shard.rowOf(id) == Shard.NONE) {
        int tag =
            counter(caller.subjectHash())
                | (counter(network(caller)) << BITS)
                | (returning ? TAKEN_OVER : 0);
        Refused refusal = refusal(id, tag);
        if (refusal != null) {
          return refusal;
        }
        nextTag = tag;
      }
      try {
        add.run();
        return shard.rowOf(id) == Shard.NONE ? NODE_FULL : null;
      } finally {
        nextTag = TAKEN_OVER;
      }
    }

    /** Whether a listed client may have this size, if growth may fill this share of the node. */
    boolean mayGrow(int row, String id, int size, double shareMax) {
      return size <= sizes[row]
          || (total.get() + size - sizes[row] <= shareMax * registeredMax
              && refusal(id, tags[row] & ~TAKEN_OVER) == null);
    }

    int size(int row) {
      return sizes[row];
    }

    /** Charges a client's holders for its new size. */
    void resize(int row, String id, int size) {
      if (size != sizes[row]) {
        total.addAndGet(size - sizes[row]);
        count(id, tags[row], size - sizes[row]);
        sizes[row] = (short) size;
      }
    }

    /** Counts and logs a refusal that goes to the client, and returns it. */
    Refused report(Refused refusal, String id, Caller caller, long nowNanos) {
      refused.increment();
      String from = caller.address().isEmpty() ? "" : " from " + caller.address();
      String why = refusal.reason() + "; clients.max is " + registeredMax / ORDINARY;
      log.warn(network(caller), "refused client " + id + from + ": " + why, nowNanos);
      return refusal;
    }

    @Override
    public boolean take() {
      int all = total.addAndGet(ORDINARY);
      if (all <= totalMax && (nextTag >= TAKEN_OVER || all - takenOver.get() <= registeredMax)) {
        return true;
      }
      giveBack();
      return false;
    }

    @Override
    public void giveBack() {
      total.addAndGet(-ORDINARY);
    }

    @Override
    public int rowsMax(int clientsMax) {
      return totalMax / ORDINARY;
    }

    @Override
    public void onAdded(int row, String id) {
      tag(row, nextTag);
      sizes[row] = ORDINARY;
      count(id, nextTag, ORDINARY);
    }

    @Override
    public void onMoved(int from, int to) {
      tag(to, tags[from]);
      sizes[to] = sizes[from];
    }

    @Override
    public void onRemoved(int row, String id) {
      resize(row, id, ORDINARY);
      count(id, tags[row], -ORDINARY);
    }

    private void tag(int row, int tag) {
      if (row >= tags.length) {
        tags = Arrays.copyOf(tags, row + row / 8 + 1024);
        sizes = Arrays.copyOf(sizes, tags.length);
      }
      tags[row] = tag;
    }
  }
}
