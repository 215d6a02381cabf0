package io.phial.node.cluster;

import com.hazelcast.config.AdvancedNetworkConfig;
import com.hazelcast.config.Config;
import com.hazelcast.config.EntryListenerConfig;
import com.hazelcast.config.InMemoryFormat;
import com.hazelcast.config.JavaSerializationFilterConfig;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.MapConfig;
import com.hazelcast.config.MergePolicyConfig;
import com.hazelcast.config.ServerSocketEndpointConfig;
import com.hazelcast.config.SocketInterceptorConfig;
import com.hazelcast.map.listener.MapListener;
import io.phial.Endpoint;
import java.util.UUID;

/**
 * Builds a new Hazelcast configuration for each start.
 *
 * <p>Exposure is minimal: one address, one port and only the member protocol (no Hazelcast clients,
 * REST or memcache). Multicast and phone-home are off, and Java deserialisation is limited to
 * Hazelcast's error replies. Gossip detects failures; Hazelcast's own detector is a slow fallback.
 * Threads are few and the event queue is bounded.
 */
final class HazelcastSettings {
  static final String VIEW_MAP = "phial.view";
  static final String VIEW_KEY = "view";
  static final String TIMINGS_MAP = "phial.timings";
  static final String NODE_ATTRIBUTE = "phial.node";

  /** The node's gossip incarnation when it joined. Distinguishes its restarts. */
  static final String INCARNATION_ATTRIBUTE = "phial.incarnation";

  /** The node id used by vertx-hazelcast; unique per session. */
  static final String SESSION_ID_ATTRIBUTE = "__vertx.nodeId";

  /** The port of a member's bus, or 0 if it picks a free one. */
  static final String BUS_PORT_ATTRIBUTE = "phial.bus-port";

  /** With two backups, two nodes can die together without data loss. */
  private static final int BACKUPS = 2;

  private static final int REPLICATION_MILLIS = 3_600_000;

  private HazelcastSettings() {}

  static Config config(
      ClusterOptions options,
      long incarnation,
      ClusterSeal seal,
      ViewChangeNotifier hints,
      HazelcastSeedResolver names) {
    Config config = new Config();
    String sessionId = UUID.randomUUID().toString();
    // By default the instance and its threads are named after the cluster, whose name contains a
    // secret.
    config.setClusterName(seal.hazelcastName()).setInstanceName(options.nodeId() + "-" + sessionId);
    config
        .getMemberAttributeConfig()
        .setAttribute(NODE_ATTRIBUTE, options.nodeId())
        .setAttribute(INCARNATION_ATTRIBUTE, Long.toString(incarnation))
        .setAttribute(BUS_PORT_ATTRIBUTE, Integer.toString(options.busPort()))
        .setAttribute(SESSION_ID_ATTRIBUTE, sessionId);
    network(config, options, names);
    config
        .getAdvancedNetworkConfig()
        .getEndpointConfigs()
        .values()
        .forEach(port ->
            port.setSocketInterceptorConfig(
                new SocketInterceptorConfig().setEnabled(seal.authenticator() != null)));
    serialization(config);
    maps(config, hints);
    properties(config, options);
    config.getMetricsConfig().setEnabled(false);
    config.getJetConfig().setEnabled(false);
    // CRDTs are unused. By default Hazelcast would check them every second.
    config.getCRDTReplicationConfig().setReplicationPeriodMillis(REPLICATION_MILLIS);
    return config;
  }

  private static void network(Config config, ClusterOptions options, HazelcastSeedResolver names) {
    ServerSocketEndpointConfig endpoint = new ServerSocketEndpointConfig();
    endpoint.setPort(options.hazelcastPort()).setPortAutoIncrement(false).setReuseAddress(true);
    endpoint.setPublicAddress(
        new Endpoint(options.advertisedAddress(), options.hazelcastPort()).toString());
    endpoint
        .setSocketConnectTimeoutSeconds(3)
        .setSocketKeepAlive(true)
        .setSocketKeepIdleSeconds(10)
        .setSocketKeepIntervalSeconds(2)
        .setSocketKeepCount(3);
    AdvancedNetworkConfig network = config.getAdvancedNetworkConfig();
    network.setEnabled(true).setMemberEndpointConfig(endpoint);
    JoinConfig join = network.getJoin();
    join.getAutoDetectionConfig().setEnabled(false);
    join.getMulticastConfig().setEnabled(false);
    join.getDiscoveryConfig().setDiscoveryServiceProvider(settings -> names);
  }

  private static void serialization(Config config) {
    JavaSerializationFilterConfig filter = new JavaSerializationFilterConfig();
    filter.setDefaultsDisabled(true);
    // Hazelcast reports a failed operation as a Java-serialised exception made of these classes.
    filter
        .getWhitelist()
        .addPrefixes(
            "com.hazelcast.",
            "java.lang.",
            "[Ljava.lang.StackTraceElement;",
            "java.io.",
            "java.net.",
            "java.util.concurrent.",
            "java.util.Collections$")
        .addClasses("java.util.ArrayList", "java.util.ConcurrentModificationException");
    config
        .getSerializationConfig()
        .setAllowUnsafe(false)
        .setJavaSerializationFilterConfig(filter)
        .addDataSerializableFactory(SerializableFactory.FACTORY, new SerializableFactory());
  }

  private static void maps(Config config, MapListener viewListener) {
    MapConfig view = map(VIEW_MAP);
    view.addEntryListenerConfig(new EntryListenerConfig(viewListener, false, false));
    config.addMapConfig(view).addMapConfig(map(TIMINGS_MAP));
    config.addMapConfig(new MapConfig("__vertx.haInfo").setBackupCount(BACKUPS));
    config.addMapConfig(new MapConfig("__vertx.nodeInfo").setBackupCount(BACKUPS));
  }

  private static MapConfig map(String name) {
    return new MapConfig(name)
        .setBackupCount(BACKUPS)
        .setInMemoryFormat(InMemoryFormat.BINARY)
        .setStatisticsEnabled(false)
        .setPerEntryStatsEnabled(false)
        .setMergePolicyConfig(new MergePolicyConfig(HigherVersionMergePolicy.class.getName(), 100));
  }

  private static void properties(Config config, ClusterOptions options) {
    set(config, "hazelcast.local.localAddress", options.bindAddress());
    set(config, "hazelcast.prefer.ipv4.stack", options.bindAddress().indexOf(':') < 0);
    set(config, "hazelcast.socket.bind.any", false);
    // Outgoing connections would start at the advertised address, which a node behind NAT lacks.
    boolean isTranslated = !options.bindAddress().equals(options.advertisedAddress());
    set(config, "hazelcast.socket.client.bind", !isTranslated);
    set(config, "hazelcast.phone.home.enabled", false);
    set(config, "hazelcast.shutdownhook.enabled", false);
    set(config, "hazelcast.logging.type", "slf4j");
    set(config, "hazelcast.logging.details.enabled", false);
    set(config, "hazelcast.member.naming.moby.enabled", false);
    // Each partition sends its own backups. With the default of 271, most carry a single record.
    // Never change this: members with another count cannot join.
    set(config, "hazelcast.partition.count", 31);
    joining(config, options);
    failures(config);
    threads(config);
  }

  private static void joining(Config config, ClusterOptions options) {
    set(config, "hazelcast.discovery.enabled", true);
    set(config, "hazelcast.wait.seconds.before.join", 0);
    set(config, "hazelcast.max.wait.seconds.before.join", 2);
    set(config, "hazelcast.max.join.seconds", options.startTimeout().toSeconds());
    set(config, "hazelcast.connect.all.wait.seconds", 5);
    set(config, "hazelcast.merge.first.run.delay.seconds", ClusterOptions.MERGE_SECONDS);
    set(config, "hazelcast.merge.next.run.delay.seconds", ClusterOptions.MERGE_SECONDS);
    set(config, "hazelcast.graceful.shutdown.max.wait", 5);
  }

  private static void failures(Config config) {
    set(config, "hazelcast.heartbeat.interval.seconds", 1);
    set(config, "hazelcast.max.no.heartbeat.seconds", ClusterOptions.HEARTBEAT_TIMEOUT_SECONDS);
    // Despite its name, this is also how often a new master asks each member before it drops that
    // member. With the pause below, members have about 11 s to learn that the old master died.
    set(config, "hazelcast.mastership.claim.timeout.seconds", 120);
    // Our operations have their own timeout. A short one here would abort each join over a lossy
    // network. But a join that loses a call on a broken link stands still for twice this time.
    set(config, "hazelcast.operation.call.timeout.millis", 30_000);
    // How long a write waits for a backup that hangs; it then counts as done.
    set(config, "hazelcast.operation.backup.timeout.millis", 1_000);
    set(config, "hazelcast.invocation.retry.pause.millis", 100);
    // At this interval, each partition checks its backups for missing writes. At 5 s,
    // that was most of an idle node's traffic. The check only matters for a lost last write: the
    // next write reveals a gap, and membership changes copy backups immediately.
    set(config, "hazelcast.partition.backup.sync.interval", 3_600);
  }

  private static void threads(Config config) {
    set(config, "hazelcast.io.thread.count", 1);
    set(config, "hazelcast.operation.thread.count", 2);
    set(config, "hazelcast.operation.generic.thread.count", 2);
    set(config, "hazelcast.operation.response.thread.count", 1);
    set(config, "hazelcast.event.thread.count", 2);
    set(config, "hazelcast.event.queue.capacity", 100_000);
    set(config, "hazelcast.health.monitoring.level", "OFF");
  }

  private static void set(Config config, String property, Object value) {
    config.setProperty(property, String.valueOf(value));
  }
}
