package io.phial.node.config;

import io.phial.core.registry.Profile;
import io.phial.core.wire.Endpoint;
import io.phial.core.wire.KeyRing;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one node, all within their bounds. Immutable. {@code docs/reference/settings.md}
 * gives both directions of each trade-off. A fixed or derived limit is a method, unless it depends
 * on another group or tests vary it.
 */
public record NodeConfig(
    Node node,
    Cluster cluster,
    Gossip gossip,
    Hazelcast hazelcast,
    Tcp tcp,
    Udp udp,
    Http http,
    Health health,
    ClientProtocolSettings protocols,
    Members members,
    Clients clients,
    Log log,
    Events events,
    Webhooks webhooks,
    boolean printEvents) {

  /**
   * The process.
   *
   * @param id its own name, unique in the cluster
   * @param zone failure domain, may be empty
   * @param capacity relative weight in placement, 1 to 1000
   * @param bind numeric address that all its sockets listen on
   * @param advertise numeric address that others are told; never a wildcard
   * @param eventLoops threads that judge clients, 1 or more
   * @param nativeTransport use the operating system's own way to wait for sockets where it loads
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
   * What the nodes share.
   *
   * @param name label that keeps clusters apart
   * @param join where the gossip of some nodes is; may be empty, may hold this node. A host may be
   *     a name, which stands for all its addresses
   * @param view where the shared view lives; never {@link ViewStoreKind#AUTO} any more
   * @param operationTimeout an operation on the shared view fails after this long
   * @param checkpoint how often the records of living clients are written again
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

    /** Deadlines of clients that were taken over are spread over this time. */
    public Duration takeoverSpread() {
      return Duration.ofSeconds(1);
    }
  }

  /**
   * The nodes' own beats.
   *
   * @param port UDP and TCP, 1 to 65535
   * @param seal how frames are protected
   * @param keys of the seal; null only without any seal
   * @param keysFile where the keys came from and may change; empty for nowhere
   * @param keysReload how often that file is read again
   * @param idleTimeout a connection without traffic is closed after this long
   */
  public record Gossip(
      int port,
      SealKind seal,
      @Nullable KeyRing keys,
      String keysFile,
      Duration keysReload,
      Duration idleTimeout) {
    /** Budget of membership traffic; heartbeats are never held back. */
    public int bytesPerSecondMax() {
      return 262_144;
    }

    /** Most connections from other nodes. */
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
   * Plain connections of clients.
   *
   * @param port 0 for any free one
   * @param tlsPort the same inside TLS; 0 for any free one, {@link ClientProtocolSettings#OFF} for
   *     none
   */
  public record Tcp(int port, int tlsPort) {
    /** A connection without a heartbeat is closed after this time. */
    public Duration firstBeatTimeout() {
      return Duration.ofSeconds(60);
    }
  }

  /**
   * Datagrams of clients.
   *
   * @param port 0 for any free one
   * @param registrationsPerSecondMax registrations beyond are told to come back later
   */
  public record Udp(int port, int registrationsPerSecondMax) {
    /** Registrations that may wait at one event loop. */
    public int registrationsWaitingMax() {
      return 32_768;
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
   * @param tlsPort the same inside TLS; 0 for any free one, {@link ClientProtocolSettings#OFF} for
   *     none
   * @param connectionsMax connections beyond are closed at once
   * @param idleTimeout a connection without traffic is closed after this long
   * @param forwardsMax beats that wait for the owners of their clients at other nodes
   * @param queryTimeout an answer that takes longer is a 503
   * @param eventReadersMax readers of the event stream at once
   * @param eventKeepAlive time between two comment lines on a quiet event stream
   */
  public record Http(
      int port,
      int tlsPort,
      int connectionsMax,
      Duration idleTimeout,
      int forwardsMax,
      Duration queryTimeout,
      int eventReadersMax,
      Duration eventKeepAlive) {}

  /**
   * Health and metrics on a port of their own.
   *
   * @param port 0: none is opened; the HTTP API answers them
   */
  public record Health(int port) {}

  /**
   * How nodes are judged.
   *
   * @param interval time between two beats to an observer
   * @param observers how many observers a node has at most
   * @param suspectPhi an observer accuses at this phi
   * @param stability how long UNREACHABLE must last before DEAD
   */
  public record Members(Duration interval, int observers, double suspectPhi, Duration stability) {
    /** How often deadlines are checked. */
    public Duration tick() {
      return Duration.ofMillis(Math.min(50, interval.toMillis() / 10));
    }
  }

  /**
   * How clients are judged.
   *
   * @param max clients that this node holds at most; registrations beyond are refused
   * @param connectionsMax for each of TCP, WebSocket and MQTT
   * @param suspectPhi threshold of SUSPECT
   * @param deadPhi threshold of DEAD, at least {@code suspectPhi}
   * @param graceIntervals DEAD by silence never before this many intervals
   * @param graceMin DEAD by silence never before this long
   * @param reconnectGrace how long a named client may take to come back after its connection closed
   * @param redirect whether clients are told which node to go to
   * @param deadRetention how long a DEAD or LEFT client stays listed
   * @param intervalMin shortest interval that a client is told to keep
   * @param intervalMax longest interval that a client is told to keep
   * @param busyMax share of the time that an event loop may be busy; beyond, clients are slowed
   *     down
   * @param registrationsPerSecondMax datagram clients that may register in a second; others are
   *     told when to come back
   * @param connectsPerSecondMax named connections in a second, likewise
   * @param secret key of the clients' message authentication
   * @param secretsAccepted others that clients may still, or already, have keys of
   * @param profiles of kinds of clients, by number from 1 on
   */
  public record Clients(
      int max,
      int connectionsMax,
      double suspectPhi,
      double deadPhi,
      double graceIntervals,
      Duration graceMin,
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
      List<Profile> profiles) {
    /** Registrations or connections per second of one tenant. */
    public int tenantPerSecondMax() {
      return DerivedLimits.admissionsPerSecond(registrationsPerSecondMax);
    }

    /** Tenants that admission tells apart. */
    public int tenantsMax() {
      return DerivedLimits.byHeap(1024);
    }

    /** Longest time that a client is told to wait. */
    public Duration retryAfterMax() {
      return Duration.ofSeconds(60);
    }

    /** How many deferred clients are remembered. */
    public int sentAwayMax() {
      return DerivedLimits.byHeap(100_000);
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
      return Math.max(DerivedLimits.byHeap(65_536), capacity);
    }
  }

  /**
   * Who is told of verdict changes by HTTP.
   *
   * @param urls each gets every event; empty for none
   * @param secret key of the signature; empty only when there are no urls
   * @param timeout a request that takes longer has failed
   * @param pauseMax the longest pause before a failed request is tried again
   */
  public record Webhooks(List<String> urls, Secret secret, Duration timeout, Duration pauseMax) {}

  /**
   * Log lines.
   *
   * @param format how they look
   * @param level from which importance on Phial's own lines are shown
   * @param librariesLevel the same for the libraries
   */
  public record Log(LogFormat format, LogLevel level, LogLevel librariesLevel) {}
}
