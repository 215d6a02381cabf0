package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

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

/** Nothing is replaced, taken over or destroyed without a question that names it. */
class QuestionsIT {
  private static PageFixture page;
  private static Browser browser;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {

    page = new PageFixture(dir, Map.of("alerts.close-after", "1s"));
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
  void shouldNotReplaceAMinimumThatIsSpelledWithASlash() throws Exception {
    page.put("/v1/expectations/shop/web?min=3&description=shop");
    page.fill("/setup?add=group", "id", "shop/web/", "min", "1");
    browser.click("button", "Save");

    browser.await("[role=alert]", "shop/web is expected already", "minimum of 3");
    page.look("taken");
    browser.click("[role=alert] a", "change it");
    browser.await("h1", "Change the minimum");
    assertThat(browser.valueOf("min")).isEqualTo("3");
    assertThat(browser.valueOf("description")).isEqualTo("shop");
  }

  @ParameterizedTest
  @ValueSource(strings = {"job", "probe"})
  void shouldAskBeforeTakingOverALiveClient(String kind) throws Exception {
    String id = "api/" + kind;
    page.put("/v1/clients/" + id + "/beat?interval=1h");
    page.fill("/setup?add=" + kind, "id", id);
    browser.fill(
        kind.equals("job") ? "cron" : "url", kind.equals("job") ? "@daily" : page.url + "/livez");
    browser.click("button", "Save");
    browser.await("dialog");
    page.look("take-over");

    browser.answer("Cancel", "Take over " + id, "sends its own heartbeats");
    assertThat(page.expectation(id).isMissingNode()).isTrue();

    browser.click("button", "Save");
    browser.answer("Take it over");
    browser.await("a", "Done");
    assertThat(page.expectation(id).path("kind").asText()).isEqualTo(kind);
  }

  @Test
  void shouldAskBeforeReplacingAPingUrlAndSaveTheEditsWithIt() throws Exception {
    String ping = page.put("/v1/expectations/jobs/renewed?interval=1d").path("pingPath").asText();
    page.fill("/setup?edit=jobs/renewed", "cron", "6h");
    browser.click("button", "Replace the ping URL");
    browser.answer("Cancel", "jobs/renewed", "stops working");
    assertThat(page.send("POST", ping, "").statusCode()).isEqualTo(200);

    browser.click("button", "Replace the ping URL");
    browser.answer("Replace it", "Your other changes are saved too");

    browser.awaitInView("[data-ping-url]");
    assertThat(page.send("POST", ping, "").statusCode()).isEqualTo(404);
    assertThat(page.expectation("jobs/renewed").at("/schedule/interval").asText()).isEqualTo("6h");
  }

  @Test
  void shouldNotTakeADoubleClickOrASecondEnterForAnAnswer() throws Exception {
    page.put("/v1/expectations/jobs/kept?interval=1d");
    page.open("/setup?edit=jobs/kept");
    browser.doubleClick("button", "Forget");
    browser.await("dialog", "Forget jobs/kept?", "ping URL stops working");
    page.look("forget");
    // This is the second click, if the dialog has opened under the pointer.
    browser.run(
        "document.querySelector('.danger').dispatchEvent(new MouseEvent('click', { detail: 2 }))");
    browser.tabToAndType("dialog :focus", Keys.ENTER);

    browser.await("button[aria-disabled=false]", "Save");
    assertThat(page.expectation("jobs/kept").isMissingNode()).isFalse();
  }

  @Test
  void shouldAskBeforeDroppingSecretsAndSendThemToNoOtherServer() throws Exception {
    try (var site = new RecordingSite();
        var other = new RecordingSite()) {
      page.call(
          "PUT", "/v1/expectations/secret?with-secrets=true&url=" + site.url(), "X-Key: hush");
      page.fill("/setup?edit=secret", "header", "X-Other: 1");
      page.look("change-probe");
      browser.click("button", "Save");
      browser.answer("Cancel", "Replace all secrets of secret");
      browser.click("button", "Remove the secrets");
      browser.answer("Cancel", "Remove the secrets of secret");

      page.fill("/setup?edit=secret", "url", site.url() + "/moved");
      browser.click("button", "Save");
      browser.await("[data-first-result]", "passed");
      assertThat(site.requests.getLast().key()).isEqualTo("hush");

      page.fill("/setup?edit=secret", "url", other.url());
      browser.click("button", "Save");
      browser.answer("Remove them", "were given for " + site.url());
      browser.await("[data-first-result]", "passed");
      assertThat(other.requests).isNotEmpty().allMatch(request -> request.key() == null);
      page.call("DELETE", "/v1/expectations/secret", "");
    }
  }

  @Test
  void shouldCloseTheAlertOfADeadClientThatNobodyExpects() throws Exception {
    String alert = "[data-alert='client:old/box']";
    page.call("DELETE", "/v1/clients/old/box/beat?failure=scrapped&interval=1h", "");
    page.open("/");
    browser.await(alert, "Open");
    page.look("alert");

    browser.click(alert + " button", "Forget");
    browser.answer("Forget", "Forget old/box?");

    browser.await("[data-outcome]", "Forgot old/box");
    browser.awaitInView("[data-outcome]");
    browser.until("no alert", () -> browser.texts(alert).isEmpty());
    assertThat(page.get("/v1/clients/old/box").path("verdict").asText()).isEqualTo("LEFT");
  }

  @Test
  void shouldAskBeforeAMuteThatCoversNothingOrReplacesAnother() throws Exception {
    page.put("/v1/clients/fleet/1/beat?interval=1h");
    page.open("/");
    browser.click("#mute", "Mute");
    browser.fill("prefix", "flee" + Keys.ENTER);
    browser.answer("Cancel", "Mute flee, which covers nothing?");
    page.look("mute");

    browser.fill("prefix", "fleet" + Keys.ENTER);
    browser.await("[data-outcome]", "Muted fleet until");
    browser.await("[data-mute=fleet]");

    browser.click("#mute", "Mute");
    browser.fill("prefix", "fleet" + Keys.ENTER);
    browser.answer("Cancel", "Replace the mute of fleet?");
    assertThat(page.get("/v1/mutes").findValuesAsText("id")).containsExactly("fleet");

    browser.click("[data-mute] button", "Unmute");
    browser.answer("End the mute", "fleet");
    browser.until("no mute", () -> browser.texts("[data-mute]").isEmpty());
  }
}
