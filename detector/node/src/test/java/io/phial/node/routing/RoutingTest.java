package io.phial.node.routing;

import static io.phial.common.Nanos.SECOND;
import static io.phial.core.report.Reply.APPLIED;
import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.Verdict;
import io.phial.core.record.ServiceState;
import io.phial.core.replication.Row;
import io.phial.core.report.Caller;
import io.phial.core.report.Message;
import io.phial.core.report.Reply;
import io.phial.core.report.Reply.Status;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.routing.ConnectionListener;
import io.phial.core.routing.Router;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.wire.StreamPacket;
import io.phial.node.cluster.RecordingViewStore;
import io.phial.node.config.CoreOptionsMapper;
import io.phial.node.config.NodeConfig;
import io.phial.node.eventloop.DedicatedEventLoop;
import io.phial.node.eventloop.Loop;
import io.phial.node.eventloop.VertxLoop;
import io.phial.node.events.VerdictEvent;
import io.phial.node.owner.ClientStore;
import io.phial.node.owner.ShardLoop;
import io.phial.node.owner.Shards;
import io.phial.node.owner.ShardsFixture;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.phial.node.sockets.AdmissionBacklog;
import io.phial.protocol.SessionMasterSecret;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the routing of one node on real event loops. */
@Timeout(60)
class RoutingTest {
  private static final ClientSpec CLIENT = ShardsFixture.tcp("pump").withSession(0, 3_600 * SECOND);

  private final Vertx vertx = Vertx.vertx();
  private final List<String> verdicts = new CopyOnWriteArrayList<>();
  private final List<Reply.Refused> refusals = new CopyOnWriteArrayList<>();
  private Routing routing;
  private Shards shards;
  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final ClientStore clients =
      new ClientStore(
          stores.node("n1").start().replicatedStore,
          SECOND,
          new RecordingViewStore(),
          new RecordingViewStore(),
          task -> routing.withTakeover(task));

  private void start() throws Exception {
    NodeConfig config = ShardsFixture.config(Map.of("node.id", "n1"));
    var meters = new SimpleMeterRegistry();
    var machine =
        new Shards.Machine(List.of(newLoop(), newLoop()), new SplittableRandom(), 1 << 30);
    shards = new Shards(config, CoreOptionsMapper.shard(config), machine, new Outputs(), meters);
    Routing.Network nobody =
        new Routing.Network() {
          @Override
          public void transmit(String node, StreamPacket packet) {}

          @Override
          public void reconnect(String node) {}
        };
    routing =
        new Routing("n1", newLoop(), nobody, AdmissionBacklog.of(vertx), shards, clients, meters);
    shards.start();
    routing.start();
    routing.onView(ShardsFixture.view("n1"));
    stores.pass(10);
    until(
        "a beat counts",
        () ->
            await(
                    routing.request(
                        new Report.DeclaredBeat(
                            ShardsFixture.udp("first"), Caller.UNKNOWN, "http", new byte[0], 0)))
                instanceof Reply.Applied);
  }

  private Loop newLoop() {
    return new VertxLoop(DedicatedEventLoop.of(vertx));
  }

  @AfterEach
  void stop() throws Exception {
    await(vertx.close());
  }

  @Test
  void shouldKeepOnlyNewClientsWaiting() throws Exception {
    start();
    await(routing.connection(new Listener()).declare(CLIENT));
    AtomicInteger attempts = new AtomicInteger();
    until(
        "a new client must wait",
        () -> {
          while (shards.admission().admit("crowd", false, System.nanoTime()) == 0) {
            // Use up the permits.
          }
          ClientSpec next = ShardsFixture.tcp("new-" + attempts.incrementAndGet());
          return await(routing.connection(new Listener()).declare(next)) instanceof Reply.Refused;
        });
    assertThat(refusals).last().extracting(Reply.Refused::reason).isEqualTo("busy");
    assertThat(await(routing.connection(new Listener()).declare(CLIENT))).isEqualTo(APPLIED);
  }

  @Test
  void shouldNotAccuseAClientThatGaveUpWhileItWaitedToBeAdmitted() throws Exception {
    start();
    AdmissionBacklog.of(vertx).report(this, 1);
    // A stall of this test makes a connection look old, so try until one is fresh.
    AtomicInteger attempts = new AtomicInteger();
    until(
        "a close is not held against its client",
        () -> {
          String id = "pump-" + attempts.incrementAndGet();
          ReportSink.Connection connection = routing.connection(new Listener());
          await(connection.declare(ShardsFixture.tcp(id).withSession(0, 3_600 * SECOND)));
          await(connection.request(from -> new Report.Closed(from, Report.Closed.Cause.LOST)));
          return await(
                  shards.ofId(id).ask((loop, now) -> loop.shard().verdict(loop.shard().rowOf(id))))
              == Verdict.ALIVE;
        });
  }

  @Test
  void shouldCountABeatWhoseConnectionClosesBeforeItsShardGetsToIt() throws Exception {
    start();
    ReportSink.Connection connection = routing.connection(new Listener());
    await(connection.declare(CLIENT));
    await(connection.request(from -> new Report.Quiet(from, 600_000)));
    ShardLoop shard = shards.ofId(CLIENT.id());

    // The shard is busy with this task until both are queued.
    await(
        await(
            shard.ask((loop, now) -> {
              connection.beat();
              return connection.request(
                  from -> new Report.Closed(from, Report.Closed.Cause.REDIRECTED));
            })));

    boolean isQuiet =
        await(shard.ask((loop, now) -> loop.shard().isQuiet(loop.shard().rowOf(CLIENT.id()))));
    assertThat(isQuiet).isFalse();
  }

  @Test
  void shouldDoNothingForAConnectionThatHasEnded() throws Exception {
    start();
    ReportSink.Connection connection = routing.connection(new Listener());
    await(connection.declare(CLIENT));
    assertThat(await(connection.request(from -> new Report.Goodbye(from, "")))).isEqualTo(APPLIED);
    connection.beat();
    assertThat(await(connection.declare(CLIENT))).isEqualTo(Router.NOT_REACHED);
    await(shards.ofId(CLIENT.id()).ask((shard, now) -> true));
    assertThat(verdicts).containsExactly("ALIVE", "LEFT");
  }

  @Test
  void shouldForgetItsInstructionsForASessionThatRegistersAgain() throws Exception {
    start();
    Report register = new Report.Register(ShardsFixture.udp("sensor"), Caller.UNKNOWN);
    int session = ((Reply.Applied) await(routing.request(register))).session();
    Sender to = new Sender.Datagram(session, 0, 1);
    routing.reply("n1", new Message.Notice(to, Status.UNKNOWN));
    routing.reply("n1", new Message.Notice(to, new Reply.Applied(0, 4_000)));
    ReportSink.Datagrams datagrams = routing.datagrams(newLoop());
    assertThat(datagrams.mustRegister(session)).isTrue();
    await(routing.request(register));
    assertThat(datagrams.mustRegister(session)).isFalse();
    assertThat(datagrams.ackIntervalMillis(session, 2)).isZero();
  }

  @Test
  void shouldRouteNothingAfterItsOwnDeath() throws Exception {
    start();
    ReportSink.Datagrams datagrams = routing.datagrams(newLoop());
    assertThat(datagrams.canRoute(7)).isTrue();
    routing.onOwnDeath();
    assertThat(datagrams.canRoute(7)).isFalse();
  }

  private final class Listener implements ConnectionListener {
    @Override
    public void refused(Reply.Refused refusal) {
      refusals.add(refusal);
    }

    @Override
    public Caller caller() {
      return Caller.UNKNOWN;
    }

    @Override
    public String protocol() {
      return "tcp";
    }

    @Override
    public boolean isKeepAlive() {
      return false;
    }
  }

  private final class Outputs implements Shards.Outputs {
    @Override
    public long epochMillis() {
      return System.currentTimeMillis();
    }

    @Override
    public void send(String node, Message message) {
      routing.reply(node, message);
    }

    @Override
    public long watermarkNanos() {
      return routing.watermarkNanos();
    }

    @Override
    public void publish(VerdictEvent event, boolean isPartial) {
      if (event.id().equals(CLIENT.id())) {
        verdicts.add(event.to());
      }
    }

    @Override
    public List<Row> save(ServiceState state, @Nullable VerdictEvent event, boolean isPartial) {
      if (event != null) {
        publish(event, isPartial);
      }
      return List.of();
    }

    @Override
    public ClientStore store() {
      return clients;
    }

    @Override
    public SessionMasterSecret secret() {
      return SessionMasterSecret.of(new byte[16]);
    }
  }
}
