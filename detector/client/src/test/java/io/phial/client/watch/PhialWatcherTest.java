package io.phial.client.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class PhialWatcherTest {
  private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
  private FakeNode node;
  private PhialWatcher watcher;

  @BeforeEach
  void start() throws IOException {
    node = new FakeNode();
    watcher = PhialWatcher.connect("http://" + node.address());
  }

  @AfterEach
  void stop() {
    watcher.close();
    node.close();
  }

  private void reconnect(PhialWatcher.Builder builder, String... nodes) {
    watcher.close();
    watcher = builder.connect(List.of(nodes));
  }

  private static void until(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(10);
    }
  }

  @Test
  void shouldPickByHealthAndLearnOfItsChangeWithoutAnEvent() throws Exception {
    String list =
        """
        {'total':4,'clients':[
          {'id':'g/a','verdict':'ALIVE','phi':0.1,'health':'FIRST'},
          {'id':'g/b','verdict':'ALIVE','phi':0.2,'health':'UNSTEADY'},
          {'id':'g/c','verdict':'ALIVE','phi':0.3,'health':'WELL'},
          {'id':'g/d','verdict':'SUSPECT','phi':4,'health':'UNCERTAIN'}]}
        """;
    node.answers = path -> list.replace("FIRST", "WELL");
    watcher.onDead("g/", client -> {});
    assertThat(picked()).containsExactly("g/a", "g/c", "g/b", "g/d");

    node.answers = path -> list.replace("FIRST", "KEEPS_FAILING");
    until(() -> picked().equals(List.of("g/c", "g/b", "g/a", "g/d")));
  }

  private List<String> picked() {
    return watcher.pick("g/", 4).join().stream().map(WatchedClient::id).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldResumeAtAnotherNodeWhenItsOwnDiesOrFreezes(boolean freezes) throws Exception {
    try (FakeNode other = new FakeNode()) {
      other.greeting = ": refused: too many event readers\nretry: 5000\n\n";
      reconnect(PhialWatcher.builder(), node.address(), other.address());
      watcher.onDead("g/", client -> calls.add(client.id()));
      String both = FakeNode.event(101, "g/a", "ALIVE") + FakeNode.event(102, "g/a", "DEAD");
      node.send(both + "event: verdict\nid: cut-off\n");
      assertThat(calls.take()).isEqualTo("g/a");

      other.greeting = node.greeting;
      if (freezes) {
        node.frozen = new CountDownLatch(1);
      } else {
        node.close();
      }
      other.send(FakeNode.event(99, "g/before-the-start", "DEAD") + both);
      other.send(FakeNode.event(103, "h/x", "DEAD") + FakeNode.event(104, "g/b", "DEAD"));

      assertThat(calls.take()).isEqualTo("g/b");
      assertThat(other.resumedAfter).contains("e102");
      assertThat(other.streamPath).endsWith("?prefix=g%2F&since=100");
    }
  }

  @Test
  void shouldLoseNothingWhenAListenerIsSlowOrThrows() throws Exception {
    Semaphore turns = new Semaphore(0);
    watcher
        .onMissed(count -> calls.add("missed " + count.orElse(-1)))
        .onDead(
            "g/",
            client -> {
              turns.acquireUninterruptibly();
              calls.add(client.id());
              Thread.currentThread().setUncaughtExceptionHandler((thread, e) -> {});
              throw new IllegalStateException("a listener's bug");
            });
    for (int i = 0; i < 2_000; i++) {
      node.send(FakeNode.event(100 + i, "g/" + i, "DEAD"));
    }
    node.send("event: missed\ndata: {'missed':7}\n\n");
    until(turns::hasQueuedThreads);
    assertThat(watcher.pick("g/", 1).get()).isEmpty();

    turns.release(2_000);

    for (int i = 0; i < 2_000; i++) {
      assertThat(calls.take()).isEqualTo("g/" + i);
    }
    assertThat(calls.take()).isEqualTo("missed 7");
  }

  @Test
  void shouldPickTheHealthiestFromOneListAndLaterEvents() throws Exception {
    reconnect(PhialWatcher.builder().ageMax(Duration.ofHours(1)), node.address());
    node.answers =
        path -> FakeNode.list(false, "g/a DEAD 0", "g/b SUSPECT 4", "g/c ALIVE 1", "g/d ALIVE 0");
    assertThat(watcher.pick("g/", 2).get())
        .extracting(WatchedClient::id)
        .containsExactly("g/d", "g/c");
    assertThat(watcher.pick("g/", 9).get()).hasSize(3);
    assertThat(node.lists).hasValue(1);
    assertThat(node.resumedAfter).as("no stream without a listener").isEmpty();

    node.answers = path -> "not JSON";
    node.send(FakeNode.event(101, "g/d", "DEAD"));
    watcher.onDead("g/", client -> calls.add(watcher.pick("g/", 1).join().get(0).id()));

    assertThat(calls.take()).isEqualTo("g/c");
  }

  @Test
  void shouldKeepTheLastStateWhenListsArePartialOrNodesHang() throws Exception {
    reconnect(PhialWatcher.builder().ageMax(Duration.ofMillis(100)), node.address());
    node.answers = path -> FakeNode.list(false, "g/a ALIVE 0", "g/b ALIVE 0");
    assertThat(watcher.group("g/").get().total()).isEqualTo(2);
    node.answers = path -> FakeNode.list(true, "g/a SUSPECT 4");
    until(() -> watcher.group("g/").join().partial());

    node.frozen = new CountDownLatch(1);
    until(() -> watcher.group("g/").join().stale());

    assertThat(watcher.pick("g/", 2).get())
        .extracting(WatchedClient::id)
        .containsExactly("g/b", "g/a");
    node.frozen.countDown();
    until(() -> !watcher.group("g/").join().stale());
  }

  @Test
  void shouldPreferTheLivingOfALargeGroup() throws Exception {
    reconnect(PhialWatcher.builder().clientsMax(2), node.address());
    node.answers =
        path ->
            path.endsWith("ALIVE")
                ? FakeNode.list(false, "g/z ALIVE 0")
                : FakeNode.list(false, "g/a DEAD 9", "g/b DEAD 9");

    GroupState state = watcher.group("g/").get();

    assertThat(state.total()).isEqualTo(9);
    assertThat(state.clients()).extracting(WatchedClient::id).containsExactly("g/z", "g/a");
  }

  @Test
  void shouldLookUpOneClient() throws Exception {
    node.answers = path -> path.equals("/v1/clients/g%2Fa%20b") ? "{'id':'g/a b'}" : "";
    assertThat(watcher.client("g/a b").get().find("g/a b")).isPresent();
    assertThat(watcher.client("never").get().clients()).isEmpty();
  }

  @Test
  void shouldNameWhatIsWrong() {
    node.answers = path -> "{}";
    assertThatThrownBy(() -> watcher.group("g/").get()).hasMessageContaining(node.address());
    assertThatThrownBy(() -> PhialWatcher.connect("ftp://a:1")).hasMessageContaining("host:port");
    watcher.close();
    assertThatThrownBy(() -> watcher.group("g/").get()).hasMessage("the watcher is closed");
  }

  @Test
  void shouldNotPickADeadClientBecauseAnOldEventArrivesLate() throws Exception {
    reconnect(PhialWatcher.builder().ageMax(Duration.ofHours(1)), node.address());
    node.answers = path -> FakeNode.list(false, "g/a DEAD 9");
    assertThat(watcher.pick("g/", 1).get()).isEmpty();

    node.answers = path -> "not JSON";
    node.send(": now 600000\n\n" + FakeNode.event(101, "g/a", "ALIVE"));
    watcher.onAlive("g/", client -> calls.add(client.id()));

    assertThat(calls.take()).isEqualTo("g/a");
    assertThat(watcher.pick("g/", 1).get()).isEmpty();
  }

  @Test
  void shouldReuseItsStreamWhenSubscriptionsComeAndGo() throws Exception {
    for (int i = 0; i < 20; i++) {
      PhialWatcher.Subscription subscription = watcher.watch("g/", change -> {});
      until(() -> watcher.status().connected());
      subscription.close();
    }
    assertThat(node.resumedAfter).filteredOn("null"::equals).hasSizeLessThan(10);
    until(() -> !watcher.status().connected());
  }

  @Test
  void shouldSayWhenAnotherServerAnswers() {
    node.answers = path -> "";
    assertThatThrownBy(() -> watcher.group("g/").get()).hasMessageContaining("answered 404");
  }

  @Test
  void shouldAskOnlyForWhatItFollows() throws Exception {
    watcher.onDead("g/", client -> calls.add(client.id()));
    node.send(FakeNode.event(101, "g/a", "DEAD"));
    assertThat(calls.take()).isEqualTo("g/a");
    assertThat(node.streamPath).startsWith("/v1/events?prefix=g%2F");

    PhialWatcher.Subscription second = watcher.watch("a&b", change -> {});
    // The node has passed over the events of a&b up to here, so the watcher must not resume here.
    node.send("id: too-far\n\n");
    until(() -> node.streamPath.equals("/v1/events?prefix=a%26b&prefix=g%2F&since=100"));
    until(() -> node.resumedAfter.size() > 1);
    assertThat(node.resumedAfter.stream().skip(1).findFirst()).get().isNotEqualTo("too-far");

    second.close();
    until(() -> node.streamPath.equals("/v1/events?prefix=g%2F&since=100"));
    for (int i = 0; i < 16; i++) {
      watcher.onDead("more/" + i, client -> {});
    }
    until(() -> node.streamPath.equals("/v1/events?since=100"));
  }
}
