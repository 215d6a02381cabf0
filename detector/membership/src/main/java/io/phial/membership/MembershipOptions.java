package io.phial.membership;

import static io.phial.common.Bounds.check;

import io.phial.Endpoint;
import io.phial.common.Secret;
import io.phial.common.WirePrimitives;
import io.phial.membership.wire.Announcement;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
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
  private Secret key = Secret.of("");
  private @Nullable String id;
  private @Nullable String host;
  private int port = DEFAULT_PORT;
  private Map<String, String> metadata = Map.of();
  private Duration joinTimeout = Duration.ofSeconds(15);
  private @Nullable Supplier<Future<?>> healthCheck;

  /** Creates the default options. */
  public MembershipOptions() {}

  /** Copies other options. */
  public MembershipOptions(MembershipOptions other) {
    seeds.addAll(other.seeds);
    key = other.key;
    id = other.id;
    host = other.host;
    port = other.port;
    metadata = other.metadata;
    joinTimeout = other.joinTimeout;
    healthCheck = other.healthCheck;
  }

  /**
   * Adds a place to look for members: {@code host:port}, or a host alone for this member's own
   * port. A name stands for all its addresses, and is looked up again every two seconds. Put an
   * IPv6 address in brackets.
   */
  public MembershipOptions addSeed(String seed) {
    var unused = parse(seed);
    seeds.add(seed);
    return this;
  }

  /** Returns the seeds. */
  public List<String> getSeeds() {
    return List.copyOf(seeds);
  }

  List<Endpoint> seedEndpoints() {
    return seeds.stream().map(this::parse).toList();
  }

  private Endpoint parse(String seed) {
    check(
        seed.startsWith("[") || seed.indexOf(':') == seed.lastIndexOf(':'),
        "an IPv6 seed",
        "in brackets",
        seed);
    return Endpoint.parse(seed.lastIndexOf(':') > seed.lastIndexOf(']') ? seed : seed + ":" + port);
  }

  /**
   * Sets the secret that all members share, of at least 16 characters. It encrypts all gossip. Use
   * random text, such as the output of {@code openssl rand -base64 32}: a password can be guessed
   * from recorded traffic. White space around it is ignored.
   */
  public MembershipOptions setKey(String value) {
    // It usually comes from an environment variable, which may be unset.
    String text = Objects.requireNonNull(value, "the key must be set, was null").strip();
    check(text.length() >= KEY_CHARS_MIN, "the key's length", "16 or more", text.length());
    key = Secret.of(text);
    return this;
  }

  Secret key() {
    return key;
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
   * the one from which this machine reaches the first seed, or 127.0.0.1 without seeds.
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

  /** Sets the port, 1 to 65535. The other members must reach it over both UDP and TCP. */
  public MembershipOptions setPort(int value) {
    check(value >= 1 && value <= 65_535, "port", "1 to 65535", value);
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

  /** Sets how long to wait for a seed to answer: 1 s to a day, and 15 s by default. */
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
   * Ties this member's health to a check. Twice a second, each event loop of the application's
   * Vert.x must run a task, and then the check is called on one of them. While the check fails, or
   * all this takes over a second, every member lists this one as UNREACHABLE. It never becomes DEAD
   * for that. {@code Future::succeededFuture} checks only the event loops.
   *
   * @param value must not block, and its future must complete: the next call waits for that
   */
  public MembershipOptions setHealthCheck(Supplier<Future<?>> value) {
    healthCheck = value;
    return this;
  }

  /** Returns the health check, or null if there is none. */
  public @Nullable Supplier<Future<?>> getHealthCheck() {
    return healthCheck;
  }
}
