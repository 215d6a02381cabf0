package io.phial.node.ingress;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import io.phial.node.NodeFixture;
import io.phial.node.auth.Authenticator;
import io.phial.node.auth.Rights;
import io.phial.node.eventloop.TimerOnDemand;
import io.phial.node.sockets.AdmissionBacklog;
import io.phial.node.sockets.BudgetedTransport;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.OS;

/**
 * A guarded TLS port that has more work than time. Words stand in for its work: "hello" is a
 * handshake that takes more than a slice, "waste" is one that fails, "token" starts a check that
 * never ends, "stall" stops the event loop, and "timer" starts a timer and then stalls.
 */
@Timeout(60)
class OverloadTest {
  private static final int NEWCOMERS = 10;

  private final Vertx vertx =
      BudgetedTransport.open(new VertxOptions().setPreferNativeTransport(true));
  private final IngressCounters counters = new IngressCounters(new SimpleMeterRegistry(), "tcp");
  private final CompletableFuture<BooleanSupplier> isCheckAwaited = new CompletableFuture<>();
  private final ConnectionGuard guard =
      new ConnectionGuard(
          vertx,
          new Endless(),
          1_000,
          1,
          counters.connectionsExpelled,
          CallerRateLimits.ofClients(counters.throttled),
          AdmissionBacklog.of(vertx));
  private final List<String> handled = new CopyOnWriteArrayList<>();
  private final List<Socket> sockets = new ArrayList<>();
  private final AtomicInteger open = new AtomicInteger();
  private final CompletableFuture<Boolean> stallEnds = new CompletableFuture<>();
  private final TimerOnDemand timer = new TimerOnDemand(vertx, 10, () -> handled.add("turn"));
  private int port;

  private final class Endless implements Authenticator {
    @Override
    public Future<Rights> authenticate(
        @Nullable String token, @Nullable SSLSession tls, String host) {
      return Promise.<Rights>promise().future();
    }

    @Override
    public Future<Rights> authenticate(
        @Nullable String token, @Nullable SSLSession tls, String host, BooleanSupplier isAwaited) {
      isCheckAwaited.complete(isAwaited);
      return authenticate(token, tls, host);
    }
  }

  @BeforeEach
  void listen() throws Exception {
    var server = vertx.createNetServer().connectHandler(this::onConnection);
    port =
        Await.completed(
            vertx
                .timer(1)
                .compose(onLoop -> server.listen(0, "127.0.0.1"))
                .onSuccess(bound -> guard.limitPort(bound.actualPort(), true))
                .map(bound -> bound.actualPort()));
  }

  @AfterEach
  void stop() throws Exception {
    stallEnds.complete(true);
    for (Socket socket : sockets) {
      socket.close();
    }
    Await.completed(vertx.close());
  }

  private void onConnection(NetSocket socket) {
    Channel channel = ((NetSocketInternal) socket).channelHandlerContext().channel();
    socket.handler(word -> handle(channel, word.toString()));
    socket.closeHandler(closed -> open.decrementAndGet());
    open.incrementAndGet();
  }

  private void handle(Channel channel, String word) {
    handled.add(word);
    switch (word) {
      case "hello" -> {
        LockSupport.parkNanos(30_000_000);
        guard.trust(channel, "");
      }
      case "waste" -> LockSupport.parkNanos(30_000_000);
      case "token" -> guard.authenticate(channel, word, checked -> {});
      case "stall" -> stallEnds.join();
      case "timer" -> {
        timer.begin();
        handle(channel, "stall");
      }
      default -> {}
    }
  }

  private List<Socket> connect(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
      sockets.get(sockets.size() - 1).setTcpNoDelay(true);
    }
    Await.until(open::get, sockets.size());
    return List.copyOf(sockets.subList(sockets.size() - count, sockets.size()));
  }

  private Socket established() throws IOException {
    Socket socket = connect(1).get(0);
    sendAndAwait(socket, "hello");
    handled.clear();
    return socket;
  }

  private static void send(Socket socket, String word) throws IOException {
    socket.getOutputStream().write(word.getBytes(US_ASCII));
  }

  private void sendAndAwait(Socket socket, String word) throws IOException {
    send(socket, word);
    Await.isTrue(() -> handled.contains(word));
  }

  private long waitingNanos() {
    return AdmissionBacklog.of(vertx).waitingNanos(System.nanoTime());
  }

  @Test
  void shouldPaceHandshakesOnAnOpenNodeToo() throws Exception {
    var openGuard =
        new ConnectionGuard(
            vertx, Authenticator.OPEN, 1_000, counters.connectionsExpelled, counters.throttled);
    var server = vertx.createNetServer().connectHandler(this::onConnection);
    int openPort =
        Await.completed(
            vertx
                .timer(1)
                .compose(onLoop -> server.listen(0, "127.0.0.1"))
                .map(bound -> {
                  openGuard.limitPort(bound.actualPort(), true);
                  return bound.actualPort();
                }));
    for (int i = 0; i < NEWCOMERS; i++) {
      sockets.add(new Socket(InetAddress.getLoopbackAddress(), openPort));
    }
    NodeFixture.until("all connections", () -> open.get() == NEWCOMERS);

    assertThat(openGuard.otherUntrusted()).isEqualTo(NEWCOMERS - 1);
  }

  @Test
  void shouldReadABeatBeforeHandshakesThatArrivedEarlier() throws Exception {
    Socket client = established();
    Socket stalling = established();
    List<Socket> newcomers = connect(NEWCOMERS);
    sendAndAwait(stalling, "stall");
    for (Socket newcomer : newcomers) {
      send(newcomer, "hello");
    }
    send(client, "beat");
    stallEnds.complete(true);

    Await.isTrue(() -> handled.contains("beat"));
    assertThat(handled).startsWith("stall", "beat");
  }

  @Test
  void shouldSkipTheHandshakesOfClientsThatHaveClosed() throws Exception {
    Socket client = established();
    List<Socket> newcomers = connect(NEWCOMERS);
    sendAndAwait(client, "stall");
    for (Socket newcomer : newcomers) {
      send(newcomer, "hello");
      newcomer.close();
    }
    stallEnds.complete(true);

    Await.until(open::get, 1);
    // The JDK's transport sees a close one poll after the input.
    assertThat(handled).filteredOn("hello"::equals).hasSizeLessThanOrEqualTo(1);
  }

  @Test
  void shouldGiveUpATokenCheckWhenItsClientGivesUp() throws Exception {
    Socket client = connect(1).get(0);
    sendAndAwait(client, "token");
    BooleanSupplier isAwaited = isCheckAwaited.get();
    Thread.sleep(3_100);
    assertThat(isAwaited.getAsBoolean()).isTrue();

    client.close();
    Await.until(isAwaited::getAsBoolean, false);
  }

  @Test
  void shouldReportWaitingHandshakesButNotSilentPeers() throws Exception {
    List<Socket> newcomers = connect(2);
    assertThat(waitingNanos()).isZero();

    sendAndAwait(newcomers.get(0), "stall");
    Await.isTrue(() -> waitingNanos() > 50_000_000);
    stallEnds.complete(true);
    Await.until(this::waitingNanos, 0L);
  }

  @Test
  void shouldReportNoBacklogForAnAddressThatOnlyWastesTime() throws Exception {
    int flood = 30;
    for (Socket socket : connect(flood)) {
      send(socket, "waste");
    }
    Await.isTrue(() -> handled.size() >= 5 && waitingNanos() == 0);
    assertThat(handled).hasSizeLessThan(flood - 1);
  }

  @Test
  void shouldReportNoBacklogForManyAddressesThatOnlyWasteTime() throws Exception {
    assumeTrue(OS.LINUX.isCurrentOs(), "many loopback addresses");
    int flood = 120;
    for (int i = 1; i <= flood; i++) {
      var source = InetAddress.getByName("127.0.1." + i);
      sockets.add(new Socket(InetAddress.getLoopbackAddress(), port, source, 0));
    }
    Await.until(open::get, flood);
    for (Socket socket : sockets) {
      send(socket, "waste");
    }
    NodeFixture.until("no backlog", () -> handled.size() >= 5 && waitingNanos() == 0);
    assertThat(handled).hasSizeLessThan(flood - 1);
  }

  @Test
  void shouldReadWhatArrivedDuringAStallBeforeLookingForSilence() throws Exception {
    Socket stalling = established();
    Socket client = established();
    // The stall must delay the first turn, because the timer never skips two in a row.
    send(stalling, "timer");
    Await.isTrue(() -> handled.contains("stall"));
    handled.clear();
    send(client, "beat");
    var _ = stallEnds.completeOnTimeout(true, 50, TimeUnit.MILLISECONDS);

    Await.isTrue(() -> handled.contains("turn"));
    assertThat(handled).startsWith("beat", "turn");
  }

  private boolean take(String subject, String tenant, int weight, long freeFiles) {
    boolean fits = guard.overQuota(subject, tenant, weight, freeFiles) == null;
    guard.count(subject, tenant, fits ? weight : 0);
    return fits;
  }

  @Test
  void shouldStopATenantWithManySubjects() {
    assertThat(IntStream.range(0, 2_000).filter(i -> take("s" + i, "shop", 1, Long.MAX_VALUE)))
        .hasSize(889);
    assertThat(take("teller", "bank", 110, Long.MAX_VALUE)).isTrue();
    assertThat(take("other", "", 10, Long.MAX_VALUE)).isFalse();
    assertThat(take("other", "", 1, Long.MAX_VALUE)).isTrue();
  }

  @Test
  void shouldLeaveOpenFilesForOthers() {
    assertThat(IntStream.range(0, 200).filter(i -> take("till", "shop", 1, 50L - i))).hasSize(40);
  }
}
