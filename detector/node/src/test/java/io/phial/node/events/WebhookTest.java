package io.phial.node.events;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.phial.core.replication.Row;
import io.phial.node.api.ApiFixture;
import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.NodeConfig;
import io.phial.node.replication.ReplicatedStore;
import io.phial.node.replication.ReplicatedStoresFixture;
import io.phial.testkit.Frozen;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests webhooks against a loopback HTTP server with scripted responses. */
@Timeout(60)
class WebhookTest {
  private static final String SECRET = "00112233445566778899aabbccddeeff";

  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final EventJournal journal = new EventJournal(8);
  private final ReplicatedStoresFixture stores = new ReplicatedStoresFixture();
  private final ReplicatedStoresFixture.Node firstNode = stores.node("n1").start();
  private final ReplicatedStoresFixture.Node secondNode = stores.node("n2").start();
  private volatile ReplicatedStore marks = firstNode.replicatedStore;
  private final List<String> bodies = new CopyOnWriteArrayList<>();
  private final List<String> wrong = new CopyOnWriteArrayList<>();
  private final AtomicInteger failing = new AtomicInteger();
  private final AtomicInteger hanging = new AtomicInteger();
  private final List<Long> askedNanos = new CopyOnWriteArrayList<>();
  private volatile Predicate<String> isRefused = body -> false;
  private volatile String retryAfter = "";
  private final List<VerdictEvent> dead = new CopyOnWriteArrayList<>();
  private volatile boolean isListWhole = true;
  private Vertx vertx;
  private String url;
  private NodeConfig.Webhooks settings;
  private Context loop;
  private Webhook first;
  private volatile Webhook second;
  private volatile Webhook mine;
  private long appended;

  @BeforeEach
  void start() throws Exception {
    vertx = Vertx.vertx();
    HttpServer server =
        vertx
            .createHttpServer()
            .requestHandler(request ->
                request
                    .body()
                    .onSuccess(body -> {
                      check(
                          request.headers().get("phial-timestamp"),
                          body.getBytes(),
                          request.headers().get("phial-signature"));
                      askedNanos.add(System.nanoTime());
                      request.response().putHeader("retry-after", retryAfter);
                      if (hanging.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
                        return;
                      }
                      if (isRefused.test(body.toString())) {
                        request.response().setStatusCode(400).end();
                        return;
                      }
                      boolean fails = failing.getAndUpdate(n -> Math.max(0, n - 1)) > 0;
                      if (!fails) {
                        bodies.add(body.toString());
                      }
                      request.response().setStatusCode(fails ? 500 : 204).end();
                    }));
    int port = ApiFixture.await(server.listen(0, "127.0.0.1")).actualPort();
    url = "http://127.0.0.1:" + port + "/hook";
    settings = settings(Duration.ofMinutes(1));
    loop = vertx.getOrCreateContext();
    first = hook(firstNode.replicatedStore);
    second = hook(secondNode.replicatedStore);
    mine = first;
    journal.load(List.of(), 0);
    // A receiver without a mark would first get a request without events.
    String start = JsonObject.of("after", journal.idAtEnd(journal.end())).encode();
    marks.put(new Row.Text("webhook", Webhook.markName(settings.urls().get(0)), "", start));
    loop.runOnContext(v -> vertx.setPeriodic(5, id -> step()));
  }

  @AfterEach
  void stop() {
    ApiFixture.await(vertx.close());
  }

  private NodeConfig.Webhooks settings(Duration timeout) throws ConfigException {
    NodeConfig.Webhooks loaded =
        ConfigLoader.load(
                null,
                Map.of("PHIAL_WEBHOOKS_SECRET", SECRET, "PHIAL_WEBHOOKS_URLS", url),
                Map.of("node.id", "n1"))
            .config()
            .webhooks();
    return new NodeConfig.Webhooks(loaded.urls(), loaded.secret(), timeout, Duration.ofSeconds(1));
  }

  private Webhook hook(ReplicatedStore replicatedStore) {
    return new Webhook(
        vertx,
        settings.urls().get(0),
        settings,
        journal,
        replicatedStore,
        this::deadAfter,
        new SplittableRandom(1),
        meters);
  }

  private String mark() {
    Row fact = marks.present("webhook", Webhook.markName(settings.urls().get(0)));
    return fact == null ? "" : new JsonObject(fact.text().details()).getString("after");
  }

  private void moveToASenderWithoutFacts() {
    onLoop(() -> {
      firstNode.kill();
      secondNode.kill();
      marks = stores.node("n3").start().replicatedStore;
      second = hook(marks);
      mine = second;
    });
  }

  /** Lists one client at a time. */
  private Future<List<VerdictEvent>> deadAfter(String id) {
    return isListWhole
        ? Future.succeededFuture(
            dead.stream().filter(event -> event.id().compareTo(id) > 0).limit(1).toList())
        : Future.failedFuture("a node is away");
  }

  private void step() {
    stores.pass(5);
    long now = System.nanoTime();
    first.step(mine == first, now);
    second.step(mine == second, now);
  }

  private void check(String timestamp, byte[] body, String signature) {
    String expected = WebhookSignature.of(settings.secret().bytes(), timestamp, body);
    if (!expected.equals(signature)) {
      wrong.add(signature);
    }
  }

  private void append(int at) {
    long clock = ++appended;
    var event = new EventJournal.Stamped(EventJournalTest.event(at), clock);
    onLoop(() -> journal.add(List.of(event), clock));
  }

  private void onLoop(Runnable task) {
    Promise<Void> done = Promise.promise();
    loop.runOnContext(v -> {
      task.run();
      done.complete();
    });
    ApiFixture.await(done.future());
  }

  private List<Long> received() throws Exception {
    List<Long> times = new ArrayList<>();
    for (String body : bodies) {
      for (JsonNode event : new JsonMapper().readTree(body).path("events")) {
        times.add(event.path("at").longValue());
      }
    }
    return times;
  }

  private static void until(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  private double count(String meter) {
    return meters.get(meter).counter().count();
  }

  @Test
  void shouldSkipOnlyTheEventThatTheReceiverRefuses() throws Exception {
    isRefused = body -> body.contains("\"at\":2,");
    List.of(1, 2, 3).forEach(this::append);

    until(() -> bodies.toString().contains("\"at\":3,"));

    assertThat(received()).containsExactly(1L, 3L);
    assertThat(bodies.getLast()).startsWith("{\"missed\":1,");
  }

  @Test
  void shouldSkipNoEventWhileTheReceiverRefusesEverything() throws Exception {
    isRefused = body -> askedNanos.size() < 9;
    List.of(1, 2).forEach(this::append);

    until(() -> bodies.toString().contains("\"at\":2,"));

    assertThat(received()).containsExactly(1L, 2L);
  }

  @Test
  void shouldKeepTheReleasedBody() throws Exception {
    append(1);
    until(() -> !bodies.isEmpty());
    String body = bodies.get(0).replace(journal.idAtEnd(journal.end()), "CURSOR");
    Frozen.read("events-0.2.0.txt").check("webhook-body", body);
  }

  @Test
  void shouldSignByTheKnownAnswer() {
    // printf '1.{}' | openssl dgst -sha256 -hmac key
    assertThat(
            WebhookSignature.of(
                "key".getBytes(StandardCharsets.US_ASCII),
                "1",
                "{}".getBytes(StandardCharsets.US_ASCII)))
        .isEqualTo("v1=1ba6b8171186efc613e8bcc0cbdab2748f24984d7c5a84faa2637afa0e40d224");
  }

  @Test
  void shouldDeliverInOrderOnceAReceiverThatFailedAtFirstAnswers() throws Exception {
    failing.set(3);
    append(1);
    append(2);
    until(() -> count("phial.webhooks.events.delivered") == 2);
    append(3);
    until(() -> count("phial.webhooks.events.delivered") == 3);
    assertThat(received()).containsExactly(1L, 2L, 3L);
    assertThat(count("phial.webhooks.requests.failed")).isEqualTo(3);
    assertThat(wrong).isEmpty();
    until(() -> journal.after(mark()).equals(new EventJournal.Start(journal.end(), 0)));
  }

  @Test
  void shouldWaitAsLongAsTheReceiverAsks() throws Exception {
    retryAfter = "2";
    failing.set(1);
    append(1);
    until(() -> count("phial.webhooks.events.delivered") == 1);
    assertThat(Duration.ofNanos(askedNanos.get(1) - askedNanos.get(0)))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void shouldSayOnceThatItDoesNotKnowWhatWasMissedWhenTheMarkIsLost() throws Exception {
    moveToASenderWithoutFacts();
    until(() -> !bodies.isEmpty());
    append(1);
    until(() -> count("phial.webhooks.events.delivered") == 1);
    assertThat(bodies.get(0)).startsWith("{\"missed\":null,");
    assertThat(bodies.get(bodies.size() - 1)).startsWith("{\"missed\":0,");
  }

  @Test
  void shouldSendWhoIsStillDeadWhenItDoesNotKnowWhatWasMissed() throws Exception {
    // The journal has an event about c.
    for (String id : List.of("b", "c", "d")) {
      dead.add(
          new VerdictEvent(id.charAt(0), VerdictEvent.Kind.CLIENT, id, "DEAD", "DEAD", "", 0, 0));
    }
    isListWhole = false;
    moveToASenderWithoutFacts();
    until(() -> !bodies.isEmpty());
    append(1);
    until(() -> count("phial.webhooks.events.delivered") == 1);
    assertThat(mark()).as("the next sender must list them too").isEmpty();
    failing.set(1);
    isListWhole = true;
    until(() -> !mark().isEmpty());
    assertThat(received()).containsExactly(1L, (long) 'b', (long) 'd');
  }

  @Test
  void shouldSendAgainWhatWasNotAnsweredInTime() throws Exception {
    settings = settings(Duration.ofMillis(300));
    onLoop(() -> {
      first = hook(firstNode.replicatedStore);
      mine = first;
    });
    hanging.set(1);
    append(1);
    until(() -> count("phial.webhooks.events.delivered") == 1);
    // On a slow machine, a repeat may time out too.
    assertThat(count("phial.webhooks.requests.failed")).isPositive();
    assertThat(received()).containsOnly(1L);
  }

  @Test
  void shouldGoOnWhereTheFormerNodeCameWhenTheDutyMoves() throws Exception {
    append(1);
    append(2);
    until(() -> count("phial.webhooks.events.delivered") == 2);
    mine = second;
    append(3);
    until(() -> count("phial.webhooks.events.delivered") == 3);
    assertThat(received()).containsExactly(1L, 2L, 3L);
  }

  @Test
  void shouldSayWhatTheJournalForgotAndSendWhoIsStillDead() throws Exception {
    mine = null;
    append(1);
    mine = first;
    until(() -> count("phial.webhooks.events.delivered") == 1);
    mine = null;
    for (int i = 2; i <= 13; i++) {
      append(i);
    }
    dead.add(new VerdictEvent(99, VerdictEvent.Kind.CLIENT, "bank/1", "DEAD", "DEAD", "", 0, 0));
    mine = second;
    until(() -> count("phial.webhooks.events.delivered") == 10);
    assertThat(new JsonMapper().readTree(bodies.get(1)).path("missed").longValue()).isEqualTo(4);
    assertThat(received()).startsWith(1L, 6L).endsWith(13L, 99L);
    assertThat(count("phial.webhooks.events.missed")).isEqualTo(4);
  }
}
