package io.phial.node.config;

import io.phial.Endpoint;
import io.phial.common.Secret;
import io.phial.core.spec.Profile;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.SealKind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of one node. Immutable. {@code docs/reference/settings.md} explains the
 * trade-offs. Read a plain setting with {@link #get}. The groups hold what is derived from several
 * settings, from a file or from the machine, and the limits that tests vary.
 */
public record NodeConfig(
    Map<String, Object> values,
    Node node,
    Cluster cluster,
    Gossip gossip,
    Http http,
    AuthSettings auth,
    ClientProtocolSettings protocols,
    Clients clients,
    Log log,
    Webhooks webhooks,
    AlertSettings delivery,
    DeclaredSet declared) {

  /** Returns the value of a setting as it was given, or its default. */
  @SuppressWarnings("unchecked") // The setting's own ValueType parsed the value.
  public <T> T get(Setting<T> setting) {
    return (T) Objects.requireNonNull(values.get(setting.name()));
  }

  /**
   * Reads the secret of {@code auth.sign-in-client}, which is empty for a public client. Blocks.
   */
  public Secret readSignInSecret() {
    String file = get(Settings.AUTH_SIGN_IN_SECRET_FILE);
    return Secret.of(file.isEmpty() ? "" : PrivateFiles.read(file).text().strip());
  }

  /** Returns {@code http.public-url} without a final slash; empty if it is not set. */
  public String publicUrl() {
    return delivery.pageUrl();
  }

  /**
   * Process settings.
   *
   * @param id node name, unique in the cluster
   * @param bind numeric address that all its sockets listen on
   * @param advertise numeric address announced to nodes and clients; never a wildcard
   * @param eventLoops threads that judge clients, 1 or more
   */
  public record Node(String id, String bind, String advertise, int eventLoops) {}

  /**
   * Cluster settings.
   *
   * @param join gossip addresses of seed nodes; may be empty or include this node. A host name
   *     stands for all its addresses
   * @param view where the view is stored; never {@link ViewStoreKind#AUTO}
   * @param operationTimeout an operation on the shared view fails after this long
   */
  public record Cluster(List<Endpoint> join, ViewStoreKind view, Duration operationTimeout) {
    /** Time limit for joining. */
    public Duration startTimeout() {
      return Duration.ofSeconds(60);
    }
  }

  /**
   * Gossip settings.
   *
   * @param port UDP and TCP, 1 to 65535
   * @param bindPort where the node listens; differs from {@code port} behind a relay
   * @param seal how frames are protected
   * @param keys encryption keys; null only in plain mode
   * @param keysFile file to reload the keys from; empty for none
   * @param keysReload how often to reload that file
   * @param idleTimeout a connection without traffic is closed after this long
   */
  public record Gossip(
      int port,
      int bindPort,
      SealKind seal,
      @Nullable KeyRing keys,
      String keysFile,
      Duration keysReload,
      Duration idleTimeout) {}

  /**
   * The HTTP API.
   *
   * @param port 0 for any free one
   * @param tlsPort TLS port; 0 for any free one, {@link ClientProtocolSettings#OFF} for none
   * @param connectionsMax maximum number of open connections
   * @param idleTimeout a connection without traffic is closed after this long
   * @param queryTimeout time until a query fails with 503
   * @param eventReadersMax maximum number of event stream readers
   * @param eventKeepAlive time between two comment lines on a quiet event stream
   * @param corsOrigins origins whose pages may read the API, or {@code *} for all
   */
  public record Http(
      int port,
      int tlsPort,
      int connectionsMax,
      Duration idleTimeout,
      Duration queryTimeout,
      int eventReadersMax,
      Duration eventKeepAlive,
      List<String> corsOrigins) {
    /**
     * The idle timeout of all HTTP ports. A request that crosses the server's close is lost, so
     * this is no common interval, and it exceeds the 60 to 600 s of load balancers.
     */
    public static final Duration IDLE_TIMEOUT = Duration.ofSeconds(620);
  }

  /**
   * Failure detection settings for clients.
   *
   * @param max maximum number of clients on this node; further registrations are rejected
   * @param connectionsMax for each of TCP, WebSocket and MQTT
   * @param tlsWeight how much of that limit one TLS connection takes under access control
   * @param busyMax event loop utilization above which clients are slowed down
   * @param secret key that authenticates client messages
   * @param secretsAccepted additional secrets accepted during rotation
   * @param secretFile the file to reload the secrets from; empty for none
   * @param profiles client profiles, numbered from 1
   */
  public record Clients(
      int max,
      int connectionsMax,
      int tlsWeight,
      double busyMax,
      Secret secret,
      List<Secret> secretsAccepted,
      String secretFile,
      List<Profile> profiles) {
    /** Maximum number of tenants that admission control tracks. */
    public int tenantsMax() {
      return DerivedLimits.byHeap(1024);
    }

    /** Tasks that may wait for one event loop. */
    public int queueMax() {
      return 65_536;
    }
  }

  /**
   * Webhook settings.
   *
   * @param urls each gets every event; empty for none
   * @param secret signing key; empty only when there are no URLs
   * @param timeout request timeout
   * @param pauseMax longest delay between retries
   */
  public record Webhooks(List<Url> urls, Secret secret, Duration timeout, Duration pauseMax) {}

  /**
   * Logging settings.
   *
   * @param format text or JSON
   * @param level minimum severity for Phial's loggers
   * @param librariesLevel minimum severity for libraries
   */
  public record Log(LogFormat format, LogLevel level, LogLevel librariesLevel) {}

  /** Adds a reserve to {@code clients.max}, so that two full nodes can take over a third. */
  public static int withReserve(int clientsMax) {
    return clientsMax + clientsMax / 2;
  }
}
