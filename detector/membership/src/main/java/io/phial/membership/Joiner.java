package io.phial.membership;

import io.phial.Endpoint;
import io.phial.common.DurationText;
import io.phial.common.MalformedFrameException.Kind;
import io.phial.common.Nanos;
import io.phial.membership.gossip.GossipOptions;
import io.phial.membership.net.GossipLoop;
import io.phial.membership.net.GossipSeal;
import io.phial.membership.net.IsolationCheck;
import io.phial.membership.net.MisconfigurationReport;
import io.phial.membership.net.SeedResolver;
import io.phial.membership.wire.Announcement;
import io.phial.membership.wire.CurrentKeyRing;
import io.phial.membership.wire.FormatLevels;
import io.phial.membership.wire.NodeInfo;
import io.phial.membership.wire.SealKind;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.internal.logging.Logger;
import io.vertx.core.internal.logging.LoggerFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Takes a member from its options into the cluster. Blocks, so it needs a thread of its own. */
final class Joiner {
  private static final Logger LOG = LoggerFactory.getLogger(Joiner.class);

  /** Keeps members apart from Phial's own nodes, even with the same key. */
  private static final String CLUSTER = "phial-membership";

  private static final MisconfigurationReport.Names NAMES =
      new MisconfigurationReport.Names(
          "the key", "the cluster's name", "the key", "id", "the seeds", "the port");
  private static final Duration ROSTER_WAIT = Duration.ofSeconds(2);
  private static final long POLL_MILLIS = 20;
  private static final long CLOSE_SECONDS = 10;

  /** No step waits this long for other members, so the event loop must be broken. */
  private static final Duration STEP_WAIT = Duration.ofMinutes(1);

  /** A port that was free for TCP a moment ago may be taken by now, or for UDP. */
  private static final int FREE_PORT_TRIES = 10;

  /** The parts of a running member. */
  record Joined(
      Vertx vertx,
      GossipLoop loop,
      MemberList list,
      MisconfigurationReport problems,
      CurrentKeyRing keys,
      SeedResolver seeds,
      LocalAddress address) {}

  private final MembershipOptions options;
  private final BooleanSupplier isCancelled;
  private final SeedResolver names;
  private final long deadlineNanos;
  private final MisconfigurationReport problems = new MisconfigurationReport(NAMES);
  private volatile @Nullable Throwable loopFailure;

  Joiner(MembershipOptions options, BooleanSupplier isCancelled) {
    this.isCancelled = isCancelled;
    this.options = options;
    this.names = new SeedResolver(options.seedEndpoints(), InetAddress::getAllByName);
    this.deadlineNanos = System.nanoTime() + options.getJoinTimeout().toNanos();
  }

  /** Creates a Vert.x with one event loop, which writes no files. */
  private static Vertx smallVertx() {
    return Vertx.vertx(
        new VertxOptions()
            .setEventLoopPoolSize(1)
            .setWorkerPoolSize(1)
            .setInternalBlockingPoolSize(1)
            .setFileSystemOptions(new FileSystemOptions().setClassPathResolvingEnabled(false)));
  }

  Joined join() throws IOException, InterruptedException {
    List<Endpoint> seeds = resolveSeeds();
    // An event loop of the application could be blocked, and the member would then look dead.
    Vertx vertx = smallVertx().exceptionHandler(e -> loopFailure = e);
    try {
      Joined joined = listen(vertx, seeds, options.getPort() == 0 ? FREE_PORT_TRIES : 1);
      enter(joined, seeds);
      vertx.exceptionHandler(null);
      return joined;
    } catch (Throwable e) {
      // The caller may try the same port again at once.
      tryStep(vertx::close);
      throw e;
    }
  }

  /** Waits a few seconds for a step of closing. It never ends if the event loop has died. */
  static void tryStep(Supplier<Future<?>> step) {
    try {
      step.get().toCompletionStage().toCompletableFuture().get(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException | RuntimeException e) {
      LOG.warn("a step of closing the member has failed; going on: " + e);
    }
  }

  private void enter(Joined joined, List<Endpoint> seeds) throws InterruptedException {
    Vertx vertx = joined.vertx;
    GossipLoop loop = joined.loop;
    BooleanSupplier isChecked = watchHealth(vertx, loop);
    UnaryOperator<List<Endpoint>> asKnown =
        all -> all.stream().map(joined.address::asKnown).toList();
    Future<Void> discovered = loop.discover(asKnown.apply(seeds), false);
    names.follow(vertx, now -> loop.seeds(asKnown.apply(now)));
    await(discovered);
    findPeers(loop, seeds, joined.address);
    await(isChecked, System.nanoTime() + ROSTER_WAIT.toNanos());
    loop.join();
    try {
      awaitStep(() -> !joined.list.members().isEmpty());
      awaitPeers(loop, joined.list, joined.address.advertised());
    } catch (RuntimeException e) {
      // The others would go on counting this member for their majority.
      tryStep(loop::leave);
      throw e;
    }
    new IsolationCheck(joined.list.self().id(), problems, System.nanoTime())
        .start(vertx, loop, names);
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

  private NodeInfo self(Endpoint gossip) {
    String given = options.getId();
    String id = given != null ? given : gossip.host().replace(':', '_') + "-" + gossip.port();
    Announcement first =
        Announcement.NONE
            .withMetadata(options.getMetadata())
            .withHealth(options.getHealthCheck() == null);

    return new NodeInfo(id, "", gossip, null, null, null, 0, 1, FormatLevels.SUPPORTED, first);
  }

  private Joined listen(Vertx vertx, List<Endpoint> seeds, int tries)
      throws IOException, InterruptedException {
    LocalAddress address = LocalAddress.of(options, seeds);
    NodeInfo self = self(address.advertised());
    MemberList list =
        new MemberList(
            self.id(), options.getQuorum() > 0 ? null : new SeedQuorum(() -> voters(address)));
    var keys = new CurrentKeyRing(options.keys(), () -> GossipSeal.salt(self.id()));
    GossipOptions timing =
        GossipOptions.defaults()
            .withQuorum(options.getQuorum())
            .withToleratedPause(options.getToleratedPause().toNanos());
    var setup =
        new GossipLoop.Setup(
            timing,
            CLUSTER + "/" + options.getClusterName(),
            SealKind.SEALED,
            keys,
            address.bind(),
            Duration.ofNanos(GossipLoop.IDLE_NANOS));
    // A member keeps no incarnation on a disk, and may join twice within a second.
    GossipLoop loop = new GossipLoop(setup, self, System.currentTimeMillis(), problems, list);
    Future<?> listening = vertx.deployVerticle(loop);
    awaitStep(listening::isComplete);
    if (!(listening.cause() instanceof IOException e)) {
      await(listening);
      return new Joined(vertx, loop, list, problems, keys, names, address);
    } else if (tries > 1) {
      return listen(vertx, seeds, tries - 1);
    } else {
      throw new JoinException(
          "cannot listen at "
              + address.bind()
              + ": "
              + e.getMessage()
              + "; choose another port, or check that the host is an address of this machine",
          e);
    }
  }

  /**
   * Returns the seeds of the options, each member once, although its name may have an address in
   * both families. A name without an address stays, because its member may run behind a partition.
   * A member without seeds founds the cluster, so it is the seed of the others.
   */
  private Set<Endpoint> voters(LocalAddress address) {
    Endpoint own = address.advertised();
    Set<Endpoint> all = new LinkedHashSet<>();
    for (Endpoint seed : options.seedEndpoints()) {
      List<Endpoint> known =
          names.addressesOf(seed).stream()
              .map(address::asKnown)
              .filter(it -> it.host().contains(":") == own.host().contains(":"))
              .toList();
      all.addAll(known.isEmpty() ? List.of(seed) : known);
    }
    return all.isEmpty() ? Set.of(own) : all;
  }

  /** Returns whether the first result is in, so that a healthy member joins as such. */
  private BooleanSupplier watchHealth(Vertx vertx, GossipLoop loop) throws InterruptedException {
    Supplier<CompletionStage<?>> check = options.getHealthCheck();
    AtomicBoolean isChecked = new AtomicBoolean(check == null);
    if (check != null) {
      Consumer<Boolean> onHealth =
          isHealthy -> {
            loop.announce(now -> now.isHealthy() == isHealthy ? now : now.withHealth(isHealthy));
            isChecked.set(true);
          };
      await(vertx.deployVerticle(new HealthCheckRunner(check, onHealth)));
    }
    return isChecked::get;
  }

  /** Only a seed may found the cluster. Otherwise a wrong address would make a second one. */
  private void findPeers(GossipLoop loop, List<Endpoint> seeds, LocalAddress address)
      throws InterruptedException {
    Endpoint own = address.advertised();
    BooleanSupplier mayFound = () -> seeds.isEmpty() || loop.isSeed(own);
    // An old address of a seed may belong to another cluster by now. That alone ends no join.
    BooleanSupplier hasWrongKey = () -> loop.refusals().containsValue(Kind.WRONG_KEY);
    BooleanSupplier isHopeless =
        () ->
            !loop.refusals().isEmpty()
                && loop.refusals().keySet().containsAll(loop.otherSeeds())
                && (hasWrongKey.getAsBoolean() || !names.hasNames());
    await(
        () -> loop.hasFound() || isHopeless.getAsBoolean() || mayFound.getAsBoolean(),
        deadlineNanos);
    if (!loop.hasFound()
        && (mayFound.getAsBoolean() ? hasWrongKey.getAsBoolean() : !loop.refusals().isEmpty())) {
      throw new JoinException(String.join("; ", problems.present(System.nanoTime())));
    } else if (!loop.hasFound() && !mayFound.getAsBoolean()) {
      String obstacles = address.obstacles(names, options.seedEndpoints());
      throw new JoinException(
          "no seed of "
              + loop.otherSeeds()
              + " has answered within "
              + DurationText.exact(options.getJoinTimeout().toNanos())
              + (obstacles.isEmpty()
                  ? ": check that one runs, and that its port is open for UDP and TCP. To let this"
                      + " member found the cluster, add "
                      + own
                      + " to its seeds"
                  : obstacles));
    }
    await(loop.confirmId());
  }

  /** A seed answers an inquiry at its source, but all else goes to the advertised address. */
  private void awaitPeers(GossipLoop loop, MemberList list, Endpoint own)
      throws InterruptedException {
    // A seed founds the cluster after all if those that it had found stop answering.
    boolean mayFound = loop.isSeed(own) || loop.otherSeeds().isEmpty() || !loop.hasFound();
    BooleanSupplier isSettled =
        () -> list.hasMetPeer() || (mayFound && (!loop.hasFound() || list.members().size() > 1));
    await(isSettled, Nanos.later(deadlineNanos, System.nanoTime() + ROSTER_WAIT.toNanos()));
    if (!isSettled.getAsBoolean()) {
      throw new JoinException(
          "a seed has answered, but no member reaches this one at "
              + own
              + ": check that address, and that its port is open for UDP and TCP");
    }
    // With a part of the list, this member would own too many keys.
    await(loop::hasListedAll, System.nanoTime() + ROSTER_WAIT.toNanos());
  }

  private void await(Future<?> step) throws InterruptedException {
    awaitStep(step::isComplete);
    if (step.failed()) {
      throw new CompletionException(step.cause());
    }
  }

  private void awaitStep(BooleanSupplier isDone) throws InterruptedException {
    await(isDone, System.nanoTime() + STEP_WAIT.toNanos());
    if (!isDone.getAsBoolean()) {
      throw new JoinException("the thread of gossip has not answered for a minute");
    }
  }

  private void await(BooleanSupplier condition, long untilNanos) throws InterruptedException {
    while (!condition.getAsBoolean() && System.nanoTime() - untilNanos < 0) {
      checkOpen();
      Thread.sleep(POLL_MILLIS);
    }
    checkOpen();
  }

  private void checkOpen() {
    if (loopFailure != null) {
      throw new CompletionException(loopFailure);
    } else if (isCancelled.getAsBoolean()) {
      throw new JoinException("the join was cancelled");
    }
  }
}
