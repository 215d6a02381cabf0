package io.phial.node.events;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.wire.ClientIds;
import io.phial.node.logging.RateLimitedLog;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.slf4j.LoggerFactory;

/**
 * Keeps one tenant's verdicts from pushing another tenant's deaths out of the journal. For {@value
 * #PROTECTED_TICKS} s after a death, every other tenant may fill a quarter of the journal at once,
 * and then the whole journal in that time. Its further verdicts wait, and of each client only the
 * latest.
 *
 * <p>A death never waits, unless the client's last event already says DEAD. A cluster with one
 * tenant is never limited. Thread-safe.
 */
final class FloodLimit {
  static final int PROTECTED_TICKS = 120;
  private static final String DEAD = "DEAD";

  /**
   * The latest verdict of a client, which readers do not have yet.
   *
   * @param published the verdict that they have
   * @param skipped how many verdicts it has replaced
   */
  private record Held(VerdictEvent event, boolean isPartial, String published, long skipped) {}

  private static final class Tenant {
    final Map<String, Held> held = new LinkedHashMap<>();

    /** Its recent events from all nodes. */
    int spent;
  }

  private final RateLimitedLog log = new RateLimitedLog(LoggerFactory.getLogger(FloodLimit.class));
  private final Map<String, Tenant> tenants = new HashMap<>();
  private final int burst;
  private final int perTick;
  private final int queueMax;
  private final BiConsumer<VerdictEvent, Boolean> outbox;
  private final Counter delayed;
  private final Counter skipped;
  private int heldCount;
  private long ticks;
  private long shownUntilTick;
  private boolean isStopped;

  // The latest death limits all tenants but its own, which the latest of any other tenant limits.
  private String lastDied = "";
  private long othersLimitedUntilTick;
  private long lastDiedLimitedUntilTick;

  /**
   * Creates the limit.
   *
   * @param capacity of the journal
   * @param queueMax how many events may wait here
   * @param outbox takes each event that passes, and whether it is partial
   */
  FloodLimit(
      int capacity, int queueMax, BiConsumer<VerdictEvent, Boolean> outbox, MeterRegistry meters) {
    this.burst = capacity / 4;
    this.perTick = Math.max(1, capacity / PROTECTED_TICKS);
    this.queueMax = queueMax;
    this.outbox = outbox;
    this.delayed = meters.counter("phial.events.limited", "result", "delayed");
    this.skipped = meters.counter("phial.events.limited", "result", "skipped");
  }

  /** Passes on or holds a verdict of this node about a client. */
  synchronized void offer(VerdictEvent event, boolean isPartial) {
    String name = ClientIds.tenant(event.id());
    Tenant tenant = tenants.get(name);
    Held older = tenant == null ? null : tenant.held.get(event.id());
    Held next =
        older == null
            ? new Held(event, isPartial, event.from(), 0)
            : new Held(event, isPartial, older.published, older.skipped + 1);
    skipped.increment(older == null ? 0 : 1);
    boolean isDeath = event.to().equals(DEAD) && !next.published.equals(DEAD);
    if (tenant == null || tenant.spent < burst || isDeath || isStopped) {
      publish(next);
      return;
    }
    tenant.held.put(event.id(), next);
    if (older == null && ++heldCount > queueMax) {
      publishOldest(tenant, 1);
    }
    shownUntilTick = ticks + PROTECTED_TICKS;
  }

  /** Counts another node's event about a client, which replaces an older one that waits here. */
  synchronized void onHeard(VerdictEvent event) {
    count(event, event.atEpochMillis());
  }

  private void count(VerdictEvent event, long replacesUntilMillis) {
    String name = ClientIds.tenant(event.id());
    if (isLimited(name) && tenants.size() < queueMax) {
      tenants.computeIfAbsent(name, first -> new Tenant());
    }
    Tenant tenant = tenants.get(name);
    if (tenant != null) {
      tenant.spent = Math.min(2 * burst, tenant.spent + 1);
      Held held = tenant.held.get(event.id());
      if (held != null && held.event.atEpochMillis() <= replacesUntilMillis) {
        tenant.held.remove(event.id());
        heldCount--;
      }
    }
    if (event.to().equals(DEAD)) {
      lastDiedLimitedUntilTick =
          name.equals(lastDied) ? lastDiedLimitedUntilTick : othersLimitedUntilTick;
      lastDied = name;
      othersLimitedUntilTick = ticks + PROTECTED_TICKS;
    }
  }

  private boolean isLimited(String tenant) {
    return ticks < (tenant.equals(lastDied) ? lastDiedLimitedUntilTick : othersLimitedUntilTick);
  }

  /** Passes on what is due. Call once a second. */
  synchronized void tick() {
    ticks++;
    tenants.forEach(
        (name, tenant) -> {
          if (!tenant.held.isEmpty()) {
            String warning = "delaying the events of tenant '" + name + "', which has too many";
            log.warn(name, warning, System.nanoTime());
          }
          int refund = !isLimited(name) ? burst : perTick;
          tenant.spent = Math.max(0, tenant.spent - refund);
          // At least one, because the other nodes may use up the tenant's share every time.
          publishOldest(tenant, Math.max(burst - tenant.spent, Math.min(1, refund)));
        });
    tenants.values().removeIf(tenant -> tenant.spent == 0);
  }

  /** Passes on all that waits, and holds nothing from now on. */
  synchronized void stop() {
    isStopped = true;
    tenants.values().forEach(tenant -> publishOldest(tenant, heldCount));
  }

  /** Discards what waits. The clients' next owners publish it from their records. */
  synchronized void clear() {
    tenants.clear();
    heldCount = 0;
  }

  /** Returns the problem if a verdict has had to wait lately. It names no tenant. */
  synchronized List<String> problems() {
    return ticks >= shownUntilTick
        ? List.of()
        : List.of(
            "a tenant's verdicts change so often that this node delays its events and skips outdated ones; the log names the tenant, and events.capacity sets the limit");
  }

  private void publishOldest(Tenant tenant, int count) {
    for (int i = 0; i < count && !tenant.held.isEmpty(); i++) {
      delayed.increment();
      publish(tenant.held.values().iterator().next());
    }
  }

  private void publish(Held held) {
    VerdictEvent event = held.event;
    count(event, Long.MAX_VALUE);
    String note = "; earlier changes skipped in a flood: " + held.skipped;
    outbox.accept(
        held.skipped == 0 ? event : event.withReason(event.reason() + note), held.isPartial);
  }
}
