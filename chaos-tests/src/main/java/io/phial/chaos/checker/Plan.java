package io.phial.chaos.checker;

import io.phial.chaos.checker.NodeFault.Kind;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * What a run may contain. {@link Script#of} draws the single faults and stories from it.
 *
 * @param durationMillis after this time, no fault and no step of a story begins
 * @param nodes how many run from the start, 1 or more
 */
public record Plan(long seed, long durationMillis, int nodes, Faults faults, Clients clients) {
  /** The most faults that a burst can have. */
  public static final int OVERLAP_MAX = 4;

  private static final List<Integer> CLUSTER_SIZES = List.of(1, 2, 3, 3, 3, 5);

  /** Most faults show with few clients, and such runs are quick. */
  private static final List<Long> GAPS_MILLIS =
      List.of(1_000L, 2_000L, 4_000L, 4_000L, 8_000L, 8_000L);

  /** A run has only a handful of faults. With more kinds, it would rarely repeat a pair of them. */
  private static final int FAULT_KINDS_MAX = 5;

  /** A fleet costs more time than all other clients, so it is picked less often by this factor. */
  private static final int FLEET_RARITY = 6;

  private static final List<Protocol> PROTOCOLS =
      List.copyOf(EnumSet.complementOf(EnumSet.of(Protocol.BROKER)));

  /** Sites are drawn last, so that they do not change what else a seed picks. */
  private static final List<ClientKind> KINDS =
      List.copyOf(EnumSet.complementOf(EnumSet.of(ClientKind.SITES)));

  /**
   * The mix of faults.
   *
   * @param overlap how many faults of the nodes come in one burst, 1 to {@value Plan#OVERLAP_MAX}
   */
  public record Faults(Set<Kind> ofNodes, Set<BrokerFault> ofBroker, int overlap) {}

  /**
   * The mix of clients.
   *
   * @param protocols of the services; not empty
   * @param gapMillis between the starts of two stories
   */
  public record Clients(Set<ClientKind> kinds, List<Protocol> protocols, long gapMillis) {
    /** Creates a mix with all protocols. */
    public Clients(Set<ClientKind> kinds, long gapMillis) {
      this(kinds, PROTOCOLS, gapMillis);
    }

    /** Returns the mix that leaves nothing out. */
    public static Clients all(long gapMillis) {
      return new Clients(EnumSet.allOf(ClientKind.class), gapMillis);
    }
  }

  /**
   * Lets the seed leave out some kinds of faults and clients. Those that remain then meet more
   * often, and nothing hides their effects (Groce et al., "Swarm Testing", ISSTA 2012).
   */
  public static Plan swarm(long seed, long durationMillis) {
    SplittableRandom random = new SplittableRandom(seed).split();
    int nodes = CLUSTER_SIZES.get(random.nextInt(CLUSTER_SIZES.size()));
    List<Kind> possible = Stream.of(Kind.values()).filter(it -> it.isPossibleWith(nodes)).toList();
    Set<Kind> ofNodes = EnumSet.noneOf(Kind.class);
    for (int count = random.nextInt(2, FAULT_KINDS_MAX + 1); count > 0; count--) {
      ofNodes.add(possible.get(random.nextInt(possible.size())));
    }
    Set<ClientKind> kinds;
    do {
      kinds = EnumSet.copyOf(some(random, KINDS));
    } while (kinds.equals(Set.of(ClientKind.GROUPS))
        || (kinds.contains(ClientKind.FLEETS) && random.nextInt(FLEET_RARITY) > 0));
    Set<BrokerFault> ofBroker =
        kinds.contains(ClientKind.DEVICES) && random.nextBoolean()
            ? EnumSet.copyOf(some(random, List.of(BrokerFault.values())))
            : Set.of();
    Faults faults = new Faults(ofNodes, ofBroker, random.nextInt(1, OVERLAP_MAX + 1));
    List<Protocol> protocols = some(random, PROTOCOLS);
    long gapMillis = GAPS_MILLIS.get(random.nextInt(GAPS_MILLIS.size()));
    if (random.nextBoolean()) {
      kinds.add(ClientKind.SITES);
    }
    return new Plan(seed, durationMillis, nodes, faults, new Clients(kinds, protocols, gapMillis));
  }

  /** Tosses a coin for each element, and keeps at least one. */
  private static <T> List<T> some(RandomGenerator random, List<T> all) {
    List<T> kept = all.stream().filter(any -> random.nextBoolean()).toList();
    return kept.isEmpty() ? some(random, all) : kept;
  }

  /**
   * Returns the nodes' {@code alerts.close-after}. Most runs shorten it, to see more alerts end.
   */
  public long closeAfterMillis() {
    return has(ClientKind.SITES) && seed % 3 == 2 ? 300_000 : Notification.CLOSE_AFTER_MILLIS;
  }

  boolean has(ClientKind kind) {
    return clients.kinds.contains(kind);
  }

  @Override
  public String toString() {
    var kinds = Stream.concat(faults.ofNodes.stream().sorted(), faults.ofBroker.stream().sorted());
    return ("seed " + seed + ", nodes " + nodes + ", faults " + kinds.toList())
        + (", overlap " + faults.overlap + ", clients " + new TreeSet<>(clients.kinds))
        + (" over " + clients.protocols.toString().toLowerCase(Locale.ROOT))
        + (", gap " + clients.gapMillis + " ms");
  }
}
