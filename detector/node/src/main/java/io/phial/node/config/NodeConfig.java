package io.phial.node.config;

import io.phial.Endpoint;
import io.phial.core.Secret;
import io.phial.core.registry.Profile;
import io.phial.core.wire.KeyRing;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The validated settings of one node. Immutable. {@code docs/reference/settings.md} explains the
 * trade-offs. A fixed or derived limit is a method, unless it depends on another group or tests
 * vary it.
 */
public record NodeConfig(
    Node node,
    Cluster cluster,
    Gossip gossip,
    Hazelcast hazelcast,
    ClientProtocolSettings.Ports tcp,
    Udp udp,
    Http http,
    Health health,
    AuthSettings auth,
    ClientProtocolSettings protocols,
    Members members,
    Clients clients,
    Log log,
    Events events,
    Webhooks webhooks,
    Expect expect,
    Duration alertsCloseAfter,
    DeliverySettings delivery,
    boolean machinesDryRun,
    boolean printEvents,
    String recordFile) {

  /**
   * Settings of expectations.
   *
   * @param ids those that the settings declare
   * @param within how long an owner waits for an expected client that it does not know
   */
  public record Expect(List<Expectation> ids, Duration within) {}

  /**
   * Process settings.
   *
   * @param id node name, unique in the cluster
   * @param zone failure domain, may be empty
   * @param capacity relative weight in placement, 1 to 1000
   * @param bind numeric address that all its sockets listen on
   * @param advertise numeric address announced to nodes and clients; never a wildcard
   * @param eventLoops threads that judge clients, 1 or more
   * @param nativeTransport whether to use epoll where available
   * @param stopTimeout a graceful stop takes at most this long
   * @param dataDir where snapshots for a warm restart are kept; empty for none
   */
  public record Node(
      String id,
      String zone,
      int capacity,
      String bind,
      String advertise,
      int eventLoops,
      boolean nativeTransport,
      Duration stopTimeout,
      String dataDir) {}

  /**
   * Cluster settings.
   *
   * @param name label that keeps clusters apart
   * @param join gossip addresses of seed nodes; may be empty or include this node. A host name
   *     stands for all its addresses
   * @param view where the view is stored; never {@link ViewStoreKind#AUTO}
   * @param operationTimeout an operation on the shared view fails after this long
   * @param checkpoint how often the records of live clients are saved
   */
  public record Cluster(
      String name,
      List<Endpoint> join,
      ViewStoreKind view,
      Duration operationTimeout,
      Duration checkpoint) {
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
      Duration idleTimeout) {

    /** Maximum number of connections from other nodes. */
    public int connectionsMax() {
      return 1024;
    }
  }

  /**
   * The Hazelcast member inside this node.
   *
   * @param port TCP, 1 to 65535
   * @param busPort TCP port of the event bus; 0 for any free one
   */
  public record Hazelcast(int port, int busPort) {}

  /**
   * Settings for UDP clients.
   *
   * @param port 0 for any free one
   * @param registrationsPerSecondMax rate above which clients must retry later
   */
  public record Udp(int port, int registrationsPerSecondMax) {
    /** Registrations that may wait at one event loop. */
    public int registrationsWaitingMax() {
      return Math.min(32_768, DerivedLimits.tableSize(32_768));
    }

    /** Size of the kernel buffer of each event loop. */
    public int receiveBufferBytes() {
      return DerivedLimits.byHeap(4 << 20);
    }
  }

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
   * A separate port for health checks and metrics.
   *
   * @param port 0 to serve them only on the HTTP API
   */
  public record Health(int port) {}

  /**
   * Failure detection settings for nodes.
   *
   * @param interval time between two beats to an observer
   * @param observers how many observers a node has at most
   * @param suspectPhi phi at which an observer suspects a node
   * @param stability how long UNREACHABLE must last before DEAD
   */
  public record Members(Duration interval, int observers, double suspectPhi, Duration stability) {
    /** How often deadlines are checked. */
    public Duration tick() {
      return Duration.ofMillis(Math.min(50, interval.toMillis() / 10));
    }
  }

  /**
   * Failure detection settings for clients.
   *
   * @param max maximum number of clients on this node; further registrations are rejected
   * @param connectionsMax for each of TCP, WebSocket and MQTT
   * @param tlsWeight how much of that limit one TLS connection takes under access control
   * @param suspectPhi threshold of SUSPECT
   * @param deadPhi threshold of DEAD, at least {@code suspectPhi}
   * @param graceIntervals minimum number of silent intervals before DEAD
   * @param graceMin minimum silence before DEAD
   * @param silenceMax longest silence before DEAD, unless a profile sets its own
   * @param reconnectGrace time a named client has to reconnect
   * @param redirect whether to redirect clients to other nodes
   * @param deadRetention how long a DEAD or LEFT client stays listed
   * @param intervalMin shortest interval assigned to a client
   * @param intervalMax longest interval assigned to a client
   * @param busyMax event loop utilization above which clients are slowed down
   * @param registrationsPerSecondMax registration rate above which clients must retry later
   * @param connectsPerSecondMax the same limit for named connections
   * @param secret key that authenticates client messages
   * @param secretsAccepted additional secrets accepted during rotation
   * @param secretFile the file to reload the secrets from; empty for none
   * @param profiles client profiles, numbered from 1
   */
  public record Clients(
      int max,
      int connectionsMax,
      int tlsWeight,
      double suspectPhi,
      double deadPhi,
      double graceIntervals,
      Duration graceMin,
      Duration silenceMax,
      Duration reconnectGrace,
      boolean redirect,
      Duration deadRetention,
      Duration intervalMin,
      Duration intervalMax,
      double busyMax,
      int registrationsPerSecondMax,
      int connectsPerSecondMax,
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
   * The cluster's log of verdict changes.
   *
   * @param capacity newest events kept by the cluster; the same on all nodes
   */
  public record Events(int capacity) {
    /** Events that may wait for the log; beyond this the oldest is dropped. */
    public int queueMax() {
      return Math.max(DerivedLimits.tableSize(65_536), capacity);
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
