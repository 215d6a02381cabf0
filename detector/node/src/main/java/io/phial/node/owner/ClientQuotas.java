package io.phial.node.owner;

import static io.phial.node.owner.ClientQuotaWeight.ORDINARY;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.Nanos;
import io.phial.common.Xxh64;
import io.phial.core.overload.NodeClientLimit;
import io.phial.core.report.Caller;
import io.phial.core.report.Reply.Refused;
import io.phial.core.shard.Shard;
import io.phial.core.spec.ClientSpec;
import io.phial.node.config.NodeConfig;
import io.phial.node.logging.RateLimitedLog;
import io.phial.node.replication.StorageQuota;
import io.phial.protocol.ClientIds;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Keeps one holder from taking all of a node's room for clients. The holder of an id is its tenant.
 * The MQTT broker holds its devices itself, because any of them can invent a tenant. Thread-safe;
 * shards that register at the same moment may exceed the quota by one id each.
 *
 * <p>A holder gets another id only while it holds less than {@value #MULTIPLE} times the free room
 * (dynamic thresholds, Choudhury and Hahne 1998). All amounts are in the units of {@link
 * ClientQuotaWeight}. Holders are counted by hash in a fixed table, and two that share a counter
 * share the quota.
 */
final class ClientQuotas {
  private static final int RETRY_MILLIS = 5000;
  private static final Refused NODE_FULL = new Refused("node full", RETRY_MILLIS);

  private static final Refused USED_UP =
      new Refused("id quota of this tenant is used up", RETRY_MILLIS);
  private static final int MULTIPLE = 8;

  // A client's tag is the counter of its holder, and this flag. Counter 0 is nobody.
  private static final int MASK = (1 << 14) - 1;
  private static final int TAKEN_OVER = MASK + 1;

  /** After a takeover, one part in this many of the remaining reserve counts as free room. */
  private static final int RESERVE_PARTS = 8;

  /** A problem shows for this long after a refusal. Refused clients come back much sooner. */
  private static final long SHOWN_NANOS = 60 * Nanos.SECOND;

  private record Refusal(String tenant, String why, long atNanos) {}

  private final RateLimitedLog log =
      new RateLimitedLog(LoggerFactory.getLogger(ClientQuotas.class));
  private final AtomicIntegerArray held = new AtomicIntegerArray(MASK + 1);
  private final AtomicInteger total = new AtomicInteger();
  private final AtomicInteger takenOver = new AtomicInteger();
  private final int registeredMax;
  private final int totalMax;
  private final long seed;
  private final Counter refused;
  private volatile @Nullable Refusal last;

  ClientQuotas(int clientsMax, long seed, MeterRegistry meters) {
    this.registeredMax = ORDINARY * clientsMax;
    this.totalMax = ORDINARY * NodeConfig.withReserve(clientsMax);
    this.seed = seed;
    Gauge.builder("phial.clients.room.used", total, all -> all.doubleValue() / registeredMax)
        .register(meters);
    this.refused = meters.counter("phial.registrations.over.quota");
  }

  private int counter(String holder) {
    return holder.isEmpty() ? 0 : 1 + Math.floorMod(Xxh64.hash(holder, seed), MASK);
  }

  private boolean isUsedUp(int tag) {
    int free = totalMax - total.get();
    if (tag < TAKEN_OVER) {
      // A takeover can fill the node. Holders of few ids must still get in.
      free = Math.max(registeredMax - total.get(), Math.min(takenOver.get(), free) / RESERVE_PARTS);
    }
    return (tag & MASK) != 0 && held.get(tag & MASK) >= (long) MULTIPLE * Math.max(ORDINARY, free);
  }

  private void count(int tag, int change) {
    held.addAndGet(tag & MASK, change);
    takenOver.addAndGet(tag < TAKEN_OVER ? 0 : change);
  }

  /** Names the tenant that was refused last, if that was lately. */
  List<String> problems(long nowNanos) {
    Refusal seen = last;
    return seen == null || nowNanos - seen.atNanos > SHOWN_NANOS
        ? List.of()
        : List.of(
            "this node refuses new clients of "
                + StorageQuota.nameOf(seen.tenant)
                + ": "
                + seen.why);
  }

  ShardQuotas forShard() {
    return new ShardQuotas();
  }

  /** Remembers who holds each client of one shard, and its size. Shard thread only. */
  final class ShardQuotas implements NodeClientLimit {

    private short[] tags = new short[0];
    private short[] sizes = new short[0];

    /** The tag for the next client. A client that does not pass {@link #register} is taken over. */
    private int nextTag = TAKEN_OVER;

    private ShardQuotas() {}

    /**
     * Runs a step that adds a client if it is new, or returns why not. An id that is already
     * registered is never refused, because it would then become DEAD. What it can declare is
     * bounded.
     *
     * @param returning true if it may come from another node, which lets it use the reserve
     */
    @Nullable Refused register(
        Shard shard, String id, Caller caller, boolean returning, Runnable add) {
      if (shard.rowOf(id) == Shard.NONE) {
        String holder = caller.equals(Caller.BROKER) ? caller.address() : ClientIds.tenant(id);
        int tag = counter(holder) | (returning ? TAKEN_OVER : 0);
        while (isUsedUp(tag)) {
          // A client that is only listed for its alert must not keep out a live one.
          if (!shard.dropExpired()) {
            return USED_UP;
          }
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

    /**
     * Charges a client's holder for what it has declared. Its growth cannot be refused, so beyond
     * the quota it uses the reserve, and leaves the others' room alone.
     */
    void charge(int row, ClientSpec spec) {
      int size = ClientQuotaWeight.of(spec);
      int tag = tags[row];
      if (spec.preferences().viaBroker()) {
        tag = (tag & TAKEN_OVER) | counter(Caller.BROKER.address());
      }
      resize(row, size > sizes[row] && isUsedUp(tag) ? tag | TAKEN_OVER : tag, size);
    }

    private void resize(int row, int tag, int size) {
      if (size != sizes[row] || tag != tags[row]) {
        total.addAndGet(size - sizes[row]);
        count(tags[row], -sizes[row]);
        count(tag, size);
        tags[row] = (short) tag;
        sizes[row] = (short) size;
      }
    }

    /** Counts and logs a refusal that goes to the client, and returns it. */
    Refused report(Refused refusal, String id, Caller caller, long nowNanos) {
      refused.increment();
      String from = caller.address().isEmpty() ? "" : " from " + caller.address();
      String why = refusal.reason() + "; clients.max is " + registeredMax / ORDINARY;
      last = new Refusal(ClientIds.tenant(id), why, nowNanos);
      log.warn(ClientIds.tenant(id), "refused client " + id + from + ": " + why, nowNanos);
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
      tag(row, nextTag == TAKEN_OVER ? TAKEN_OVER | counter(ClientIds.tenant(id)) : nextTag);
      sizes[row] = ORDINARY;
      count(tags[row], ORDINARY);
    }

    @Override
    public void onMoved(int from, int to) {
      tag(to, tags[from]);
      sizes[to] = sizes[from];
    }

    @Override
    public void onRemoved(int row, String id) {
      resize(row, tags[row], ORDINARY);
      count(tags[row], -ORDINARY);
    }

    private void tag(int row, int tag) {
      if (row >= tags.length) {
        tags = Arrays.copyOf(tags, row + row / 8 + 1024);
        sizes = Arrays.copyOf(sizes, tags.length);
      }
      tags[row] = (short) tag;
    }
  }
}
