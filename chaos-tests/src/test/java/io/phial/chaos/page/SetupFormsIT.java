package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Keys;

/** A form shows its result where the user looks, and stores only what the user has chosen. */
class SetupFormsIT {
  private static PageFixture page;
  private static Browser browser;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {

    page = new PageFixture(dir, Map.of());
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

  @ParameterizedTest
  @ValueSource(ints = {Browser.LAPTOP_PIXELS, Browser.NARROW_PIXELS})
  void shouldShowThePingUrlInPlaceOfTheForm(int width) throws Exception {
    page.open("/setup?add=job", width);
    browser.fill("id", "jobs/" + width);
    browser.fill("cron", "0 3 * * *");
    page.look("add-job");
    browser.click("summary", "More options");
    // A selection must not keep the form either.
    browser.run("getSelection().selectAllChildren(document.querySelector('form small'))");
    browser.click("button", "Save");

    browser.awaitInView("[data-ping-url]");
    assertThat(browser.texts("form")).isEmpty();
    page.look("ping-url");
  }

  @ParameterizedTest
  @ValueSource(ints = {Browser.LAPTOP_PIXELS, Browser.NARROW_PIXELS})
  void shouldShowAFailedFirstCallAndLetTheUserCorrectTheAddress(int width) throws Exception {
    try (var site = new RecordingSite()) {
      page.open("/setup?add=probe", width);
      browser.fill("id", "sites/" + width);
      browser.fill("url", site.url() + "/broken");
      page.look("add-probe");
      browser.click("summary", "More options");
      browser.click("button", "Save");

      browser.await("[data-first-result]", "The first call failed", "500");
      browser.awaitInView("[data-first-result]");
      assertThat(browser.texts("form")).isEmpty();
      page.look("first-call-failed");

      browser.click("a", "Change");
      browser.fill("url", site.url() + "/broken-too");
      browser.click("button", "Save");
      browser.await(".intro", "/broken-too");
      browser.click("a", "Change");
      browser.fill("url", site.url() + "/");
      browser.click("button", "Save");
      browser.await("[data-first-result]", "The first call passed");
    }
  }

  @Test
  void shouldBringARefusalIntoViewAndKeepWhatWasTyped() throws Exception {
    page.open("/setup?add=probe", Browser.NARROW_PIXELS);
    browser.click("summary", "More options");
    browser.fill("url", "ftp://127.0.0.1/");
    browser.fill("id", "refused" + Keys.ENTER);

    browser.awaitInView("form [role=alert]");
    assertThat(browser.valueOf("url")).isEqualTo("ftp://127.0.0.1/");
    page.look("refusal");
  }

  @Test
  void shouldUnfoldAWrongValue() throws Exception {
    page.fill("/setup?add=probe", "id", "folded", "url", "http://127.0.0.1:1/");
    browser.click("summary", "More options");
    browser.fill("failures", "0");
    browser.click("summary", "More options");
    browser.click("button", "Save");

    browser.until("the wrong field", () -> browser.hasFocus("[name=failures]:invalid"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"   ", ".."})
  void shouldPointAtANameThatIsNone(String name) throws Exception {
    page.fill("/setup?add=group", "id", name);
    browser.click("button", "Save");

    browser.until("the wrong field", () -> browser.hasFocus("[name=id]:invalid"));
    assertThat(browser.texts("[role=alert]")).isEmpty();
  }

  @Test
  void shouldLetTheDefaultGraceFollowTheSchedule() throws Exception {
    page.fill("/setup?add=job", "id", "jobs/follows", "cron", "24h");
    browser.click("button", "Save");
    browser.await("[data-ping-url]");
    String ping = browser.texts("[data-ping-url]").getFirst().replace(page.url, "");

    page.fill("/setup?edit=jobs/follows", "cron", "2s");
    browser.click("button", "Save");
    browser.await(".facts", "Runs every 2s");
    assertThat(page.send("POST", ping, "").statusCode()).isEqualTo(200);

    browser.await("[data-alert]", "jobs/follows");
    assertThat(page.expectation("jobs/follows").at("/schedule/grace").asText()).isEqualTo("1s");
  }

  @Test
  void shouldKeepAChosenGraceAndWhatAColleagueHasChanged() throws Exception {
    page.put("/v1/expectations/jobs/chosen?interval=2h&grace=1h&max-run=3h&description=old");
    page.fill("/setup?edit=jobs/chosen", "cron", "*/5 * * * *", "max-run", "");
    assertThat(browser.valueOf("grace")).isEqualTo("1h");
    browser.fill("tz", "Europe/Berlin");
    page.look("change-job");
    page.call("PATCH", "/v1/expectations/jobs/chosen?description=new", "");
    browser.click("button", "Save");

    browser.await(".facts", "Runs at */5");
    JsonNode job = page.expectation("jobs/chosen");
    assertThat(job.path("schedule"))
        .hasToString("{\"cron\":\"*/5 * * * *\",\"tz\":\"Europe/Berlin\",\"grace\":\"1h\"}");
    assertThat(job.path("description").asText()).isEqualTo("new");
  }

  @Test
  void shouldKeepAMaskedQueryOnlyForTheSameServer() throws Exception {
    try (var site = new RecordingSite();
        var other = new RecordingSite()) {
      page.put("/v1/expectations/sites/keyed?url=" + site.url() + "/keyed%3Fkey%3Dabc");
      page.open("/setup?edit=sites/keyed");
      String shown = browser.valueOf("url");
      assertThat(shown).endsWith("/keyed?******");

      browser.fill("url", shown.replace(site.url(), other.url()));
      browser.click("button", "Save");
      browser.await("[role=alert]", "give the real query");

      browser.fill("url", shown.replace("keyed", "keyed2"));
      browser.click("button", "Save");
      browser.await("[data-first-result]", "passed");
      assertThat(site.requests)
          .extracting(RecordingSite.Request::target)
          .contains("/keyed2?key=abc")
          .allMatch(target -> target.endsWith("?key=abc"));
      assertThat(other.requests).isEmpty();
    }
  }

  @Test
  void shouldShowTheResultOfATestAlertBelowALongList() throws Exception {
    for (int i = 0; i < 10; i++) {
      page.put("/v1/expectations/long/" + i + "?cron=@yearly");
    }
    page.open("/setup");
    browser.await("[data-expectation='long/9']");
    page.look("setup");
    browser.click("button", "Send a test alert");

    browser.await("[data-test-results]", "Nobody got it");
    browser.awaitInView("[data-test-results]");
  }
}
