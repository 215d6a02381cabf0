package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.PhialNode;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.config.ConfigLoader;
import io.phial.testkit.Chat;
import io.phial.testkit.Ports;
import io.phial.testkit.TlsSites;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sets up a small company with the page alone, lets things fail, restarts the node, and asks the
 * questions of the next morning. Screenshots go to {@code target/screenshots}.
 */
class OnCallIT {
  private static final TokenIssuer ISSUER = TokenIssuer.generate();
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private static final String JOIN_TWO_OUTAGES =
      """
      const { join } = await import("/page/incidents.js");
      const { incidentLength } = await import("/page/format.js");
      const closed = { state: "closed", since: 1000, at: 47600, downMs: 16200, outages: 2 };
      const opened = { state: "open", since: 5000, at: 5000 };
      const [one] = join([{ ...closed, episode: "e", reason: "last" }, { ...opened, episode: "e", reason: "first" }], []);
      return `${one.reason}, ${one.latest}: ${incidentLength(one.until - one.since, one)}`;
      """;

  private final Map<String, String> settings = new HashMap<>();
  private final List<String> flaws = new ArrayList<>();
  private final String url = "http://127.0.0.1:" + Ports.freePort();

  @TempDir private Path dir;

  private Browser browser;
  private PhialNode node;

  private static String token(String name) {
    List<String> all = List.of("*");
    return ISSUER.issue(
        new Rights(name, all, all, all, false, System.currentTimeMillis() + 7_200_000)
            .withProbe(true));
  }

  private void start() throws Exception {
    node = new PhialNode(ConfigLoader.load(null, Map.of(), settings).config(), "test");
    node.start().await();
  }

  @AfterEach
  void stop() {
    if (browser != null) {
      browser.close();
    }
    if (node != null) {
      node.stop().await();
    }
  }

  @Test
  void shouldAnswerTheQuestionsOfTheMorningAfter() throws Exception {
    browser = new Browser();
    try (var sites = new TlsSites(dir);
        var chat = new Chat()) {
      TlsSites.Site site = sites.start("127.0.0.1", 80);
      settings.putAll(
          Map.of(
              "node.id",
              "n1",
              "tcp.port",
              "0",
              "udp.port",
              "0",
              "http.port",
              url.replaceFirst(".*:", ""),
              "gossip.port",
              Integer.toString(Ports.freePort()),
              "node.data-dir",
              dir.resolve("data").toString(),
              "auth.jwks",
              Files.writeString(dir.resolve("jwks.json"), ISSUER.jwks()).toString(),
              "outbound.ca-file",
              sites.caFile(),
              "alerts.receivers",
              chat.receiver("ops-chat"),
              "alerts.close-after",
              "1s"));
      start();

      String cronLine = setUp(site.url());
      browser.click("nav a", "Setup");
      browser.click("button", "Send a test alert");
      browser.await("[role=status] p", "ops-chat", "accepted");
      night(site, cronLine, chat);
      browser.open("about:blank");
      node.stop().await();
      Thread.sleep(1_000); // Incidents omits a shorter downtime.
      start();
      for (String replica : List.of("a", "b")) {
        call("ada", "PUT", "/v1/clients/shop/web/" + replica + "/beat?interval=1h");
      }

      for (int width : List.of(Browser.WIDE_PIXELS, Browser.NARROW_PIXELS)) {
        morning(width);
      }
      tidyUp();
    }
    assertThat(flaws).isEmpty();
    // The browser logs each refusal, and no page can prevent that.
    assertThat(browser.takeErrors())
        .allMatch(line -> line.matches(".*(status of (400|404|503)|net::ERR_).*"));
  }

  private void look(String view) throws IOException {
    long width = browser.number("innerWidth");
    flaws.addAll(browser.inspect("on-call-" + view));
    browser.emulate((int) width, "light");
  }

  /** Returns the job's line for the crontab. */
  private String setUp(String siteUrl) throws Exception {
    browser.emulate(Browser.WIDE_PIXELS, "light");
    browser.open(url);
    browser.await("#token");
    browser.run("document.getElementById('token').value = arguments[0]", token("ada"));
    browser.click("button", "Sign in");
    browser.await("h2", "No clients yet");
    look("empty");
    browser.click("a", "Watch a website");
    browser.fill("id", "shop/www");
    browser.fill("url", "http://169.254.169.254/");
    browser.fill("interval", "2s");
    browser.fill("description", "The shop's front page");
    browser.fill("runbook", "https://wiki.example/www");
    browser.click("button", "Save");
    browser.await("[role=alert]", "link-local");
    look("form");
    browser.fill("url", siteUrl);
    browser.click("button", "Save");
    browser.await("[data-first-result]", "The first call passed");
    look("first-result");
    browser.click("a", "Done");
    browser.await("h1", "shop/www", "Alive");

    browser.click("nav a", "Setup");
    browser.click("a", "Watch a cron job");
    browser.fill("id", "jobs/backup");
    browser.fill("cron", "0 3 1 1 *");
    browser.click("button", "Save");
    browser.await("[data-ping-line]", "0 3 1 1 * ", "?rid=");
    look("ping-url");
    String line = browser.texts("[data-ping-line]").get(0);

    for (String replica : List.of("a", "b")) {
      call("ada", "PUT", "/v1/clients/shop/web/" + replica + "/beat?interval=1h");
    }
    browser.click("nav a", "Setup");
    browser.click("a", "Require a minimum");
    browser.fill("id", "shop/web");
    browser.click("button", "Save");
    browser.await("h1", "shop/web", "Has its minimum");
    return line.substring("0 3 1 1 * ".length());
  }

  private void night(TlsSites.Site site, String cronLine, Chat chat) throws Exception {
    browser.click("nav a", "Overview");
    call("bob", "PUT", "/v1/mutes/shop/web?reason=deploying");
    call("ada", "DELETE", "/v1/clients/shop/web/b/beat?failure=out+of+memory");
    site.status().set(502);
    for (String job :
        List.of(
            "sleep 1",
            "echo disk full; exit 2",
            "sleep 2",
            "sleep 1; echo no route to the NAS; exit 1")) {
      assertThat(
              new ProcessBuilder("sh", "-c", cronLine.replace("YOUR_COMMAND", job))
                  .start()
                  .waitFor())
          .isEqualTo(job.contains("exit") ? job.charAt(job.length() - 1) - '0' : 0);
    }
    browser.await("[data-alert]", "shop/www", "answered 502", "The shop's front page", "Runbook");
    browser.await("[data-alert]", "shop/web/", "muted by bob");
    browser.until(
        "the chat",
        () -> chat.heard().contains("ALERT: shop/www") && chat.heard().contains("jobs/backup"));
    site.status().set(200);
    call("ada", "PUT", "/v1/clients/shop/web/b/beat?interval=1h");
    call("bob", "DELETE", "/v1/mutes/shop/web");
    browser.until("only the job's alert", () -> browser.texts("[data-alert]").size() == 1);
  }

  /** Each question starts at the overview, and takes at most two clicks. */
  private void morning(int width) throws Exception {
    browser.emulate(width, "light");
    browser.open(url);
    browser.await("[data-incident]", "Resolved", "shop/www", "answered 502", "Told ops-chat");
    browser.await("[data-incident]", "shop/web/", "out of memory", "Muted by bob (deploying)");
    browser.await("[data-client-id='jobs/backup']", "Failed", "exit code 1", "next run");
    if (width == Browser.WIDE_PIXELS) {
      look("overview");
    }
    browser.click("[data-alert] a", "jobs/backup");
    browser.await("[data-failures] p", "2 failed runs this month");
    browser.await("details", "no route to the NAS");
    browser.await(".durations");
    if (width == Browser.WIDE_PIXELS) {
      look("job");
    }

    browser.open(url);
    browser.click("[data-incident] a", "shop/web/");
    browser.await(".figure", "%", "outage");
    browser.await("p", "at least 2 clients");
    assertThat(Double.parseDouble(browser.texts("[data-availability]").get(0).replace("%", "")))
        .isStrictlyBetween(0.0, 100.0);
    if (width == Browser.WIDE_PIXELS) {
      look("group");
    }
  }

  private void tidyUp() throws Exception {
    browser.click("nav a", "Incidents");
    browser.click("button", "90 days");
    browser.await("h2", "4 incidents in the last 90 days");
    browser.await("[data-incident]", "Phial was down", "no node was running");
    assertThat(browser.run(JOIN_TWO_OUTAGES))
        .isEqualTo("first, last: 47s (down for 16s in 2 outages)");
    look("incidents");
    browser.click("nav a", "Clients");
    browser.tabToAndType("#search", "BACK");
    browser.until(
        "one client", () -> browser.texts("[data-client-id] a").equals(List.of("jobs/backup")));

    browser.click("[data-client-id] a", "jobs/backup");
    browser.click("button", "Mute…");
    browser.run(
        "document.querySelector('[name=from]').value = new Date(Date.now() + 3e8).toISOString().slice(0, 16)");
    browser.click("form.mute button", "Mute");
    browser.await("[data-mute]", "Planned mute", "by ada");
    browser.await("[data-alert]", "Open");
    browser.click("[data-mute] button", "Cancel");
    browser.answer("Cancel the planned mute", "jobs/backup");
    browser.until("no mute", () -> browser.texts("[data-mute]").isEmpty());

    browser.click("a", "Change");
    browser.fill("cron", "6h");
    browser.click("button", "Save");
    browser.await(".facts", "Runs every 6h");
    browser.click("nav a", "Setup");
    browser.await("[data-expectation]");
    look("setup");
    browser.click("[data-expectation='shop/www'] a", "Change");
    browser.click("button", "Forget");
    browser.answer("Forget", "shop/www");
    browser.await("h2", "2 expectations");
    browser.click("nav a", "Clients");
    browser.await("[data-client-id='shop/www']", "Left", "no longer probed");
  }

  private void call(String name, String method, String path) throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + path))
            .header("authorization", "Bearer " + token(name))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build();
    browser.until(
        method + " " + path,
        () ->
            HTTP.sendAsync(request, HttpResponse.BodyHandlers.discarding()).join().statusCode()
                == 200);
  }
}
