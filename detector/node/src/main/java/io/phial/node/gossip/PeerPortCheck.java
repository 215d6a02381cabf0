package io.phial.node.gossip;

import io.phial.Endpoint;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.config.NodeConfig;
import io.phial.node.config.Setting;
import io.phial.node.config.Settings;
import io.phial.node.config.ViewStoreKind;
import io.phial.node.outbound.Outbound;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetSocket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tries the TCP ports that the other nodes announce, and names each that stays out of reach while
 * gossip hears its node. Confined to one event loop, except for {@link #problems}.
 */
public final class PeerPortCheck {
  private static final long STEP_MILLIS = 5_000;
  private static final int CONNECT_MILLIS = 3_000;

  /** How often a port is tried while it works. */
  private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** A node that rejoins the view store closes its ports for a while. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private record Port(String node, String setting, Endpoint address) {}

  private static final class Attempts {
    /** Stays in the past while the attempts fail. */
    long dueNanos;

    volatile String problem = "";

    Attempts(long nowNanos) {
      dueNanos = nowNanos;
    }
  }

  private final String selfId;
  private final Function<Endpoint, Future<?>> connect;
  private final Map<Port, Attempts> ports = new ConcurrentHashMap<>();

  PeerPortCheck(String selfId, Function<Endpoint, Future<?>> connect) {
    this.selfId = selfId;
    this.connect = connect;
  }

  /** Returns what a node says about its ports: the name of each setting, and its value. */
  public static Announcement announcement(NodeConfig config) {
    if (config.cluster().view() == ViewStoreKind.EMBEDDED) {
      return Announcement.NONE;
    }
    return Announcement.NONE.withMetadata(
        Stream.of(Settings.HAZELCAST_PORT, Settings.HAZELCAST_BUS_PORT)
            .filter(port -> config.get(port) != 0)
            .collect(Collectors.toMap(Setting::name, port -> config.get(port).toString())));
  }

  static PeerPortCheck start(Vertx vertx, String selfId, Supplier<GossipLoop.Snapshot> members) {
    NetClient client =
        vertx.createNetClient(new NetClientOptions().setConnectTimeout(CONNECT_MILLIS));
    var check =
        new PeerPortCheck(
            selfId, to -> client.connect(to.port(), to.host()).compose(NetSocket::close));
    vertx.setPeriodic(STEP_MILLIS, timer -> check.look(members.get(), System.nanoTime()));
    return check;
  }

  void look(GossipLoop.Snapshot now, long nowNanos) {
    Set<Port> announced =
        now.members().stream()
            .filter(peer -> peer.state() == PeerState.ALIVE && !peer.node().id().equals(selfId))
            .flatMap(peer -> portsOf(peer.node()))
            .collect(Collectors.toSet());
    ports.keySet().retainAll(announced);
    for (Port port : announced) {
      Attempts attempts = ports.computeIfAbsent(port, first -> new Attempts(nowNanos));
      if (nowNanos - attempts.dueNanos >= 0) {
        connect.apply(port.address).onComplete(end -> onEnd(port, attempts, end.cause(), nowNanos));
      }
    }
  }

  private static Stream<Port> portsOf(NodeInfo node) {
    String host = node.gossip().host();
    Stream<Port> ofStore =
        node.announcement().metadata().entrySet().stream()
            .filter(said -> said.getKey().endsWith("port"))
            .map(said ->
                new Port(
                    node.id(),
                    said.getKey(),
                    new Endpoint(host, Integer.parseInt(said.getValue()))));
    return Stream.concat(Stream.of(new Port(node.id(), "gossip.port", node.gossip())), ofStore);
  }

  private static void onEnd(
      Port port, Attempts attempts, @Nullable Throwable failure, long begunNanos) {
    if (failure == null) {
      attempts.dueNanos = begunNanos + REST_NANOS;
      attempts.problem = "";
    } else if (begunNanos - attempts.dueNanos >= TIMEOUT_NANOS) {
      attempts.problem =
          "cannot reach %s of node %s at %s (%s): open this TCP port between the nodes"
              .formatted(port.setting, port.node, port.address, Outbound.describe(failure));
    }
  }

  List<String> problems() {
    return ports.values().stream()
        .map(attempts -> attempts.problem)
        .filter(text -> !text.isEmpty())
        .sorted()
        .toList();
  }
}
