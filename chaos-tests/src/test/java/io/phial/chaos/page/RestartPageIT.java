package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the page says after its only node has been restarted. */
class RestartPageIT {
  private static PageFixture page;
  private static Browser browser;
  private static RecordingSite site;
  private static long stoppedMillis;
  private static List<String> statesMeanwhile;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    site = new RecordingSite();
    page = new PageFixture(dir, Map.of());
    browser = page.browser;
    page.put("/v1/expectations/www?interval=500ms&url=" + site.url());
    page.put("/v1/expectations/slow?min=1");
    page.put("/v1/clients/slow/0/beat?interval=1h");
    page.put("/v1/clients/slow/1/beat?interval=1h");
    browser.until(
        "some uptime",
        () -> page.get("/v1/availability?subject=slow/0").path("upMs").asLong() > 2_000);
    restart();
  }

  @AfterAll
  static void stop() {
    if (page != null) {
      page.close();
    }
    if (site != null) {
      site.close();
    }
  }

  @AfterEach
  void expectNoScriptErrors() {
    page.expectNoScriptErrors();
  }

  /** Setup stays open, and every state that it shows is recorded. */
  private static void restart() throws Exception {
    page.open("/setup");
    browser.await("[data-expectation=www]", "Met");
    browser.run(
        """
        window.states = new Set();
        const record = () => document.querySelectorAll("td .verdict").forEach((one) => states.add(one.textContent));
        new MutationObserver(record).observe(document.body, { subtree: true, childList: true, characterData: true });
        """);
    page.stop();
    stoppedMillis = System.currentTimeMillis();
    browser.await("#connection[data-state=stale]");
    browser.until(
        "a downtime worth listing", () -> System.currentTimeMillis() - stoppedMillis > 2_000);
    page.start();
    browser.until("whole counts", () -> !page.get("/v1/expectations").path("partial").asBoolean());
    browser.await("#connection[data-state=live]");
    browser.await("[data-expectation=www]", "Met");
    statesMeanwhile = List.of(((String) browser.run("return [...states].join()")).split(",", -1));
  }

  @Test
  void shouldNotCallExpectationsUnmetWhileTheNodeLoads() throws Exception {
    assertThat(statesMeanwhile).doesNotContain("Not met");

    // The page may have missed that moment, so it also gets the answer of a node that loads.
    page.open("/nodes");
    browser.run(
        """
        const send = fetch;
        const expectations = [{ id: "slow", kind: "group", min: 1, live: 0, met: false }];
        window.fetch = async (url, options) =>
          url.includes("/v1/expectations") ? Response.json({ partial: true, total: 1, expectations }) : send(url, options);
        location.hash = "#/setup";
        """);
    browser.await("[data-expectation=slow]", "Not known yet");
    browser.click("[data-expectation] a", "slow");
    browser.await("h1 [data-verdict=UNKNOWN]", "At least 0 of 1 live");
  }

  @Test
  void shouldListPhialAsDownUntilItMonitorsAgain() throws Exception {
    page.open("/incidents");
    browser.await("[data-incident=Phial]", "Resolved", "Phial was down");
    page.look("downtime");

    long blindUntilMillis = 0;
    for (JsonNode gap : page.get("/v1/availability?subject=www").path("gaps")) {
      if (gap.path("to").asLong() > stoppedMillis
          && gap.path("from").asLong() <= Math.max(stoppedMillis, blindUntilMillis)) {
        blindUntilMillis = gap.path("to").asLong();
      }
    }
    Object end =
        browser.run(
            "return (await import('/page/format.js')).moment(arguments[0])", blindUntilMillis);
    browser.await("[data-incident=Phial]", " to " + end);
  }

  @Test
  void shouldNotCountAClientAsUpWhileItIsUnknown() throws Exception {
    browser.until("a watched probe", () -> upSinceTheStop("subject=www") > 3_000);
    page.open("/clients/slow%2F0");
    browser.await("h1", "Unknown");
    browser.await("[data-availability]");
    page.look("unknown-client");

    long upMillis = page.get("/v1/availability?subject=slow/0").path("upMs").asLong();
    Object watched =
        browser.run("return (await import('/page/format.js')).span(arguments[0])", upMillis);
    browser.await(".figure", "100% of the " + watched + " watched");
    assertThat(upSinceTheStop("subject=slow/0")).isZero();
    assertThat(upSinceTheStop("prefix=slow")).isZero();

    page.put("/v1/clients/slow/1/beat?interval=1h");
    browser.until("a group that is up", () -> upSinceTheStop("prefix=slow") > 0);
    assertThat(upSinceTheStop("subject=slow/0")).isZero();
  }

  private static long upSinceTheStop(String query) throws InterruptedException {
    return page.get("/v1/availability?from=" + stoppedMillis + "&" + query).path("upMs").asLong();
  }
}
