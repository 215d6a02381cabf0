package io.phial.membership;

import static io.phial.membership.MemberState.ALIVE;
import static io.phial.membership.MemberState.LEFT;
import static io.phial.membership.MemberState.UNREACHABLE;
import static io.phial.membership.net.Fixtures.await;
import static io.phial.membership.net.Fixtures.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Endpoint;
import io.phial.membership.net.GossipLoop;
import io.phial.testkit.Ports;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the public API with real sockets. */
class MembershipTest {
  static final String KEY = "a key that only this test knows";

  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(2));
  private final int seedPort = Ports.freePort();
  private final Semaphore blocker = new Semaphore(0);
  private final List<Membership> plainMembers = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    blocker.release(1_000);
    plainMembers.forEach(member -> member.close().join());
    await(vertx.close());
  }

  /** The member "a" is the seed. */
  private MembershipOptions options(String id) {
    return new MembershipOptions()
        .setId(id)
        .setKey(KEY)
        .setPort(id.equals("a") ? seedPort : Ports.freePort())
        .addSeed("127.0.0.1:" + seedPort);
  }

  private Membership join(MembershipOptions options) throws Exception {
    return await(VertxMembership.join(vertx, options));
  }

  private Membership joinOn(Context context) throws Exception {
    return await(
        Future.<Membership>future(joined ->
            context.runOnContext(
                v -> VertxMembership.join(vertx, options("a")).onComplete(joined))));
  }

  private Membership plain(MembershipOptions options) {
    Membership member = Membership.join(options).join();
    plainMembers.add(member);
    return member;
  }

  private static boolean sees(Membership observer, String id, MemberState state) {
    return observer.members().stream().anyMatch(it -> it.id().equals(id) && it.state() == state);
  }

  @Test
  void shouldTellThePresentMembersAndThenEachChangeOnTheCallersContext() throws Exception {
    Context context = vertx.getOrCreateContext();
    Membership a = joinOn(context);
    Membership b = join(options("b").setMetadata(Map.of("role", "reader")));
    until("a to see b", () -> sees(a, "b", ALIVE));
    List<String> told = new CopyOnWriteArrayList<>();
    context.runOnContext(v ->
        a.listen(event -> {
          Member member = event.member();
          if (context.equals(Vertx.currentContext()) && member.state() != MemberState.SUSPECT) {
            told.add(member.id() + " " + member.state() + " " + member.metadata());
          }
        }));
    until("the present members", () -> told.size() >= 2);
    b.updateMetadata(Map.of("role", "writer"));
    until("the new role", () -> told.contains("b ALIVE {role=writer}"));
    b.close().join();
    until("the goodbye", () -> told.contains("b LEFT {role=writer}"));
    assertThat(told)
        .startsWith("a ALIVE {}", "b ALIVE {role=reader}")
        .endsWith("b LEFT {role=writer}");
    assertThat(b.self().state()).isEqualTo(LEFT);
    assertThat(b.ownerOf("any")).isEmpty();
  }

  @Test
  void shouldGiveALateMemberTheLatestMetadataOfTheLargestSize() throws Exception {
    Membership a = join(options("a"));
    Map<String, String> large = Map.of("k", "é".repeat(98));
    a.updateMetadata(large);
    Membership b = join(options("b"));
    until("the metadata", () -> b.members().get(0).metadata().equals(large));
    assertThatThrownBy(() -> a.updateMetadata(Map.of("k", "é".repeat(99))))
        .hasMessage("metadata must be at most 200 bytes, was 201");
  }

  @Test
  void shouldMoveOnlyTheKeysOfAMemberThatGoes() throws Exception {
    Membership a = join(options("a"));
    Membership b = join(options("b"));
    Membership c = join(options("c"));
    until("agreement", () -> owners(a).equals(owners(b)) && owners(a).contains("c"));
    List<String> before = owners(a);
    for (String id : List.of("a", "b", "c")) {
      assertThat(before.stream().filter(id::equals).count()).isBetween(250L, 420L);
    }
    c.close().join();
    until("the move", () -> owners(a).equals(owners(b)) && !owners(a).contains("c"));
    List<String> after = owners(a);
    assertThat(IntStream.range(0, before.size()))
        .allMatch(i -> before.get(i).equals("c") || before.get(i).equals(after.get(i)));
  }

  private static List<String> owners(Membership member) {
    return IntStream.range(0, 1_000)
        .mapToObj(i -> member.ownerOf("key" + i).orElseThrow().id())
        .toList();
  }

  @Test
  void shouldGoOnBesideASlowAndAFailingListener() throws Exception {
    Membership a = plain(options("a").setExecutor(task -> new Thread(task).start()));
    List<String> told = new CopyOnWriteArrayList<>();
    a.listen(event -> blocker.acquireUninterruptibly());
    a.listen(event -> {
      told.add(event.member().id());
      throw new IllegalStateException("a listener's own fault");
    });
    join(options("b"));
    until("both events", () -> told.containsAll(List.of("a", "b")));
  }

  @Test
  void shouldAvoidAMemberWhileItsCheckFails() throws Exception {
    AtomicBoolean isWell = new AtomicBoolean();
    Membership a = join(options("a"));
    Membership b =
        join(
            options("b")
                .setHealthCheck(() ->
                    isWell.get()
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(new IllegalStateException("not ready"))));
    until("a to list b", () -> sees(a, "b", UNREACHABLE));
    assertThat(a.members().get(1).reason()).contains("health check");
    assertThat(owners(b)).containsOnly("a");
    isWell.set(true);
    until("its return", () -> sees(a, "b", ALIVE) && owners(b).contains("b"));
  }

  @Test
  void shouldListAHealthyMemberAsAliveFromItsJoin() throws Exception {
    Membership a = join(options("a").setHealthCheck(VertxMembership.eventLoopCheck(vertx)));

    assertThat(a.self().state()).isEqualTo(ALIVE);
  }

  @Test
  void shouldCallNoHandlerAfterClose() throws Exception {
    Context context = vertx.getOrCreateContext();
    Membership a = joinOn(context);
    List<MemberState> told = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> drained = new CompletableFuture<>();
    context.runOnContext(v -> {
      a.listen(event -> told.add(event.member().state()));
      blocker.acquireUninterruptibly();
    });
    until("the blocked context", blocker::hasQueuedThreads);

    a.close().join();
    blocker.release();
    context.runOnContext(v -> drained.complete(null));
    drained.get();

    assertThat(told).isEmpty();
  }

  @Test
  void shouldAvoidAMemberWhileAnEventLoopIsBlocked() throws Exception {
    Membership a = join(options("a"));
    join(options("b").setHealthCheck(VertxMembership.eventLoopCheck(vertx)));
    until("a to see b", () -> sees(a, "b", ALIVE));
    vertx.runOnContext(v -> blocker.acquireUninterruptibly());
    until("the report", () -> a.members().get(1).reason().contains("health check"));
    assertThat(a.self().state()).as("the member without a check").isEqualTo(ALIVE);
    blocker.release();
    until("its return", () -> sees(a, "b", ALIVE));
  }

  @Test
  void shouldWorkWithoutVertxAndFindSeedsByName() throws Exception {
    Membership a = join(options("a"));
    var options = new MembershipOptions().setKey(KEY).setPort(Ports.freePort());
    Membership plain = plain(options.addSeed("localhost:" + seedPort));
    String id = "127.0.0.1-" + options.getPort();
    until("a to see it", () -> sees(a, id, ALIVE));
    plain.close().join();
    plain.close().join();
    until("the goodbye", () -> sees(a, id, LEFT));
  }

  @Test
  void shouldLeaveWhenItsVertxCloses() throws Exception {
    Membership a = join(options("a"));
    Vertx other = Vertx.vertx();
    await(VertxMembership.join(other, options("b")).mapEmpty());
    until("a to see b", () -> sees(a, "b", ALIVE));
    System.gc();
    await(other.close());
    until("the goodbye", () -> sees(a, "b", LEFT));
  }

  @Test
  void shouldEndAJoinWhenItsVertxCloses() throws Exception {
    Vertx other = Vertx.vertx();
    Future<Membership> joining =
        VertxMembership.join(other, options("b").setJoinTimeout(Duration.ofHours(1)));
    await(other.close());
    assertThatThrownBy(() -> await(joining)).hasMessageContaining("Vert.x was closed");
    assertThatThrownBy(() -> await(VertxMembership.join(other, options("a"))))
        .hasMessageContaining("Vert.x was closed");
    assertThat(Ports.isFree(seedPort)).isTrue();
  }

  @Test
  void shouldSayWhatToDoAboutAWrongKey() throws Exception {
    Membership a = join(options("a").setQuorum(1));
    MembershipOptions wrong = options("b").setKey("a key of another cluster");
    assertRefused(wrong, "127.0.0.1:" + seedPort + " has different gossip keys: compare the key");
    assertThat(a.problems()).singleElement().asString().contains(":" + wrong.getPort());
  }

  @Test
  void shouldSayWhatToDoAboutATakenId() throws Exception {
    join(options("a"));
    join(options("b"));
    // The seed is still starting, and so it is impaired.
    assertRefused(options("b"), "give every node a unique id");
  }

  @Test
  void shouldSayWhatToDoAboutASilentSeed() {
    assertRefused(options("b").setJoinTimeout(Duration.ofSeconds(1)), "check that one runs");
  }

  @Test
  void shouldSayWhatToDoAboutABadAddress() throws Exception {
    assertRefused(options("a").setHost("0.0.0.0"), "set one address");
    assertRefused(options("a").setHost("192.0.2.1"), "an address of this machine");
    try (var taken = new ServerSocket(seedPort, 1, InetAddress.getLoopbackAddress())) {
      assertRefused(options("a").setPort(taken.getLocalPort()), "choose another port");
    }
    assertThat(Ports.isFree(seedPort)).isTrue();
  }

  @Test
  void shouldRefuseOptionsWithoutQuotingTheKey() {
    assertThatThrownBy(() -> VertxMembership.join(vertx, new MembershipOptions()))
        .hasMessageContaining("setKey");
    assertThatThrownBy(() -> new MembershipOptions().setKey("hunter2"))
        .hasMessage("the key's length must be 16 or more, was 7");
  }

  private void assertRefused(MembershipOptions options, String advice) {
    assertThatThrownBy(() -> join(options))
        .isInstanceOf(JoinException.class)
        .hasMessageContaining(advice);
  }

  @Test
  void shouldSkipToThePresentForAHandlerThatIsFarBehind() throws Exception {
    List<Integer> told = new CopyOnWriteArrayList<>();
    List<Integer> present = new ArrayList<>(List.of(-1));
    Context context = vertx.getOrCreateContext();
    context.runOnContext(v -> blocker.acquireUninterruptibly());
    ListenerQueue<Integer> listenerQueue =
        new ListenerQueue<>(
            task -> context.runOnContext(v -> task.run()), told::add, () -> present);
    IntStream.range(0, ListenerQueue.WAITING_MAX + 2).forEach(listenerQueue::offer);
    blocker.release();
    until("two values", () -> told.size() >= 2);
    assertThat(told).containsExactly(-1, ListenerQueue.WAITING_MAX + 1);
  }

  @Test
  void shouldRotateTheKeyWhileRunning() throws Exception {
    String next = "the key that comes after it";
    Membership a = join(options("a").setKey(KEY, next));
    Membership b = join(options("b").setKey(next, KEY));
    until("both keys to work", () -> sees(a, "b", ALIVE) && sees(b, "a", ALIVE));
    a.updateKeys(next);
    b.updateKeys(next);
    Membership c = join(options("c").setKey(next, KEY));
    until("the new key to work", () -> sees(a, "c", ALIVE) && sees(c, "b", ALIVE));
    assertRefused(options("d"), "different gossip keys");
    assertThat(a.counters().get("frames.rejected")).isPositive();
  }

  @Test
  void shouldRefuseAnotherClusterWithTheSameKey() throws Exception {
    join(options("a").setClusterName("shop"));
    assertRefused(options("b").setClusterName("bank"), "the cluster's name");
  }

  @Test
  void shouldMergeThroughALaterSeedAndThenHaveItsQuorum() throws Exception {
    var options = new MembershipOptions().setKey(KEY).setPort(0).setQuorum(2);
    Membership a = plain(options.setId("a"));
    Membership b = plain(options.setId("b"));
    assertThat(a.status()).isEqualTo(LocalStatus.MINORITY);
    assertThat(a.problems()).singleElement().asString().contains("quorum of 2");

    a.addSeed("localhost:" + b.self().address().getPort()).join();
    until("the quorum", () -> a.status() == LocalStatus.MAJORITY);

    var unanswered = b.addSeed("127.0.0.1:" + seedPort);
    b.close().join();
    until("its loss", () -> a.status() == LocalStatus.MINORITY);
    assertThatThrownBy(unanswered::join).hasMessageContaining("closed");
  }

  @Test
  void shouldNotCallASeedThatRestartsAloneAMajority() throws Exception {
    Membership a = join(options("a"));
    assertThat(a.status()).isEqualTo(LocalStatus.MINORITY);
    assertThat(a.problems()).singleElement().asString().contains("alone");
    Membership b = join(options("b"));
    Membership c = join(options("c"));
    until("the majority", () -> Stream.of(a, b, c).allMatch(MembershipTest::isMajority));

    a.close().join();
    until("its goodbye", () -> sees(b, "a", LEFT) && sees(c, "a", LEFT));
    Membership restarted = join(options("a").setClusterName("cut-off"));

    assertThat(restarted.status()).isEqualTo(LocalStatus.MINORITY);
    until("the survivors' majority", () -> isMajority(b) && isMajority(c));
  }

  /** Each side has a cluster name of its own, which cuts it off. */
  @ParameterizedTest
  @CsvSource({"5, 2, 3", "5, 3, 2", "4, 2, 2"})
  void shouldGiveOnlyTheSideWithMostSeedsTheMajority(int seeds, int left, int right)
      throws Exception {
    List<Integer> ports = Stream.generate(Ports::freePort).limit(seeds).toList();
    List<Membership> all = new ArrayList<>();
    for (int port : ports) {
      var options = new MembershipOptions().setKey(KEY).setPort(port).setHost("127.0.0.1");
      ports.forEach(seed -> options.addSeed("localhost:" + seed));
      all.add(join(options.setClusterName(all.size() < left ? "left" : "right")));
    }

    for (int i = 0; i < seeds; i++) {
      Membership member = all.get(i);
      int side = i < left ? left : right;
      until("its side", () -> member.members().stream().filter(Member::isLive).count() == side);
      if (2 * side > seeds) {
        until("its majority", () -> isMajority(member));
      } else {
        until("its problem", () -> member.problems().toString().contains("half of the seeds"));
        assertThat(member.status()).isEqualTo(LocalStatus.MINORITY);
      }
    }
  }

  @Test
  void shouldLeaveTheMajorityToTheOnlySeedIfItMayHaveCompany() throws Exception {
    Membership a = join(options("a"));
    Membership b = join(options("b"));
    List<Membership> others = List.of(join(options("c")), join(options("d")), join(options("e")));
    until(
        "all five",
        () -> others.stream().allMatch(it -> isMajority(it) && it.members().size() == 5));

    Stream.of(a, b).forEach(it -> it.updateKeys("a key that cuts these members off"));

    for (Membership other : others) {
      until("the cut", () -> other.problems().toString().contains("half of the seeds"));
      assertThat(other.status()).isEqualTo(LocalStatus.MINORITY);
    }
  }

  private static boolean isMajority(Membership member) {
    return member.status() == LocalStatus.MAJORITY;
  }

  @Test
  void shouldRemoveOnlyAMemberThatDoesNotAnswer() throws Exception {
    Membership a = join(options("a"));
    Membership b = join(options("b"));
    until("a to see b", () -> sees(a, "b", ALIVE));
    assertThat(a.remove("b").join()).isFalse();
    assertThat(a.remove("nobody").join()).isFalse();

    b.updateKeys("a key that cuts this member off");
    until("the cut", () -> sees(a, "b", UNREACHABLE) && a.status() == LocalStatus.MINORITY);
    assertThat(a.remove("b").join()).isTrue();
    assertThat(a.counters()).containsEntry("verdicts.dead", 1L);

    b.updateKeys(KEY);
    until("its return", () -> sees(a, "b", ALIVE));
  }

  @Test
  void shouldChooseAnOwnerByMetadata() throws Exception {
    Membership a = join(options("a"));
    join(options("b").setMetadata(Map.of("role", "db")));
    until("a to see b", () -> sees(a, "b", ALIVE));
    assertThat(
            IntStream.range(0, 50)
                .mapToObj(i ->
                    a.ownerOf("key" + i, it -> it.metadata().containsKey("role"))
                        .orElseThrow()
                        .id()))
        .containsOnly("b");
    assertThat(a.ownerOf("key", it -> false)).isEmpty();
  }

  @Test
  void shouldListenEverywhereAndAdvertiseOneAddress() throws Exception {
    Membership a = join(options("a"));
    join(options("b").setPort(0).setAdvertisedAddress("localhost"));
    until("a to see b", () -> sees(a, "b", ALIVE));
    assertThat(a.members().get(1).address().getAddress().isLoopbackAddress()).isTrue();
  }

  @Test
  void shouldTakeTheMetadataOfEachQuickRestart() throws Exception {
    Membership a = join(options("a"));
    MembershipOptions options = options("b");
    for (String run : List.of("1", "2", "3", "4")) {
      Membership b = join(options.setMetadata(Map.of("run", run)));
      until(
          "run " + run,
          () -> a.members().stream().anyMatch(it -> it.metadata().containsValue(run)));
      b.close().join();
    }
  }

  @Test
  void shouldKnowItsOwnHostNameAmongTheSeeds() {
    var own = new Endpoint("10.0.0.1", 7946);
    assertThat(new LocalAddress(own, own, true, Set.of()).asKnown(new Endpoint("127.0.1.1", 7946)))
        .isEqualTo(own);
  }

  @Test
  void shouldHaveAtMostSixThreads() throws Exception {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    Membership a =
        plain(
            options("a")
                .addSeed("localhost")
                .setHealthCheck(() -> CompletableFuture.completedFuture(true)));
    List<MemberEvent> told = new CopyOnWriteArrayList<>();
    for (int i = 0; i < 30; i++) {
      a.listen(told::add);
    }
    until("the events", () -> told.size() >= 30);
    assertThat(Thread.getAllStackTraces().keySet())
        .filteredOn(
            it -> !before.contains(it) && !it.getName().matches(".*-join|globalEvent.*|ForkJoin.*"))
        .hasSizeLessThanOrEqualTo(6);
  }

  @Test
  void shouldSayWhatToDoAboutAnAdvertisedAddressThatNobodyReaches() throws Exception {
    Membership a = join(options("a").setQuorum(1));
    MembershipOptions wrong = options("b").setAdvertisedAddress("127.0.0.1:" + Ports.freePort());
    assertRefused(wrong.setJoinTimeout(Duration.ofSeconds(5)), "no member reaches this one");
    until("its goodbye", () -> sees(a, "b", LEFT) && a.status() == LocalStatus.MAJORITY);
  }

  @Test
  void shouldRefuseASeedWithTheAddressOfAnotherMemberAndSpareThatOne() throws Exception {
    Membership a = join(options("a"));
    String taken = "127.0.0.1:" + join(options("b")).self().address().getPort();
    MembershipOptions wrong = options("c").setAdvertisedAddress(taken).addSeed(taken);
    assertRefused(wrong.setJoinTimeout(Duration.ofSeconds(5)), "no member reaches this one");
    assertThat(a.counters()).containsEntry("verdicts.dead", 0L);
  }

  @Test
  void shouldSayWhyASeedCannotAnswer() throws Exception {
    var options =
        new MembershipOptions().setKey(KEY).setPort(0).setJoinTimeout(Duration.ofSeconds(1));
    assertThatThrownBy(plain(options).addSeed("[::1]:9")::join)
        .hasMessageContaining("listens at 127.0.0.1, which cannot reach");
    assertRefused(
        options.addSeed("127.0.0.1:9").addSeed("none.invalid"), "none.invalid has no address");
  }

  @Test
  void shouldListNobodyAsLiveWhileItsGossipHangs() throws Exception {
    AtomicBoolean hangs = new AtomicBoolean();
    Executor hanging =
        task -> {
          if (hangs.getAndSet(false)) {
            blocker.acquireUninterruptibly();
          }
          task.run();
        };
    Membership a = plain(options("a").setQuorum(1).setExecutor(hanging));
    a.listen(event -> {});
    hangs.set(true);
    a.updateMetadata(Map.of("role", "db"));

    until("the problem", () -> a.problems().toString().contains("gossip has stopped"));
    assertThat(a.ownerOf("key")).isEmpty();
    assertThat(a.status()).isEqualTo(LocalStatus.MINORITY);
    blocker.release();
    until("the recovery", () -> a.self().isLive() && a.status() == LocalStatus.MAJORITY);
  }

  @Test
  void shouldTellItsHandlersWhenItsGossipHasStopped() {
    MemberList list = new MemberList("a", null);
    list.onSnapshot(new GossipLoop.Snapshot(List.of(), false, true, 0));
    List<LocalStatus> told = new ArrayList<>();
    list.listenToStatus(Runnable::run, told::add);
    long afterPauseNanos = System.nanoTime() + Duration.ofHours(1).toNanos();
    list.tellIfStopped(afterPauseNanos);
    assertThat(told).containsExactly(LocalStatus.MAJORITY);
    list.tellIfStopped(afterPauseNanos + Duration.ofSeconds(3).toNanos());
    assertThat(told).containsExactly(LocalStatus.MAJORITY, LocalStatus.MINORITY);
  }

  @Test
  void shouldGoOnAfterItsExecutorHasThrownAnError() throws Exception {
    AtomicBoolean fails = new AtomicBoolean();
    Executor failing =
        task -> {
          if (fails.getAndSet(false)) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          task.run();
        };
    List<String> told = new CopyOnWriteArrayList<>();
    plain(options("a").setExecutor(failing)).listen(event -> told.add(event.member().id()));
    fails.set(true);
    join(options("b"));
    until("the event", () -> told.contains("b"));
  }

  @Test
  void shouldFoundAClusterAlthoughASeedBelongsToAnother() throws Exception {
    join(options("a").setClusterName("shop"));
    Membership b = join(options("b").setClusterName("bank").addSeed("127.0.0.1"));
    until("the problem", () -> b.problems().toString().contains("another cluster"));
  }

  @Test
  void shouldFoundAClusterAtItsInnerAddress() throws Exception {
    Membership a = join(options("a").setAdvertisedAddress("127.0.0.2:9"));
    assertThat(a.self().address().getPort()).isEqualTo(9);
  }
}
