package io.phial.membership;

import io.netty.util.NetUtil;
import io.phial.Endpoint;
import io.phial.common.DurationText;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.net.GossipSeal;
import io.phial.membership.net.LonelinessCheck;
import io.phial.membership.net.MisconfigurationReport;
import io.phial.membership.net.SeedResolver;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.KeyRing;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.SealKind;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Takes a member from its options into the cluster. Blocks, so it needs a thread of its own. */
final class Joiner {
  /** Keeps members apart from Phial's own nodes, even with the same key. */
  private static final String CLUSTER = "phial-membership";

  private static final MisconfigurationReport.Names NAMES =
      new MisconfigurationReport.Names(
          "the key", "the seeds", "the key", "id", "the seeds", "the port");
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration ROSTER_WAIT = Duration.ofSeconds(2);
  private static final long POLL_MILLIS = 20;

  /** The parts of a running member. */
  record Joined(Vertx vertx, GossipLoop loop, MemberList list, MisconfigurationReport problems) {}

  private final MembershipOptions options;
  private final VertxInternal application;
  private final SeedResolver names;
  private final long deadlineNanos;
  private final MisconfigurationReport problems = new MisconfigurationReport(NAMES);

  Joiner(MembershipOptions options, VertxInternal application) {
    this.application = application;
    this.options = options;
    this.names = new SeedResolver(options.seedEndpoints(), InetAddress::getAllByName);
    this.deadlineNanos = System.nanoTime() + options.getJoinTimeout().toNanos();
  }

  /** Creates a Vert.x with one event loop, which writes no files. */
  static Vertx smallVertx() {
    return Vertx.vertx(
        new VertxOptions()
            .setEventLoopPoolSize(1)
            .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false)));
  }

  Joined join() throws InterruptedException {
    List<Endpoint> seeds = resolveSeeds();
    NodeInfo self = self(seeds);
    MemberList list = new MemberList(self.id());
    var keys =
        new CurrentKeyRing(KeyRing.of(1, options.key().digest()), () -> GossipSeal.salt(self.id()));
    var setup =
        new GossipLoop.Setup(
            GossipOptions.defaults(), CLUSTER, SealKind.SEALED, keys, self.gossip(), IDLE_TIMEOUT);
    GossipLoop loop = new GossipLoop(setup, self, 0, problems, list);
    // An event loop of the application could be blocked, and the member would then look dead.
    Vertx vertx = smallVertx();
    boolean hasJoined = false;
    try {
      listen(vertx, loop, self.gossip());
      BooleanSupplier isChecked = watchHealth(vertx, loop);
      names.follow(vertx, loop::seeds);
      findPeers(loop, seeds, self.gossip());
      await(isChecked, System.nanoTime() + ROSTER_WAIT.toNanos());
      loop.join();
      int expected = loop.hasFound() ? 2 : 1;
      await(() -> !list.members().isEmpty(), System.nanoTime() + Duration.ofDays(1).toNanos());
      await(() -> list.members().size() >= expected, System.nanoTime() + ROSTER_WAIT.toNanos());
      new LonelinessCheck(self.id(), problems, System.nanoTime()).start(vertx, loop, names);
      hasJoined = true;
      return new Joined(vertx, loop, list, problems);
    } finally {
      if (!hasJoined) {
        vertx.close().await();
      }
    }
  }

  /** A new headless Service may need a moment until its name has an address. */
  private List<Endpoint> resolveSeeds() throws InterruptedException {
    await(() -> !names.current().isEmpty() || !names.hasNames(), deadlineNanos);
    List<Endpoint> seeds = names.current();
    if (seeds.isEmpty() && names.hasNames()) {
      throw new JoinException(
          "no seed of "
              + options.getSeeds()
              + " has an address: check the names. A headless Service needs"
              + " publishNotReadyAddresses: true");
    }
    return seeds;
  }

  private NodeInfo self(List<Endpoint> seeds) {
    // The name of an interface means nothing on another machine.
    String host = NetUtil.toAddressString(address(seeds));
    String given = options.getId();
    String id = given != null ? given : host.replace(':', '_') + "-" + options.getPort();
    Announcement first =
        Announcement.NONE
            .withMetadata(options.getMetadata())
            .withHealth(options.getHealthCheck() == null);
    Endpoint gossip = new Endpoint(host, options.getPort());
    return new NodeInfo(id, "", gossip, null, null, null, 0, 1, FormatLevels.SUPPORTED, first);
  }

  private InetAddress address(List<Endpoint> seeds) {
    String host = options.getHost();
    if (host != null) {
      return given(host);
    } else if (seeds.isEmpty()) {
      return InetAddress.getLoopbackAddress();
    }
    for (Endpoint seed : seeds) {
      InetAddress source = sourceFor(seed);
      if (source != null) {
        return source;
      }
    }
    throw new JoinException(
        "this machine has no route to " + seeds + ": check the seeds, or set the host");
  }

  private static InetAddress given(String host) {
    try {
      InetAddress address = InetAddress.getByName(host);
      if (address.isAnyLocalAddress()) {
        throw new JoinException(
            "the other members cannot send to host " + host + ": set one address, or no host");
      }
      return address;
    } catch (UnknownHostException e) {
      throw new JoinException("host " + host + " has no address: check it, or set no host", e);
    }
  }

  /** Connecting a datagram socket sends nothing, but makes the kernel choose a route. */
  private static @Nullable InetAddress sourceFor(Endpoint seed) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(seed.host(), seed.port()));
      return socket.getLocalAddress().isAnyLocalAddress() ? null : socket.getLocalAddress();
    } catch (IOException e) {
      return null;
    }
  }

  private static void listen(Vertx vertx, GossipLoop loop, Endpoint at) {
    String advice = "; choose another port, or check that the host is an address of this machine";
    vertx
        .deployVerticle(loop)
        .recover(
            e ->
                Future.failedFuture(
                    new JoinException(
                        "cannot listen at " + at + ": " + e.getMessage() + advice, e)))
        .await();
  }

  /** Returns whether the first result is in, so that a healthy member joins as such. */
  private BooleanSupplier watchHealth(Vertx vertx, GossipLoop loop) {
    Supplier<Future<?>> check = options.getHealthCheck();
    AtomicBoolean isChecked = new AtomicBoolean(check == null);
    if (check != null) {
      Consumer<Boolean> onHealth =
          isHealthy -> {
            loop.announce(now -> now.isHealthy() == isHealthy ? now : now.withHealth(isHealthy));
            isChecked.set(true);
          };
      new HealthWatch(application, check, onHealth).start(vertx);
    }
    return isChecked::get;
  }

  /** Only a seed may found the cluster. Otherwise a wrong address would make a second one. */
  private void findPeers(GossipLoop loop, List<Endpoint> seeds, Endpoint own)
      throws InterruptedException {
    loop.discover(seeds, false).await();
    BooleanSupplier mayFound = () -> seeds.isEmpty() || loop.isSeed(own);
    await(() -> loop.hasFound() || loop.isRefused() || mayFound.getAsBoolean(), deadlineNanos);
    if (!loop.hasFound() && loop.isRefused()) {
      throw new JoinException(String.join("; ", problems.present(System.nanoTime())));
    } else if (!loop.hasFound() && !mayFound.getAsBoolean()) {
      throw new JoinException(
          "no seed of "
              + loop.otherSeeds()
              + " has answered within "
              + DurationText.exact(options.getJoinTimeout().toNanos())
              + ": check that one runs, and that its port is open for UDP and TCP. To let this"
              + " member found the cluster, add "
              + own
              + " to its seeds");
    }
    loop.confirmId().await();
  }

  private void await(BooleanSupplier condition, long untilNanos) throws InterruptedException {
    while (!condition.getAsBoolean() && System.nanoTime() - untilNanos < 0) {
      checkOpen();
      Thread.sleep(POLL_MILLIS);
    }
    checkOpen();
  }

  void checkOpen() {
    if (application.closeFuture().isClosed()) {
      throw new JoinException("Vert.x was closed before the member had joined");
    }
  }
}
