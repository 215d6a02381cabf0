package io.phial.membership.net;

import io.netty.util.NetUtil;
import io.phial.Endpoint;
import io.vertx.core.Vertx;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves each configured seed to all of its addresses. Names need repeated lookups, because the
 * pods behind them change. Thread-safe; {@link #resolve} blocks.
 */
public final class SeedResolver {
  /** Maximum number of addresses across all names. */
  static final int ADDRESSES_MAX = 64;

  private static final long LOOKUP_MILLIS = 2_000;

  /** Finds all addresses of a name. */
  @FunctionalInterface
  public interface Lookup {
    /** Blocks for as long as the system's resolver does. */
    InetAddress[] of(String name) throws UnknownHostException;
  }

  private final List<Endpoint> numeric = new CopyOnWriteArrayList<>();
  private final List<Endpoint> names = new CopyOnWriteArrayList<>();
  private final Map<Endpoint, List<Endpoint>> resolved = new ConcurrentHashMap<>();
  private final Lookup lookup;
  private @Nullable List<Endpoint> last;
  private volatile List<Endpoint> unresolved = List.of();

  /** Creates the resolver without looking anything up. */
  public SeedResolver(List<Endpoint> configured, Lookup lookup) {
    this.lookup = lookup;
    configured.forEach(this::put);
    unresolved = List.copyOf(names);
  }

  /**
   * Adds a seed, which {@link #follow} reports within two seconds.
   *
   * @throws IllegalStateException if there are too many
   */
  public void add(Endpoint seed) {
    if (!resolved.containsKey(seed) && resolved.size() >= ADDRESSES_MAX) {
      throw new IllegalStateException("there may be at most " + ADDRESSES_MAX + " seeds");
    }
    put(seed);
  }

  private void put(Endpoint seed) {
    boolean known =
        NetUtil.isValidIpV4Address(seed.host()) || NetUtil.isValidIpV6Address(seed.host());
    if (resolved.putIfAbsent(seed, known ? List.of(seed) : List.of()) == null) {
      (known ? numeric : names).add(seed);
    }
  }

  /** Returns the addresses that a seed had at the last look-up. */
  public List<Endpoint> addressesOf(Endpoint seed) {
    return resolved.getOrDefault(seed, List.of());
  }

  /** The seeds that need no DNS lookup. */
  public List<Endpoint> numeric() {
    return List.copyOf(numeric);
  }

  /** The names that had no address at the last look-up, or all before the first. */
  public List<Endpoint> unresolved() {
    return unresolved;
  }

  /** True when there is something to look up. */
  public boolean hasNames() {
    return !names.isEmpty();
  }

  /**
   * Resolves all names, skipping unknown ones.
   *
   * @return all seeds, or null if they are unchanged since the last call
   */
  synchronized @Nullable List<Endpoint> resolve() {
    Set<Endpoint> found = new LinkedHashSet<>(numeric);
    List<Endpoint> unknown = new ArrayList<>();
    for (Endpoint name : names) {
      List<Endpoint> addresses =
          Stream.of(addresses(name.host()))
              .map(address -> new Endpoint(NetUtil.toAddressString(address), name.port()))
              .toList();
      resolved.put(name, addresses);
      if (addresses.isEmpty()) {
        unknown.add(name);
      }
      for (Endpoint address : addresses) {
        if (found.size() < ADDRESSES_MAX) {
          found.add(address);
        }
      }
    }
    unresolved = List.copyOf(unknown);
    List<Endpoint> now = List.copyOf(found);
    boolean same = now.equals(last);
    last = now;
    return same ? null : now;
  }

  /** Looks all names up, and returns all seeds. Blocks. */
  public synchronized List<Endpoint> current() {
    var _ = resolve();
    return Objects.requireNonNull(last);
  }

  /** Keeps looking the names up on a worker thread, and reports each change of the seeds. */
  public void follow(Vertx vertx, Consumer<List<Endpoint>> onChange) {
    vertx
        .executeBlocking(this::resolve, false)
        .onComplete(done -> {
          if (done.result() != null) {
            onChange.accept(done.result());
          }
          vertx.setTimer(
              LOOKUP_MILLIS,
              timer -> {
                try {
                  follow(vertx, onChange);
                } catch (RejectedExecutionException closing) {
                  // Vert.x ends its workers before its timers.
                }
              });
        });
  }

  private InetAddress[] addresses(String name) {
    try {
      return lookup.of(name);
    } catch (UnknownHostException e) {
      // The name may resolve on a later lookup.
      return new InetAddress[0];
    }
  }
}
