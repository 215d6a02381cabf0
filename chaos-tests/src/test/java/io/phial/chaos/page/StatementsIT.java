package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the page says is true, also when a list is longer than the part that it has read. */
class StatementsIT {
  private static PageFixture page;
  private static Browser browser;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {

    page = new PageFixture(dir, Map.of("expect.within", "1h"));
    browser = page.browser;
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
  void shouldFindAnUnmetMinimumBehindManyOthers() throws Exception {
    page.put("/v1/clients/zz/db/0/beat?interval=1h");
    page.put("/v1/expectations/zz/db?min=3");
    for (int i = 0; i < 210; i++) {
      page.put("/v1/expectations/aa/" + i + "?min=1");
    }

    page.open("/groups/zz%2Fdb");
    browser.await("h1", "1 of 3 live");
    page.look("group");

    page.open("/groups?open=zz/");
    browser.await("[data-group=aa]", "210 unmet");
    browser.await("[data-group='zz/db']", "1 of 3 live");
    page.look("groups");
    page.open("/groups?open=aa/");
    browser.click("a", "More unmet expectations");
    browser.await("h2", "The first 200 of 210 expectations");
  }

  @Test
  void shouldNotCallAClientMetWhileItKeepsFailing() throws Exception {
    page.put("/v1/clients/flaky/beat?interval=1h");
    page.put("/v1/expectations/flaky");
    page.open("/setup?search=flaky");
    browser.await("[data-expectation=flaky]", "Met");

    page.put("/v1/checks/flaky?count=64&failed=5555555555555554&period=1h");

    browser.await("[data-expectation=flaky]", "Keeps failing");
    assertThat(page.expectation("flaky").path("met").asBoolean(true)).isFalse();
  }

  @Test
  void shouldSayThatAGroupHasOnlyJobs() throws Exception {
    page.put("/v1/clients/batch/one/beat?interval=1h&exit=0");
    page.open("/groups");

    browser.await("[data-group=batch]", "Alive", "only jobs");
  }

  @Test
  void shouldSearchAnyPartOfAnExpectation() throws Exception {
    page.put("/v1/expectations/jobs/nightly?cron=@yearly");
    page.put("/v1/expectations/jobs/weekly?cron=@yearly");
    page.open("/setup");
    browser.await("#search");

    browser.tabToAndType("#search", "NIGHT");

    browser.until(
        "one match", () -> browser.texts("[data-expectation] .id").equals(List.of("jobs/nightly")));
  }

  @Test
  void shouldReturnToTheSamePageOfAList() throws Exception {
    for (int i = 0; i < 60; i++) {
      page.put(String.format(Locale.ROOT, "/v1/clients/paged/%02d/beat?interval=1h", i));
    }
    for (String route : List.of("/clients?search=paged", "/groups/paged")) {
      page.open(route);
      browser.click("button[aria-disabled=false]", "Next");
      browser.click("[data-client-id] a", "paged/55");
      browser.await("h1", "paged/55");

      browser.run("history.back()");

      browser.await("[data-client-id='paged/55']");
      page.look(route.startsWith("/clients") ? "clients" : "members");
    }
    page.open("/timeline");
    browser.await("[data-event]");
    page.look("timeline");
  }

  @Test
  void shouldKeepAVerdictApartFromItsTimeInLargeText() throws Exception {
    page.put("/v1/clients/large/beat?interval=1h&exit=0");
    page.open("/clients/large");
    browser.await(".runs li", "Succeeded");
    page.look("job");

    browser.run(
        "document.body.style.fontSize = '24px'; document.querySelector('.runs').scrollIntoView()");

    String overflow =
        "Math.max(...[...document.querySelectorAll('.verdict')].map((one) => one.scrollWidth - one.clientWidth))";
    assertThat(browser.number(overflow)).isZero();
    page.look("large-text");
  }

  @Test
  void shouldKeepAskingWhileTheNodeIsTooBusyToAddUp() throws Exception {
    page.put("/v1/clients/busy/0/beat?interval=1h");
    page.open("/nodes");
    page.look("nodes");
    browser.run(
        """
        const send = fetch;
        window.isBusy = true;
        window.fetch = async (url, options) =>
          isBusy && url.includes("/v1/availability")
            ? Response.json({ detail: "no answer within 3s, try again" }, { status: 503 })
            : send(url, options);
        location.hash = "#/groups/busy";
        """);
    browser.await(".empty", "The node is busy. Still adding up");

    browser.run("isBusy = false");

    browser.await("[data-availability]", "100%");
  }

  @Test
  void shouldNotCountIncidentsAsIfACutListWereWhole() throws Exception {
    page.open("/nodes");
    browser.run(
        """
        const send = fetch;
        const at = Date.now() - 1000;
        const closed = { kind: "alert", state: "closed", subject: "cut", episode: "cut@1", reason: "gone", since: at - 9000, at };
        window.fetch = async (url, options) =>
          url.includes("kind=alert")
            ? Response.json({ partial: false, keptSince: 0, next: "1_1_1", entries: [closed] })
            : send(url, options);
        location.hash = "#/incidents";
        """);

    browser.await("h2", "At least");
    browser.await("[data-incident=cut]", "Who was told is not in this part");
  }
}
