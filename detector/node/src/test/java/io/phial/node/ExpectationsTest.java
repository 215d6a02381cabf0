package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.metric;
import static io.phial.node.NodeFixture.told;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.NodeFixture.untilLast;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.database.Disks;
import io.phial.protocol.PodIds;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class ExpectationsTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String ALL = "/v1/expectations";

  private final List<PhialNode> running = new ArrayList<>();
  @TempDir private Path directory;
  private String token = "";

  @AfterEach
  void stop() throws Exception {
    for (PhialNode node : running) {
      await(node.stop());
    }
    running.clear();
  }

  private PhialNode start(Map<String, String> settings) throws Exception {
    PhialNode node = new PhialNode(NodeFixture.config("n1", settings), "test");
    running.add(node);
    await(node.start());
    until("ready", () -> NodeFixture.get(node, "/readyz").statusCode() == 200);
    return node;
  }

  private CompletableFuture<HttpResponse<String>> call(PhialNode node, String method, String path) {
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + path))
            .method(method, HttpRequest.BodyPublishers.noBody());
    if (!token.isEmpty()) {
      request.header("authorization", "Bearer " + token);
    } else if (path.startsWith("/v1/admin/")) {
      request.header("authorization", NodeFixture.asOwnUser(node));
    }
    return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  /** Returns the status, and repeats the request while the node asks for that. */
  private int send(PhialNode node, String method, String path) throws Exception {
    int[] status = new int[1];
    until(
        path,
        () -> {
          status[0] = call(node, method, path).get().statusCode();
          return status[0] != 503;
        });
    return status[0];
  }

  private static void untilUnmet(PhialNode node, String... ids) throws Exception {
    until(
        "unmet " + Arrays.toString(ids),
        () -> {
          var summary = json(node, "/v1/summary");
          return !summary.at("/partial").asBoolean(true)
              && summary.at("/unmet").findValuesAsText("id").equals(List.of(ids));
        });
  }

  @Test
  void shouldDeclareAClientDeadUntilItComesOrIsForgotten() throws Exception {
    PhialNode node = start(Map.of("expect.within", "1s"));
    send(node, "PUT", ALL + "/late");
    send(node, "PUT", ALL + "/never");
    untilLast(node, "late", "DEAD");
    untilLast(node, "never", "DEAD");
    untilUnmet(node, "late", "never");
    assertThat(json(node, "/v1/nodes").at("/problems").toString()).contains("expectations");

    send(node, "PUT", "/v1/clients/late/beat?interval=1h");
    untilUnmet(node, "never");
    assertThat(json(node, "/v1/clients/late").toString()).contains("registered with a 1");
    send(node, "DELETE", ALL + "/never");
    send(node, "DELETE", ALL + "/late");
    untilUnmet(node);
    untilLast(node, "never", "LEFT");
    assertThat(told(node, "late")).containsExactly("UNKNOWN DEAD", "DEAD ALIVE");
  }

  @Test
  void shouldKeepTheLastReadyPodOfAWorkloadWhoseNamesakeHasGone() throws Exception {
    PhialNode node = start(Map.of());
    send(node, "PUT", "/v1/clients/shop/web/web-1/beat?interval=1h");
    send(node, "PUT", ALL + "/shop/web_statefulset?min=1&managed-by=c&live=1&ready=1");
    String path = "/v1/ejections/shop/web/web-0?state=dead";
    send(node, "PUT", path);
    assertThat(call(node, "PUT", path).get().body()).contains("the last ready pod");

    send(node, "PUT", ALL + "/shop/web_statefulset?min=1&managed-by=c&live=2&ready=2");
    until("ejected", () -> call(node, "PUT", path).get().body().contains("\"grantMs\":8000"));
  }

  @Test
  void shouldForgetAllOfAPrefixExceptWhatTheSettingsExpect() throws Exception {
    PhialNode node = start(Map.of("expect.ids", "shop/db"));
    for (String id : List.of("shop/db", "shop/web", "shopping/web")) {
      send(node, "PUT", "/v1/clients/" + id + "/beat?interval=1h");
    }
    send(node, "PUT", ALL + "/shop/backup?interval=1d");

    assertThat(send(node, "DELETE", "/v1/admin/prefixes/shop/")).isEqualTo(200);

    until(
        "the others are gone",
        () ->
            json(node, "/v1/clients")
                .findValuesAsText("id")
                .equals(List.of("shop/db", "shopping/web")));
    assertThat(json(node, ALL).findValuesAsText("id")).containsExactly("shop/db");
    assertThat(json(node, "/v1/clients/shop/db").at("/verdict").asText()).isEqualTo("ALIVE");
  }

  @Test
  void shouldKeepARunThatFailsRightAfterAPurge() throws Exception {
    PhialNode node = start(Map.of());
    send(node, "PUT", "/v1/clients/shop/web/beat?interval=1h");
    send(node, "PUT", "/v1/clients/shop/backup/beat?interval=1d&exit=0");

    send(node, "DELETE", "/v1/admin/prefixes/shop/");
    send(node, "PUT", "/v1/clients/shop/backup/beat?interval=1d&exit=3");

    until("the purge is over", () -> !json(node, "/v1/clients").toString().contains("shop/web"));
    assertThat(json(node, "/v1/clients").findValuesAsText("verdict")).containsExactly("DEAD");
  }

  @Test
  void shouldMissMembersThatLeftPolitely() throws Exception {
    PhialNode node = start(Map.of("expect.ids", "shop/web/ min=2"));
    for (String id : List.of("shop/web/0", "shop/web/a/1", "shop/webhook")) {
      send(node, "PUT", "/v1/clients/" + id + "/beat?interval=1h");
    }
    untilUnmet(node);
    send(node, "DELETE", "/v1/clients/shop/web/0/beat");
    untilUnmet(node, "shop/web");
    assertThat(json(node, ALL).at("/expectations/0").toString())
        .isEqualTo(
            "{'id':'shop/web','min':2,'live':1,'met':false,'source':'settings','kind':'group'}"
                .replace('\'', '"'));
    assertThat(NodeFixture.get(node, "/metrics").body())
        .contains("phial_group_spare_members{group=\"shop/web\"} -1");
    assertThat(send(node, "DELETE", ALL + "/shop/web")).isEqualTo(409);
  }

  @Test
  void shouldShowEveryGroupInEveryScrapeWhileItCounts() throws Exception {
    PhialNode node = start(Map.of("http.query-timeout", "30s"));
    int groups = 30;
    for (int i = 0; i < groups; i++) {
      send(node, "PUT", ALL + "/shop/g" + i + "?min=1");
    }
    send(node, "GET", ALL);

    for (int round = 0; round < 40; round++) {
      // A change makes the next request count again.
      send(node, "PUT", ALL + "/shop/g0?min=" + (2 + round));
      var scrape = call(node, "GET", "/metrics");
      send(node, "GET", ALL);
      assertThat(scrape.get().statusCode()).as(scrape.get().body()).isEqualTo(200);
      assertThat(scrape.get().body().lines())
          .filteredOn(line -> line.startsWith("phial_group_spare_members{"))
          .hasSize(groups);
    }
  }

  @Test
  void shouldSurviveARestartAndShowAnUnreadableRow() throws Exception {
    var settings = Map.of("node.data-dir", directory.toString(), "expect.within", "1s");
    PhialNode first = start(settings);
    for (String id : List.of("a", "b?min=3", "c", "bad")) {
      send(first, "PUT", ALL + "/" + id);
    }
    send(first, "DELETE", ALL + "/c");
    untilLast(first, "a", "DEAD");
    stop();
    Disks.ask(directory, "UPDATE facts SET details = 'garbage' WHERE subject = 'bad'");

    PhialNode second = start(Map.of("node.data-dir", directory.toString(), "expect.within", "1h"));
    untilUnmet(second, "a", "b");
    assertThat(json(second, "/v1/clients/a").at("/reason").asText()).startsWith("is expected");
    assertThat(json(second, "/v1/nodes").at("/problems").toString())
        .contains("cannot read some expectations, such as bad");
    send(second, "DELETE", ALL + "/bad");
    until("the problem ends", () -> json(second, "/v1/nodes").at("/problems").isEmpty());
  }

  @Test
  void shouldSaveWhatAPeerHasAfterItsDatabaseWasDamaged(@TempDir Path damaged) throws Exception {
    Files.writeString(damaged.resolve("phial.db"), "garbage".repeat(100));
    running.addAll(NodeFixture.two(Map.of(), Map.of("node.data-dir", damaged.toString())));
    send(running.get(0), "PUT", ALL + "/g?min=8");
    String query = "SELECT subject FROM facts WHERE kind = 'expectation'";
    until("n2 has saved it", () -> Disks.ask(running.get(1).database(), query).equals("g"));
  }

  @Test
  void shouldKeepConcurrentChangesAndOutliveANode() throws Exception {
    running.addAll(NodeFixture.two(Map.of()));
    PhialNode first = running.get(0);
    var calls =
        IntStream.range(0, 10)
            .mapToObj(i -> call(running.get(i % 2), "PUT", ALL + "/g" + i + "?min=8"))
            .toList();
    for (int i = 0; i < 10; i++) {
      if (calls.get(i).get().statusCode() != 200) {
        send(first, "PUT", ALL + "/g" + i + "?min=8");
      }
    }
    for (int i = 0; i < 8; i++) {
      send(first, "PUT", "/v1/clients/g0/" + i + "/beat?interval=1h");
    }
    send(running.get(1), "DELETE", ALL + "/g9");
    String[] unmet = IntStream.range(1, 9).mapToObj(i -> "g" + i).toArray(String[]::new);
    for (PhialNode node : running) {
      untilUnmet(node, unmet);
    }
    await(running.remove(1).stop());
    untilUnmet(first, unmet);
  }

  @Test
  void shouldNotCallAGroupAProblemWhileItsMembersMove() throws Exception {
    running.addAll(NodeFixture.two(Map.of("expect.ids", "web min=20")));
    PhialNode first = running.get(0);
    for (int i = 0; i < 20; i++) {
      send(first, "PUT", "/v1/clients/web/" + i + "/beat?interval=1h");
    }
    untilUnmet(first);
    var stopped = running.remove(1).stop();
    do {
      var answer = json(first, ALL);
      assertThat(answer.at("/expectations/0/met").asBoolean()).as("%s", answer).isTrue();
    } while (!stopped.isComplete() || json(first, ALL).at("/partial").asBoolean());
  }

  @Test
  void shouldShowThatAFullNodeDroppedADeadJob() throws Exception {
    PhialNode node = start(Map.of("clients.max", "1", "node.event-loops", "1"));
    send(node, "PUT", "/v1/clients/job/beat?interval=100ms&grace=100ms&exit=0");
    untilLast(node, "job", "DEAD");
    send(node, "PUT", "/v1/clients/other/beat?interval=1h");
    assertThat(json(node, "/v1/nodes").at("/problems").toString()).contains("dropped DEAD jobs");
    assertThat(metric(node, "phial_jobs_evicted_total")).isOne();
  }

  @Test
  void shouldKeepTenantsApart() throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    Path keys = Files.writeString(directory.resolve("jwks.json"), issuer.jwks());
    PhialNode node = start(Map.of("auth.jwks", keys.toString(), "expect.ids", "bank/db"));
    List<String> shop = List.of("shop/");
    long expiry = System.currentTimeMillis() + 3_600_000;

    token = issuer.issue(new Rights("s", List.of("*"), List.of("*"), true, expiry));
    assertThat(send(node, "PUT", ALL + "/shop/a")).isEqualTo(403);

    token = issuer.issue(new Rights("s", List.of(), shop, shop, false, expiry));
    assertThat(send(node, "PUT", ALL + "/bank/a")).isEqualTo(403);
    assertThat(send(node, "DELETE", ALL + "/bank/db")).isEqualTo(403);
    assertThat(send(node, "PUT", ALL + "/shop?min=1")).isEqualTo(200);
    assertThat(send(node, "PUT", ALL + "/shop/99")).isEqualTo(200);
    for (String path : List.of(ALL, "/v1/summary")) {
      assertThat(call(node, "GET", path).get().body()).contains("shop/99").doesNotContain("bank");
    }

    // This right would cover any number of tenants.
    token = issuer.issue(new Rights("t", List.of(), List.of(), List.of("team-"), false, expiry));
    assertThat(send(node, "PUT", ALL + "/team-1/a")).isEqualTo(401);
  }

  @Test
  void shouldNameNoGroupOnTheHealthPortOfAProtectedNode() throws Exception {
    Path keys = Files.writeString(directory.resolve("jwks.json"), TokenIssuer.generate().jwks());
    String port = Integer.toString(NodeFixture.freePort());
    String groups = "bank/db min=3,shop min=1";
    start(Map.of("auth.jwks", keys.toString(), "expect.ids", groups, "health.port", port));
    var scrape =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/metrics")).build();
    Callable<List<String>> series =
        () ->
            HTTP.send(scrape, HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.startsWith("phial_group"))
                .toList();
    until(
        "only the worst group",
        () -> series.call().equals(List.of("phial_group_spare_members{group=\"(hidden)\"} -3.0")));
  }

  @Test
  void shouldCountAsTheGroupsDo() throws Exception {
    PhialNode node =
        start(Map.of("expect.ids", "web- min=9,web min=9,web-1 min=9,web-1/a. min=9,no min=9"));
    for (String id : List.of("web", "web-", "web-1", "web-1/a.b", "web-12", "web/0", "webs")) {
      send(node, "PUT", "/v1/clients/" + id + "/beat?interval=1h");
    }
    until(
        "the counts",
        () -> json(node, ALL).findValuesAsText("live").equals(List.of("0", "1", "4", "1", "1")));
    for (var row : json(node, ALL).at("/expectations")) {
      String prefix = row.at("/id").asText().replaceFirst("\\w$", "$0/");
      assertThat(json(node, "/v1/groups?prefix=" + prefix).at("/total/live"))
          .isEqualTo(row.at("/live"));
    }
  }

  @Test
  void shouldListAllUnreadyPodsOfALongReport() throws Exception {
    PhialNode node = start(Map.of());
    List<String> tags =
        IntStream.range(0, PodIds.TAGS_MAX).mapToObj(i -> PodIds.tag("web-" + i)).toList();
    String report =
        ALL
            + "/shop/web?min=9&managed-by=c&live=1&failing=1&critical=true&machine=m&ready=1"
            + ("&replace-within=5m&fault=" + "%3A".repeat(240))
            + ("&description=" + "%E6%97%A5".repeat(200))
            + ("&runbook=https://" + "r".repeat(492));
    Callable<String> listed =
        () -> json(node, ALL).at("/expectations/0/management/unready").asText();

    assertThat(send(node, "PUT", report + "&unready=" + String.join("%2C", tags))).isEqualTo(200);
    until("they are listed", () -> listed.call().equals(String.join(",", tags)));
    assertThat(send(node, "PUT", report + "&unready=" + "a".repeat(301))).isEqualTo(400);
    assertThat(send(node, "PUT", report)).isEqualTo(200);
    until("they are ready", () -> listed.call().isEmpty());
  }

  @Test
  void shouldRefuseWhatIsNoGroup() throws Exception {
    PhialNode node = start(Map.of());
    for (String group : List.of("%2F", "web*", "web-%2F")) {
      assertThat(send(node, "PUT", ALL + "/" + group + "?min=1")).as(group).isEqualTo(400);
    }
  }

  @Test
  void shouldShowWhyTheCheckOfAnExpectedClientFails() throws Exception {
    PhialNode node = start(Map.of("expect.ids", "web", "expect.within", "1s"));
    untilLast(node, "web", "DEAD");
    try (Socket agent = new Socket(InetAddress.getLoopbackAddress(), node.info().tcp().port())) {
      agent
          .getOutputStream()
          .write(
              "DOWN web interval=1s state=starting reason=404\n".getBytes(StandardCharsets.UTF_8));
      until(
          "the cause",
          () -> json(node, "/v1/clients/web").at("/reason").asText().equals("never came up: 404"));
    }
  }

  @Test
  void shouldSayThatTheSettingsOfTwoNodesDiffer() throws Exception {
    running.addAll(NodeFixture.two(Map.of(), Map.of("expect.ids", "shop min=1")));
    until(
        "the problem",
        () ->
            json(running.get(0), "/v1/summary")
                .toString()
                .contains("in the settings differ between this node and n1"));
  }
}
