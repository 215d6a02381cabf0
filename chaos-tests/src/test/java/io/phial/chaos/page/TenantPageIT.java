package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.testkit.Chat;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page tells a user with few rights what it cannot show, and offers only what they may do. */
class TenantPageIT {
  private static PageFixture page;
  private static Browser browser;
  private static Chat chat;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    chat = new Chat();
    // A node that stores expectations without a disk opens an alert about itself.
    page =
        new PageFixture(
            dir,
            Map.of(
                "node.data-dir",
                "none",
                "auth.jwks",
                PageFixture.keys(dir),
                "alerts.receivers",
                chat.receiver("ops")));
    browser = page.browser;
    for (String tenant : new String[] {"shop", "bank"}) {
      page.put("/v1/expectations/" + tenant + "/job?cron=@yearly");
      page.call("DELETE", "/v1/clients/" + tenant + "/db/beat?failure=broken&interval=1h", "");
    }
  }

  @AfterAll
  static void stop() {
    if (page != null) {
      page.close();
    }
    if (chat != null) {
      chat.close();
    }
  }

  @AfterEach
  void expectNoScriptErrors() {
    page.expectNoScriptErrors();
  }

  /** An alert about Phial is listed for every reader, but its notices are not. */
  @Test
  void shouldNotSayThatNobodyWasToldIfTheReaderCannotSeeIt() throws Exception {
    page.signIn("*", "*");
    page.open("/incidents");
    browser.await("[data-incident=n1]", "node.data-dir", "Told ops");

    page.signIn("shop/", "shop/");
    page.open("/incidents");
    browser.await("[data-incident='shop/db']", "Told ops");
    browser.await("[data-incident=n1]", "You lack the right to see who was told");
    browser.await(".card-head", "Of those that you may read");
    page.look("tenant-incidents");
  }

  @Test
  void shouldSayThatARightIsMissing() throws Exception {
    page.signIn("shop/db", "shop/");
    for (String route : new String[] {"/clients/bank%2Fdb", "/groups/bank"}) {
      page.open(route);
      browser.await(".banner", "You lack the right to read bank/");
      assertThat(browser.texts("#view").getFirst())
          .doesNotContain("gone", "No outage", "No incident");
    }
    page.look("no-right");

    page.open("/groups/shop");
    browser.await(".banner", "only a part of this group");
  }

  @Test
  void shouldOfferOnlyWhatTheTokenMayChange() throws Exception {
    page.put("/v1/expectations/shop/www?url=" + page.url + "/livez");
    page.signIn("*", "shop/");
    page.open("/");
    browser.await("[data-alert='client:shop/db']", "Mute", "Forget");
    browser.await("[data-alert='client:bank/db']");
    assertThat(browser.texts("[data-alert='client:bank/db'] button")).isEmpty();

    page.open("/setup");
    browser.await("[data-expectation='shop/job']", "Change");
    assertThat(browser.texts("[data-expectation] .button"))
        .as("not bank/, and no probe")
        .hasSize(1);

    page.open("/clients/bank%2Fjob");
    browser.await(".facts", "Runs at");
    assertThat(browser.texts("#view").getFirst()).doesNotContain("Change", "Mute", "Forget");
    page.open("/groups/bank");
    browser.await("p", "The group counts as up");
    assertThat(browser.texts("#view").getFirst()).doesNotContain("Require", "Mute", "Forget");
    page.open("/setup?edit=bank/job");
    browser.await(".empty", "You cannot change bank/job");
  }
}
