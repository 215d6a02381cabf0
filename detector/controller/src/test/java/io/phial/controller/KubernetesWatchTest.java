package io.phial.controller;

import static io.phial.controller.FakeApiServer.answer;
import static io.phial.controller.FakeApiServer.page;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class KubernetesWatchTest {
  private static final Duration LONG = Duration.ofSeconds(10);
  private static final Duration SHORT = Duration.ofSeconds(1);
  private static final String PODS = "pods?limit=500";
  private static final String ODD =
      """
      {"metadata": {"name": "%s", "resourceVersion": "2", "managedFields": [{"fieldsV1": %s}]},
       "spec": {"volumes": [{"emptyDir": {}, "flexVolume": {"options": {"%s": ""}}}]}}\
      """
          .formatted(
              "odd", "{\"f:a\":".repeat(9_000) + "{}" + "}".repeat(9_000), "k".repeat(60_000));

  private final FakeApiServer server = new FakeApiServer();
  private KubernetesWatch watch = new KubernetesWatch(server.client(LONG), true);

  KubernetesWatchTest() throws IOException {}

  @AfterEach
  void stop() throws IOException {
    watch.close();
    server.close();
  }

  @Test
  void shouldReadAnyObjectThatTheApiServerAcceptsFromAllPages() throws Exception {
    server.pages.put(PODS, page("x=", ODD));
    server.pages.put(PODS + "&continue=x%3D", page("", object("a", 1, "")));
    start(LONG);
    assertThat(pods()).containsExactly("a", "odd");
    latest("pods").send("ADDED", ODD.replace("odd", "new"));
    await(() -> pods().contains("new"));
  }

  @Test
  void shouldReplaceASilentWatchAndGoOnFromItsLastEvent() throws Exception {
    start(SHORT);
    latest("pods").send("ADDED", object("a", 7, ""));
    await(() -> pods().contains("a"));
    server.pages.put("pods?limit=1", "{\"metadata\": {\"resourceVersion\": \"9\"}}");
    FakeApiServer.Watch dead = latest("pods");
    dead.isSilent = true;
    await(() -> !server.watches("pods").getLast().equals(dead));
    assertThat(latest("pods").target).endsWith("timeoutSeconds=3&resourceVersion=7");
    latest("pods").send("ADDED", object("b", 8, ""));
    await(() -> pods().contains("b"));
    assertThat(server.lists("pods")).isOne();
  }

  @Test
  void shouldListAgainOnceEtcdWasRestoredFromABackup() throws Exception {
    start(SHORT);
    latest("pods").send("ADDED", object("lost", 7, ""));
    await(() -> pods().contains("lost"));
    server.pages.put(PODS, page("", object("restored", 1, "")));
    latest("pods").isSilent = true;
    await(() -> pods().equals(List.of("restored")));
  }

  @Test
  void shouldLeaveAQuietClusterAlone() throws Exception {
    start(SHORT);
    await(() -> server.watches("pods").stream().mapToInt(one -> one.pongs).sum() > 8);
    await(() -> watch.gap().isEmpty());
    assertThat(server.lists("pods")).isOne();
  }

  @Test
  void shouldListAgainIfAWatchNeverSaysAnything() throws Exception {
    server.swallowsFrames = true;
    watch = new KubernetesWatch(server.client(SHORT), true);
    watch.start();
    await(() -> !server.watches("pods").isEmpty());
    server.pages.put(PODS, page("", object("a", 1, "")));
    await(() -> pods().contains("a"));
  }

  @Test
  void shouldListOnlyTheKindWhoseEventsHaveExpired() throws Exception {
    server.pages.put(PODS, page("", object("a", 1, "")));
    start(LONG);
    server.pages.put(PODS, page("", object("b", 1, "")));
    latest("pods").send("ERROR", "{\"code\": 410}");
    await(() -> pods().equals(List.of("b")));
    assertThat(server.lists("nodes")).isOne();
  }

  @Test
  void shouldRepeatOnlyTheRequestThatWasRefused() throws Exception {
    String refusal = answer(429, "Retry-After: 0", "Too many requests");
    server.answers.addAll(
        List.of(
            answer(200, "", page("x", object("a", 1, ""))),
            refusal,
            answer(200, "", page("", object("b", 1, ""))),
            refusal));
    start(LONG);
    assertThat(pods()).containsExactly("a", "b");
    assertThat(server.lists("pods")).isEqualTo(3);
    assertThat(watch.reflectors().stream().mapToLong(one -> one.refusals.get()).sum()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "429, Retry-After: 0, 11",
    "503, Retry-After: 0, 11",
    "503, '', 1",
    "403, Retry-After: 0, 1"
  })
  void shouldRetryAsClientGoDoes(int code, String header, int requests) throws IOException {
    server.answers.addAll(Collections.nCopies(20, answer(code, header, "{\"message\": \"no\"}")));
    ApiServerClient api = server.client(LONG);
    assertThatThrownBy(() -> ApiServerClient.retry(() -> api.list("/" + PODS, _ -> {}), _ -> {}))
        .hasMessageEndingWith(code + ": no");
    assertThat(server.targets).hasSize(requests);
  }

  @Test
  void shouldGiveUpOnAListThatStopsHalfway() throws IOException {
    String whole = answer(200, "", page("", object("a", 1, "")));
    server.answers.add(whole.substring(0, whole.length() - 2));
    ApiServerClient api = server.client(Duration.ofMillis(200));
    assertThatThrownBy(() -> api.list("/" + PODS, _ -> {})).isInstanceOf(IOException.class);
  }

  @Test
  void shouldKeepADeletedJobUntilTheNodesHaveHeardOfIt() throws Exception {
    server.pages.put("namespaces?limit=500", page("", namespace(1)));
    start(LONG);
    latest("jobs").send("DELETED", object("once", 2, ", " + created(2)));
    await(() -> !watch.snapshot(true).workloads().isEmpty());
    for (int pass = 0; pass < 40; pass++) {
      watch.onPassed();
    }
    assertThat(watch.snapshot(true).workloads()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldDropTheJobsOfADeletedNamespace(boolean isCreatedAgain) throws Exception {
    server.pages.put("namespaces?limit=500", page("", namespace(1)));
    start(LONG);
    latest("jobs").send("DELETED", object("migrate", 2, ", " + created(2)));
    await(() -> !watch.snapshot(true).workloads().isEmpty());
    latest("namespaces").send("DELETED", namespace(1));
    if (isCreatedAgain) {
      latest("namespaces").send("ADDED", namespace(3));
    }
    latest("namespaces").send("ADDED", namespace(3).replace("shop", "last"));
    await(() -> watch.snapshot(true).namespaces().containsKey("last"));
    assertThat(watch.snapshot(true).workloads()).isEmpty();
  }

  private void start(Duration timeout) throws Exception {
    watch = new KubernetesWatch(server.client(timeout), true);
    watch.start();
    await(() -> watch.gap().isEmpty());
    latest("pods");
  }

  private FakeApiServer.Watch latest(String plural) throws InterruptedException {
    await(() -> !server.watches(plural).isEmpty() && server.watches(plural).getLast().pongs > 0);
    return server.watches(plural).getLast();
  }

  private List<String> pods() {
    return watch.snapshot(true).pods().values().stream()
        .flatMap(List::stream)
        .map(Pod::name)
        .sorted()
        .toList();
  }

  private static String object(String name, int version, String more) {
    return "{\"metadata\": {\"namespace\": \"shop\", \"name\": \"%s\", \"resourceVersion\": \"%s\"%s}}"
        .formatted(name, version, more);
  }

  private static String namespace(int day) {
    return "{\"metadata\": {\"name\": \"shop\", \"resourceVersion\": \"1\", " + created(day) + "}}";
  }

  private static String created(int day) {
    return "\"creationTimestamp\": \"2026-06-0" + day + "T00:00:00Z\"";
  }

  /** The timeout of the test ends the wait. */
  static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(10);
    }
  }
}
