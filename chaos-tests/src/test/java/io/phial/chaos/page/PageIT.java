package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.load.BenchLauncher;
import io.phial.demo.ClusterSpec;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoNode;
import io.phial.demo.VerdictEvent;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.Keys;

/**
 * Uses the page in Chromium, by keyboard only, against three node processes.
 *
 * <p>The tests share one cluster, so those that flood or kill it come last. Each also runs alone.
 * Times are printed, not asserted. Screenshots go to {@code target/screenshots}.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PageIT {
  private static final String EVENT = "[data-event]";
  private static final String CLIENT = "[data-client-id]";
  private static final String LONG_ID = "shop/" + "w".repeat(55);
  private static final String PAYLOAD = "disk 71% <img src=x onerror=alert(1)>";
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Counts the events that the page takes in, and records the time between frames. */
  private static final String MEASURE_FLOOD =
      """
      window.flood = { events: 0, frames: [] };
      const { prototype } = (await import("/page/event-log.js")).EventLog;
      const add = prototype.add;
      prototype.add = function (...event) {
        flood.events++;
        return add.apply(this, event);
      };
      const nextFrame = (before) => requestAnimationFrame((now) => {
        flood.frames.push(now - before);
        nextFrame(now);
      });
      requestAnimationFrame(nextFrame);
      """;

  private static final String DESCRIBE_FLOOD =
      """
      const frames = flood.frames.toSorted((a, b) => a - b);
      const perSecond = Math.round((1000 * flood.events) / frames.reduce((a, b) => a + b));
      const ms = (share) => Math.round(frames[Math.floor(share * (frames.length - 1))]);
      return `${perSecond} events/s; frames p50 ${ms(0.5)} ms, p99 ${ms(0.99)} ms, max ${ms(1)} ms`;
      """;

  private static Browser browser;
  private static DemoCluster cluster;
  private static ChildProcess shop;

  @BeforeAll
  static void start() throws Exception {
    browser = new Browser();
    cluster =
        new DemoCluster(
            ClusterSpec.defaults()
                .withJvmArgs("-Xms256m", "-Xmx512m")
                // After another tenant's death, a flood passes only as fast as the log allows.
                .withSettings(
                    List.of("clients.max=1000000", "events.capacity=100000", "expect.within=5s")));
    cluster.verdicts().keepOnly(observed -> observed.event().kind().equals(VerdictEvent.NODE));
    cluster.start();
    shop = startClients("shop/web-", "--clients=12", "--interval=500ms", "--jitter=50ms");
    send("PUT", LONG_ID);
  }

  @AfterAll
  static void stop() {
    try {
      if (browser != null) {
        browser.close();
      }
    } finally {
      if (cluster != null) {
        cluster.close();
      }
    }
  }

  @AfterEach
  void expectNoConsoleErrors() {
    List<String> errors = new ArrayList<>(browser.takeErrors());
    for (DemoNode node : cluster.nodes()) {
      if (!node.isUp()) {
        // The browser logs each failed connection, and no page can prevent that.
        errors.removeIf(
            line -> line.startsWith(node.ports().url() + "/v1/") && line.contains(" net::ERR_"));
      }
    }
    assertThat(errors).isEmpty();
  }

  @Test
  @Order(1)
  void shouldCountClientsAndShowADeathOnTheOverview() throws Exception {
    open("/");
    awaitCount("ALIVE", "13");
    browser.until("three nodes", () -> browser.texts("[data-state=ALIVE]").size() == 3);

    shop.tell("abandon 11 12");

    awaitCount("DEAD", "1");
    awaitCount("ALIVE", "12");
    browser.await(EVENT, "shop/web-11", "Dead");
  }

  @Test
  @Order(2)
  void shouldFollowAClientFromTheList() throws Exception {
    open("/");
    browser.tabToAndType("nav [href='#/clients']", Keys.ENTER);
    browser.await(CLIENT, "shop/web-0", "Alive");
    awaitChange(CLIENT);
    browser.tabToAndType("[data-client-id='shop/web-0'] a", Keys.ENTER);

    browser.await("h1", "shop/web-0", "Alive");
    browser.await(".facts", "Why this interval");
    browser.await(".history li", "Alive");
    browser.await(".chart canvas");
    String picture = "return document.querySelector('canvas').toDataURL()";
    Object before = browser.run(picture);
    browser.until("a moving curve", () -> !browser.run(picture).equals(before));
    awaitChange(".facts");
  }

  @Test
  @Order(2)
  void shouldOpenAGroupAndFollowItsCounts() throws Exception {
    send("PUT", "bank/api/0");
    send("PUT", "bank/api/1");
    open("/groups");
    browser.await("[data-group=bank]");
    browser.tabToAndType("[data-group=bank] button", Keys.ENTER);
    browser.await("[data-group='bank/api'] td:nth-child(3)", "2");

    send("DELETE", "bank/api/1");

    browser.await("[data-group='bank/api'] td:nth-child(3)", "1");
    assertThat(browser.hasFocus("[aria-expanded=true]")).as("updates keep the focus").isTrue();
    browser.tabToAndType("[data-group='bank/api'] button", Keys.ENTER);
    browser.await("[data-group='bank/api/1']", "Left");
    browser.tabToAndType("[data-group='bank/api/0'] a", Keys.ENTER);
    browser.await("h1", "bank/api/0");
  }

  @Test
  @Order(2)
  void shouldOpenWithAnAlertAndMuteIt() throws Exception {
    String alert = "[data-alert='client:db/main']";
    request("PUT", "/v1/clients/db/main/beat?interval=100ms", PAYLOAD);
    open("/");
    browser.await(alert, "Open", "db/main", "since", PAYLOAD);
    browser.await("h1", "alert", "open");

    browser.tabToAndType(alert + " button", Keys.ENTER);
    assertThat(browser.hasFocus("[name=prefix]")).isTrue();
    browser.tabToAndType("[name=reason]", "<b>upgrade</b>");
    assertThat(browser.inspect("mute-form")).isEmpty();
    browser.tabToAndType("[name=reason]", Keys.ENTER);
    browser.await(alert, "Muted", "muted by", "until");
    browser.await("[data-mute='db/main']", "<b>upgrade</b>");
    browser.await("h1", "1 muted");
    assertThat(browser.texts("form")).isEmpty();
    assertThat(browser.inspect("muted")).isEmpty();

    // Receivers link to this view.
    open("/clients/db%2Fmain");
    browser.await(alert, "Muted");
    browser.await("h1", "Dead");
    browser.tabToAndType("[data-mute] button", Keys.ENTER);
    browser.await("dialog", "End the mute of db/main");
    browser.tabToAndType("dialog .danger", Keys.ENTER);
    browser.await(alert, "Open");
    browser.until("no mute", () -> browser.texts("[data-mute]").isEmpty());
    assertThat(browser.texts("[data-alert]")).hasSize(1);
    assertThat(browser.inspect("client-alert")).isEmpty();
  }

  @Test
  @Order(2)
  void shouldShowUnmetExpectationsOnTheOverviewAndInTheTree() throws Exception {
    send("PUT", "mail/smtp/0");
    request("PUT", "/v1/expectations/mail/smtp?min=2", "");
    request("PUT", "/v1/expectations/mail/imap?min=3", "");
    open("/");
    browser.await("[data-alert='group:mail/smtp']", "1 of 2");
    assertThat(browser.inspect("unmet")).isEmpty();

    browser.tabToAndType("[data-alert='group:mail/smtp'] a", Keys.ENTER);
    browser.await("h1", "mail/smtp", "1 of 2 live");
    open("/groups?open=mail/");
    browser.await("tr:first-child[data-group=mail]", "2 unmet");
    browser.await("[data-group='mail/smtp']", "1 of 2");
    browser.await("[data-group='mail/imap']", "0 of 3");
    assertThat(browser.inspect("unmet-groups")).isEmpty();
    request("DELETE", "/v1/expectations/mail/smtp", "");
    request("DELETE", "/v1/expectations/mail/imap", "");
  }

  @Test
  @Order(2)
  void shouldNotShowAClientThatKeepsFailingAsAliveInTheTree() throws Exception {
    send("PUT", "flaky/api");
    request("PUT", "/v1/checks/flaky/api?count=64&failed=5555555555555554&period=1h", "");
    open("/groups?open=flaky/");
    browser.await("[data-group=flaky]", "Open alert");
    browser.await("[data-group='flaky/api']", "Open alert");
    request("DELETE", "/v1/expectations/flaky/api", "");
  }

  @ParameterizedTest
  @Order(2)
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          delete summary.unmet                            | All is well. 1 client is alive.
          summary.unmet = [{ id: 'a', min: 2, live: 1 }]  | Group a has 1 of 2 live members.
          summary.unmet = [{ id: 'a', min: 0, live: 0 }]  | Client a is missing.
          summary.unmet = [{ id: 'a', min: 0, live: 1 }]  | Client a keeps failing.
          summary.partial = true; summary.unmet = [{}]    | The counts are not complete yet.
          summary.nodes[0].problems = ['the disk is full'] | Node n1 reports a problem.
          summary.restarting = ['a']                      | Client a keeps restarting.
          summary.alerts = [{ closesAt: 1 }]              | 1 alert is about to close.
          summary.alerts = [{}, { mutedUntil: 1 }]        | 2 alerts are open, 1 muted.
          summary.areAlertsPartial = true                 | The counts are not complete yet.
          summary.clients.DEAD = 1                        | 1 client is dead.
          """)
  void shouldSayAllIsWellOnlyWhenNothingIsWrong(String change, String headline) throws Exception {
    open("/");
    String script =
        """
        const { headlineOf } = await import("/page/health.js");
        const node = { id: "n1", state: "ALIVE", answered: true, problems: [], peers: [] };
        const summary = { clients: { ALIVE: 1 }, nodes: [node] };
        """;
    assertThat(browser.run(script + change + "; return headlineOf(summary).text"))
        .isEqualTo(headline);
  }

  @Test
  @Order(2)
  void shouldShowTheScheduleAndTheRunsOfAJob() throws Exception {
    String job = "/v1/clients/taxes/beat?cron=0+3+1+*+*&tz=Europe/Berlin&grace=1h";
    request("PUT", job + "&run=start", "");
    request("PUT", job + "&exit=0", "");
    open("/clients/taxes");
    browser.await(".facts", "Schedule", "0 3 1 * * in Europe/Berlin");
    browser.await(".runs li", "Succeeded", "took");
    assertThat(browser.texts(".tile")).noneMatch(tile -> tile.contains("heartbeats every"));
  }

  @Test
  @Order(2)
  void shouldShowAPayloadAsText() throws Exception {
    send("PUT", LONG_ID);
    open("/clients/" + LONG_ID);
    browser.await("pre", PAYLOAD);
    assertThat(browser.inspect("long-id")).isEmpty();
  }

  @Test
  @Order(2)
  void shouldShowWhoObservesWhom() throws Exception {
    open("/nodes");
    browser.until("six links", () -> browser.texts("tr[data-link=heard]").size() == 6);
    browser.await("[aria-label='Accuracy of phi'] tr", "Dead", "No promise");
    awaitChange("tr[data-link]");
  }

  @Test
  @Order(2)
  void shouldFilterAndPauseTheTimeline() throws Exception {
    open("/timeline");
    browser.await(EVENT, "shop/");
    browser.tabToAndType("#filter", "backup");
    send("PUT", "backup");
    browser.await(EVENT, "backup", "Alive");
    assertThat(browser.texts(EVENT)).allMatch(row -> row.contains("backup"));
    assertThat(browser.hasFocus("#filter")).as("updates keep the focus").isTrue();

    browser.tabToAndType("#pause", Keys.SPACE);
    send("DELETE", "backup");
    browser.until("held events", () -> browser.texts("h2").get(0).matches("Paused, [1-9].*"));
    assertThat(browser.texts(EVENT)).noneMatch(row -> row.contains("Left"));

    browser.tabToAndType("#pause", Keys.SPACE);
    browser.await(EVENT, "backup", "Left");
  }

  @Test
  @Order(2)
  void shouldLinkToAMomentThatAnotherNodeCanShow() throws Exception {
    send("PUT", "report");
    send("PUT", "later");
    open("/timeline");
    browser.await(EVENT, "report");
    browser.tabToAndType(EVENT + " [href*='id=report']", Keys.ENTER);
    browser.await("h2", "Paused at");

    String route = URI.create(browser.url()).getRawFragment();
    browser.open(cluster.node("n2").ports().url() + "/#" + route);

    browser.await(EVENT + "[aria-current]", "report");
  }

  @Test
  @Order(2)
  void shouldReloadOnlyWhenItKnowsNoOtherLiveNode() throws Exception {
    open("/nodes");
    String needsReload =
        """
        const { Connection } = await import("/page/connection.js");
        const connection = new Connection([location.origin, ...arguments], () => {});
        connection.summary = await connection.get("/v1/summary");
        connection.summary.nodes.forEach((node) => (node.state = "ALIVE"));
        connection.state = "live";
        return connection.needsReload();
        """;

    assertThat(browser.run(needsReload)).isEqualTo(true);
    assertThat(browser.run(needsReload, cluster.node("n2").ports().url())).isEqualTo(false);
  }

  @ParameterizedTest
  @Order(3)
  @CsvSource({
    "overview, /, [data-event]",
    "groups, /groups?open=shop/, [data-group=\"shop/web-0\"]",
    "clients, /clients, [data-client-id]",
    "client, /clients/shop%2Fweb-0, .chart canvas",
    "nodes, /nodes, tr[data-link]",
    "timeline, /timeline, [data-event]"
  })
  void shouldBeAccessibleAndFitAPhone(String view, String route, String content) throws Exception {
    DemoNode node = cluster.node("n1");
    assertThat(Poll.until(Browser.LIMIT, () -> node.api().client("shop/web-0").isPresent()))
        .isTrue();
    send("PUT", "payments/settlement/scheduler");
    open(route);
    browser.await(content);
    List<String> problems = new ArrayList<>(browser.inspect(view));
    // The demo's side panel leaves less room, and so do a tablet and a small phone.
    browser.run("document.querySelector('#extension').hidden = false");
    for (int width : List.of(Browser.WIDE_PIXELS, 1024, 820, 360)) {
      browser.emulate(width, "light");
      browser.screenshot(view + "-" + width + "-panel");
      browser.brokenWords().forEach(word -> problems.add(width + " pixels break " + word));
    }
    assertThat(problems).isEmpty();
    browser.until("a view without warnings", () -> browser.texts(".banner").isEmpty());
  }

  @Test
  @Order(3)
  void shouldKeepAnAvailabilityOnOneLine() throws Exception {
    open("/clients");
    browser.await(".uptime", "%");
    String figure = "document.querySelector('.uptime > :last-child')";
    assertThat(browser.number("Object.assign(" + figure + ", {innerText: '88.83%'}).offsetHeight"))
        .isLessThan(30);
  }

  @Test
  @Order(3)
  void shouldFoldALongLevelIntoOneRow() throws Exception {
    for (int i = 0; i < 60; i++) {
      send("PUT", "meters/" + i);
    }
    open("/groups?open=meters/");
    browser.await(".group-tree tr", "10 more clients");
    assertThat(browser.texts("[data-group^='meters/']")).hasSize(50);
  }

  /** Also shows that the checks of the console and of accessibility can fail. */
  @Test
  @Order(3)
  void shouldRefuseAnInjectedScript() throws Exception {
    open("/nodes");
    browser.run(
        """
        const button = document.body.appendChild(document.createElement("button"));
        button.setAttribute("onclick", "window.injected = true");
        await new Promise((done) => setTimeout(() => done(button.click())));
        """);

    assertThat(browser.run("return window.injected")).isNull();
    assertThat(browser.accessibilityViolations()).anyMatch(found -> found.contains("button-name"));
    assertThat(browser.takeErrors()).anyMatch(line -> line.contains("Content Security Policy"));
  }

  @Test
  @Order(4)
  void shouldStayResponsiveAndBoundedAtAThousandEventsPerSecond() throws Exception {
    open("/timeline");
    browser.run(MEASURE_FLOOD);
    // Each registration is one event.
    ChildProcess sensors =
        startClients("sensor-", "--clients=200000", "--interval=1h", "--starts-per-second=1050");
    try {
      browser.until("a full log", () -> browser.number("flood.events") >= 7_000);
      long heapBefore = browser.liveHeapBytes();
      browser.run("window.flood = { events: 0, frames: [] }");
      browser.until("10,000 more events", () -> browser.number("flood.events") >= 10_000);
      report((String) browser.run(DESCRIBE_FLOOD));
      awaitChange(EVENT);
      browser.tabToAndType("#pause", Keys.SPACE);
      browser.await("#pause", "Resume");

      long heap = browser.liveHeapBytes();
      long nodes = browser.liveDomNodes();
      report("heap " + heapBefore + " bytes, then " + heap + "; " + nodes + " DOM nodes");
      assertThat(heap - heapBefore).as("heap growth in bytes").isLessThan(1_500_000);
      assertThat(nodes).as("DOM nodes").isLessThan(10_000);
    } finally {
      sensors.kill();
    }
  }

  @Test
  @Order(5)
  @Timeout(900)
  void shouldFindOneOfAHundredThousandClients() throws Exception {
    open("/clients?search=device-");
    ChildProcess devices =
        startClients("device-", "--clients=100000", "--interval=1h", "--starts-per-second=8000");
    try {
      // Busy nodes admit clients slowly, so only a count that stands still is a failure.
      for (int shown = 0; shown < 100_000; shown = Math.max(shown, shownClients())) {
        int before = shown;
        browser.until("more than " + before + " clients", () -> shownClients() > before);
      }
      browser.await("h2", "100,000 clients");
    } finally {
      devices.kill();
    }
    // An overloaded node may refuse a query, and the browser logs that.
    assertThat(browser.takeErrors()).allMatch(line -> line.contains("a status of 503"));
    assertThat(browser.texts(CLIENT)).hasSizeBetween(1, 100);

    browser.tabToAndType("#search", Keys.HOME, Keys.DELETE, Keys.DELETE, Keys.END, "73519");
    long typedAt = System.currentTimeMillis();

    browser.await(CLIENT, "device-73519");
    report("found 1 of 100,000 clients in " + (System.currentTimeMillis() - typedAt) + " ms");
    browser.until("one client", () -> browser.texts(CLIENT).size() == 1);
  }

  @Test
  @Order(6)
  void shouldShowTheDeathOfANode() throws Exception {
    open("/nodes");
    browser.await("[data-node-id=n3][data-state=ALIVE]");

    long killedAt = cluster.kill(cluster.node("n3"));

    browser.await("[data-node-id=n3][data-state=DEAD]");
    long shownAt = System.currentTimeMillis();
    long decidedAt =
        cluster
            .verdicts()
            .awaitOnEach(
                List.of("n1", "n2"),
                e -> e.id().equals("n3") && e.to().equals("DEAD") && e.atMillis() >= killedAt,
                Browser.LIMIT)
            .values()
            .stream()
            .mapToLong(VerdictEvent::atMillis)
            .min()
            .orElseThrow();
    report("showed a killed node " + (shownAt - decidedAt) + " ms after the verdict (goal: 2000)");
    assertThat(browser.inspect("dead-node")).isEmpty();
  }

  @Test
  @Order(7)
  void shouldMoveToAnotherNodeAndSayStaleWhenAllAreGone() throws Exception {
    open("/timeline");
    browser.await(EVENT);
    browser.run(
        """
        const send = fetch;
        window.fetch = (url, options) => {
          if (url.includes("/v1/events")) window.resumed = url;
          return send(url, options);
        };
        """);
    String own = (String) browser.run("return document.querySelector('#connection').dataset.node");

    long killedAt = cluster.kill(cluster.node(own));

    browser.await("#connection[data-state=live]:not([data-node=" + own + "])");
    report("moved to another node in " + (System.currentTimeMillis() - killedAt) + " ms");
    DemoNode survivor =
        cluster.nodesUp().stream().filter(node -> !node.id().equals(own)).findFirst().orElseThrow();
    String newcomer = cluster.startSeedClient(survivor, Duration.ofSeconds(1)).id();
    browser.tabToAndType("#filter", newcomer);
    browser.await(EVENT, newcomer, "Alive");
    assertThat((String) browser.run("return resumed")).contains("after=", "since=");

    cluster.nodesUp().forEach(cluster::kill);

    browser.await("#connection[data-state=stale]");
    browser.await("[role=status]", "stale");
    browser.await(EVENT, newcomer);
    assertThat(browser.inspect("stale")).isEmpty();
  }

  private static void open(String route) throws InterruptedException {
    browser.emulate(Browser.WIDE_PIXELS, "light");
    browser.open(cluster.node("n1").ports().url() + "/#" + route);
    browser.await("#connection[data-state=live]");
  }

  private static void awaitCount(String verdict, String count) throws InterruptedException {
    browser.until(
        count + " " + verdict, () -> browser.texts("[data-count=" + verdict + "]").contains(count));
  }

  private static void awaitChange(String selector) throws InterruptedException {
    List<String> before = browser.texts(selector);
    browser.until("a change of " + selector, () -> !browser.texts(selector).equals(before));
  }

  private int shownClients() {
    return browser.texts("h2").stream()
        .filter(text -> text.matches("[0-9,]+ clients"))
        .mapToInt(text -> Integer.parseInt(text.replaceAll("[^0-9]", "")))
        .max()
        .orElse(0);
  }

  private static ChildProcess startClients(String idPrefix, String... options) throws IOException {
    List<String> args = new ArrayList<>(List.of("--duration=1h", "--id-prefix=" + idPrefix));
    args.addAll(List.of(options));
    return BenchLauncher.start(cluster, cluster.nodes(), args, line -> {});
  }

  /** Sends a beat (PUT) that lasts for the whole run, or a goodbye (DELETE). */
  private static void send(String method, String id) throws InterruptedException {
    boolean isBeat = method.equals("PUT");
    String path = "/v1/clients/" + id + "/beat";
    request(method, isBeat ? path + "?interval=1h" : path, isBeat ? PAYLOAD : "");
  }

  private static void request(String method, String path, String body) throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(cluster.node("n1").ports().url() + path))
            .method(method, BodyPublishers.ofString(body))
            .timeout(Browser.LIMIT)
            .build();
    Poll.Question isAccepted =
        () -> HTTP.sendAsync(request, BodyHandlers.discarding()).join().statusCode() < 300;
    assertThat(Poll.until(Browser.LIMIT, isAccepted)).as("%s is accepted", request).isTrue();
  }

  private static void report(String measurement) {
    System.out.println("page: " + measurement);
  }
}
