package io.phial.membership;

import static io.phial.common.Bounds.check;

import io.phial.Endpoint;
import io.phial.common.Secret;
import io.phial.common.WirePrimitives;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.KeyRing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How to join a cluster. Only the key is required. A setter throws an {@link
 * IllegalArgumentException} for a value out of range. Not thread-safe; a join takes a copy.
 */
public final class MembershipOptions {
  /** The port for gossip, unless another is set: {@value}. */
  public static final int DEFAULT_PORT = 7946;

  private static final int KEY_CHARS_MIN = 16;

  private final List<String> seeds = new ArrayList<>();
  private @Nullable KeyRing keys;
  private String clusterName = "default";
  private @Nullable String advertisedAddress;
  private int quorum;
  private Duration toleratedPause = Duration.ZERO;
  private @Nullable Executor executor;
  private @Nullable String id;
  private @Nullable String host;
  private int port = DEFAULT_PORT;
  private Map<String, String> metadata = Map.of();
  private Duration joinTimeout = Duration.ofSeconds(45);
  private @Nullable Supplier<CompletionStage<?>> healthCheck;

  /** Creates the default options. */
  public MembershipOptions() {}

  /** Copies other options. */
  public MembershipOptions(MembershipOptions other) {
    seeds.addAll(other.seeds);
    keys = other.keys;
    clusterName = other.clusterName;
    advertisedAddress = other.advertisedAddress;
    quorum = other.quorum;
    toleratedPause = other.toleratedPause;
    executor = other.executor;
    id = other.id;
    host = other.host;
    port = other.port;
    metadata = other.metadata;
    joinTimeout = other.joinTimeout;
    healthCheck = other.healthCheck;
  }

  /**
   * Adds a place to look for members: {@code host:port}, or a host alone for this member's own
   * port. A name stands for all its addresses, and follows changes as soon as the JVM's cache does
   * ({@code networkaddress.cache.ttl}). Put an IPv6 address in brackets.
   */
  public MembershipOptions addSeed(String seed) {
    var _ = parse("seed", seed);
    seeds.add(seed);
    return this;
  }

  /** Returns the seeds. */
  public List<String> getSeeds() {
    return List.copyOf(seeds);
  }

  List<Endpoint> seedEndpoints() {
    return seeds.stream().map(seed -> parse("seed", seed)).toList();
  }

  Endpoint parse(String what, String text) {
    check(
        text.startsWith("[") || text.indexOf(':') == text.lastIndexOf(':'),
        "an IPv6 " + what,
        "in brackets",
        text);
    boolean hasPort = text.lastIndexOf(':') > text.lastIndexOf(']');
    return Endpoint.parse(hasPort ? text : text + ":" + (port == 0 ? DEFAULT_PORT : port));
  }

  /**
   * Sets the secret that all members share, of at least 16 characters. It encrypts all gossip. Use
   * random text, such as the output of {@code openssl rand -base64 32}: a password can be guessed
   * from recorded traffic. White space around it is ignored.
   *
   * @param accepted up to 15 further keys that only decrypt; see {@link Membership#updateKeys}
   */
  public MembershipOptions setKey(String primary, String... accepted) {
    keys =
        KeyRing.unnumbered(
            Stream.concat(Stream.of(primary), Stream.of(accepted))
                .map(MembershipOptions::digest)
                .toList());
    return this;
  }

  private static byte[] digest(String value) {
    // It usually comes from an environment variable, which may be unset.
    String text = Objects.requireNonNull(value, "the key must be set, was null").strip();
    check(text.length() >= KEY_CHARS_MIN, "the key's length", "16 or more", text.length());
    return Secret.of(text).digest();
  }

  KeyRing keys() {
    return Objects.requireNonNull(keys);
  }

  MembershipOptions checkedCopy() {
    check(keys != null, "key", "set with setKey", "missing");
    return new MembershipOptions(this);
  }

  /**
   * Sets the name of the cluster, with the same characters as an id. Members refuse those of
   * another name. Set it if several services share a key: otherwise a reused address merges them.
   */
  public MembershipOptions setClusterName(String value) {
    check(WirePrimitives.isId(value), "clusterName", "1 to 64 characters of [A-Za-z0-9._-]", value);
    clusterName = value;
    return this;
  }

  /** Returns the cluster's name. */
  public String getClusterName() {
    return clusterName;
  }

  /**
   * Sets this member's unique name: 1 to 64 of the characters {@code A-Z a-z 0-9 . _ -}. By default
   * it is made of the address and the port. A member that restarts with its id gets its keys back.
   */
  public MembershipOptions setId(String value) {
    check(WirePrimitives.isId(value), "id", "1 to 64 characters of [A-Za-z0-9._-]", value);
    id = value;
    return this;
  }

  /** Returns the id, or null for the default. */
  public @Nullable String getId() {
    return id;
  }

  /**
   * Sets the address at which this member listens, and which it tells the others. By default it is
   * the one from which this machine reaches the seeds, or 127.0.0.1 without seeds.
   */
  public MembershipOptions setHost(String value) {
    check(!value.isBlank(), "host", "an address of this machine", "empty");
    host = value;
    return this;
  }

  /** Returns the host, or null for the default. */
  public @Nullable String getHost() {
    return host;
  }

  /**
   * Sets the port, 1 to 65535, or 0 for any free one; {@link Membership#self} then has it. The
   * other members must reach it over both UDP and TCP.
   */
  public MembershipOptions setPort(int value) {
    check(value >= 0 && value <= 65_535, "port", "0 to 65535", value);
    port = value;
    return this;
  }

  /** Returns the port. */
  public int getPort() {
    return port;
  }

  /**
   * Sets what this member says about itself, such as its role. It may have 200 bytes: those of all
   * keys and values in UTF-8, and two more for each entry.
   */
  public MembershipOptions setMetadata(Map<String, String> value) {
    metadata = Announcement.NONE.withMetadata(value).metadata();
    return this;
  }

  /** Returns the metadata. */
  public Map<String, String> getMetadata() {
    return metadata;
  }

  /**
   * Sets how long to wait for a seed to answer: 1 s to a day, and 45 s by default. That outlasts
   * the 30 s for which the JVM keeps the old address of a name.
   */
  public MembershipOptions setJoinTimeout(Duration value) {
    boolean isInRange = value.toSeconds() >= 1 && value.compareTo(Duration.ofDays(1)) <= 0;
    check(isInRange, "joinTimeout", "1 s to a day", value);
    joinTimeout = value;
    return this;
  }

  /** Returns the time to wait for a seed. */
  public Duration getJoinTimeout() {
    return joinTimeout;
  }

  /**
   * Ties this member's health to a check. It is called twice a second, on a thread of its own.
   * While it fails, returns false or takes over a second, every member lists this one as
   * UNREACHABLE. It never becomes DEAD for that. If all members fail it, as with a shared database,
   * no key has an owner.
   *
   * @param value its result must complete: the next call waits for that
   */
  public MembershipOptions setHealthCheck(Supplier<CompletionStage<?>> value) {
    healthCheck = value;
    return this;
  }

  /** Returns the health check, or null if there is none. */
  public @Nullable Supplier<CompletionStage<?>> getHealthCheck() {
    return healthCheck;
  }

  /**
   * Sets where the others reach this member, as {@code host:port} or a host alone, if that is not
   * where it listens. A container's published port is such a case. Without a host, the member then
   * listens on all addresses.
   */
  public MembershipOptions setAdvertisedAddress(String value) {
    var _ = parse("advertised address", value);
    advertisedAddress = value;
    return this;
  }

  /** Returns the advertised address, or null if it is that of the host and the port. */
  public @Nullable String getAdvertisedAddress() {
    return advertisedAddress;
  }

  /**
   * Sets how many members, this one included, make a {@link LocalStatus#MAJORITY}: 1 to 8192, or 0
   * to let the seeds decide, which is the default. Give all members the same number, above half of
   * the most that ever run at once. Two sides of a partition then never both say MAJORITY for more
   * than 15 s plus the tolerated pause. DEAD members do not lower it.
   */
  public MembershipOptions setQuorum(int value) {
    check(
        value >= 0 && value <= GossipOptions.NODES_MAX,
        "quorum",
        "0 to " + GossipOptions.NODES_MAX,
        value);
    quorum = value;
    return this;
  }

  /** Returns the quorum, or 0. */
  public int getQuorum() {
    return quorum;
  }

  /**
   * Sets for how long another member may stand still, as in a garbage collection, and keep its
   * keys: 0 to an hour, and 0 by default. A hang or a partition shows that much later, but a crash
   * does not. Give all members the same value.
   */
  public MembershipOptions setToleratedPause(Duration value) {
    check(
        !value.isNegative() && value.compareTo(Duration.ofHours(1)) <= 0,
        "toleratedPause",
        "0 to an hour",
        value);
    toleratedPause = value;
    return this;
  }

  /** Returns the tolerated pause. */
  public Duration getToleratedPause() {
    return toleratedPause;
  }

  /**
   * Sets where handlers run. Each handler still gets one event at a time, in order. The executor
   * must neither block nor run a task on the calling thread, which is that of gossip.
   */
  public MembershipOptions setExecutor(Executor value) {
    executor = value;
    return this;
  }

  /** Returns the executor, or null for a thread of the member. */
  public @Nullable Executor getExecutor() {
    return executor;
  }
}
