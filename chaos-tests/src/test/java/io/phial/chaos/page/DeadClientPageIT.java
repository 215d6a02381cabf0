package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page finds a DEAD client after its retention, with or without an alert. */
class DeadClientPageIT {
  private static PageFixture page;
  private static Browser browser;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    page = new PageFixture(dir, Map.of("clients.dead-retention", "8s"));
    browser = page.browser;
    page.put("/v1/expectations/pool?min=1");
    page.put("/v1/clients/pool/live/beat?interval=1h");
    fail("fleet/r07/valve-7731-zq");
    for (int i = 100; i < 130; i++) {
      fail("meter-" + i);
    }
    // Its group has its minimum, so it opens no alert. It is the last whose retention ends.
    fail("pool/worker-4410");
    browser.until("its drop", () -> page.get("/v1/clients/pool/worker-4410").has("former"));
    browser.until("two alerts", () -> page.get("/v1/alerts").path("alerts").size() == 2);
  }

  private static void fail(String id) throws InterruptedException {
    page.put("/v1/clients/" + id + "/beat?interval=1h");
    page.call("DELETE", "/v1/clients/" + id + "/beat?failure=battery+empty", "");
  }

  @AfterAll
  static void stop() {
    if (page != null) {
      page.close();
    }
  }

  @AfterEach
  void expectNoScriptErrors() {
    page.expectNoScriptErrors();
  }

  @Test
  void shouldCountAndFindAClientWhileItsAlertIsOpen() throws Exception {
    page.open("/");
    browser.await("[data-count=DEAD]", "31");
    page.look("dead-overview");

    page.open("/clients?search=7731&verdict=DEAD");
    browser.await("[data-client-id='fleet/r07/valve-7731-zq']", "Dead", "battery empty");
  }

  @Test
  void shouldSayThatAPodIsEjectedAndListItsPastEjections() throws Exception {
    for (String pod : List.of("a", "b")) {
      page.put("/v1/clients/shop/web/" + pod + "/beat?interval=1h");
    }
    String ask = "/v1/ejections/shop%2Fweb%2Fa?state=";
    page.open("/clients?prefix=shop/web");
    browser.until(
        "the note in the list",
        () ->
            page.put(ask + "dead").path("grantMs").asLong() > 0
                && browser.texts("[data-client-id='shop/web/a']").toString().contains("Ejected"));
    page.look("ejected-list");

    page.open("/clients/shop%2Fweb%2Fa");
    page.put(ask + "dead");
    browser.await("p.banner", "Ejected from its Service since", "because it fails its checks");
    page.look("ejected-client");
    page.put(ask + "well");
    browser.await("ol.history", "Ended", "Ejected");
  }

  @Test
  void shouldLeadFromAGroupedAlertToAllItsClientsAndBack() throws Exception {
    page.open("/");
    browser.click("a", "List all that are dead");
    browser.await("h2", "30 clients");
    page.look("dead-members");

    page.open("/clients/meter-117");
    browser.await("h1", "Dead");
    browser.await("[data-alert='many:meter-']", "30 clients have failed");

    page.open("/incidents?search=meter-117");
    browser.await("[data-incident='meter-']");
  }

  @Test
  void shouldFindAClientThatOnlyTheHistoryKnows() throws Exception {
    page.open("/clients?search=4410");
    browser.await("[data-client-id='pool/worker-4410']", "Dead", "battery empty");

    page.open("/clients/pool/worker-4410");
    browser.await("main", "Dead", "battery empty", "Only the history still knows this client");
    assertThat(browser.texts("main").getFirst()).doesNotContain("Cannot update", "Forget");
    page.look("dead-former");
  }

  @Test
  void shouldReportNoRunWhenTheBrowserOpensAPingUrl() throws Exception {
    String path = page.put("/v1/expectations/backup?interval=1h").path("pingPath").asText();
    page.send("POST", path, "");
    try {
      browser.open(page.url + path + "/fail");
      browser.await("h1", "Nothing was reported");
      browser.screenshot("ping-url");
      assertThat(page.get("/v1/clients/backup").path("verdict").asText()).isEqualTo("ALIVE");
    } finally {
      page.call("DELETE", "/v1/expectations/backup", "");
    }
  }
}
