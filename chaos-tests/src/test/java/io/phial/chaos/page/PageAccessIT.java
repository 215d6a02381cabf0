package io.phial.chaos.page;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.phial.node.PhialNode;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.node.config.ConfigLoader;
import io.phial.testkit.Ports;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Signs in to a protected node in Chromium, and attacks an open node from a foreign page. */
class PageAccessIT {
  private static final TokenIssuer ISSUER = TokenIssuer.generate();
  private static final Duration VALID = Duration.ofHours(1);
  private static final String ALERT = "[role=alert]";

  private static final String BEAT =
      """
      const headers = { authorization: `Bearer ${arguments[0]}` };
      for (const id of ["shop%2Fweb-1", "bank%2Fvault"]) {
        await fetch(`/v1/clients/${id}/beat?interval=5m`, { method: "PUT", headers });
      }
      """;

  /** Returns the attempts whose answer the page could read. */
  private static final String ATTACK =
      """
      const [api, tcpPort, websocketPort] = arguments;
      const blind = { method: "POST", mode: "no-cors" };
      await fetch(`${api}/v1/clients/post/beat`, blind);
      const body = "\\nHEARTBEAT tcp\\n";
      await fetch(`http://127.0.0.1:${tcpPort}`, { ...blind, body }).catch(() => {});
      document.body.innerHTML = `<iframe name="sink"></iframe>
        <form method="post" target="sink" action="${api}/v1/clients/form/beat"></form>`;
      await new Promise((done) => {
        document.querySelector("iframe").onload = done;
        document.forms[0].submit();
      });
      const socket = new WebSocket(`ws://127.0.0.1:${websocketPort}/v1/beat?id=socket`);
      const attempts = await Promise.allSettled([
        fetch(`${api}/v1/clients`).then(() => "read"),
        fetch(`${api}/v1/mutes/*`, { method: "PUT" }).then(() => "mute"),
        fetch(`${api}/v1/clients/put/beat`, { method: "PUT" }).then(() => "put"),
        new Promise((done, onerror) => Object.assign(socket, { onopen: () => done("ws"), onerror })),
      ]);
      return attempts.map(({ value }) => value ?? "").join("");
      """;

  private static Browser browser;
  private PhialNode node;

  @BeforeAll
  static void startBrowser() {
    browser = new Browser();
  }

  @AfterAll
  static void stopBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  @AfterEach
  void stopNode() {
    browser.deleteCookies();
    browser.open("about:blank");
    browser.takeErrors();
    if (node != null) {
      node.stop().await();
    }
  }

  @Test
  void shouldShowOnlyWhatTheTokenMayRead(@TempDir Path dir) throws Exception {
    Path keys = Files.writeString(dir.resolve("jwks.json"), ISSUER.jwks());
    String url = start("auth.jwks", keys.toString());
    browser.open(url);
    signIn("my password");
    browser.await(ALERT, "not a token");
    assertThat(browser.texts("form").get(0)).doesNotContain("not encrypted");
    signIn(token(VALID));
    browser.await(ALERT, "no read right");
    assertThat(browser.inspect("sign-in")).isEmpty();
    assertThat(browser.takeErrors()).allMatch(line -> line.contains("status of 401"));

    browser.run(BEAT, token(VALID));
    signIn(token(VALID, "shop/"));
    browser.await("#caller", "Signed in as ada", "only shop/");
    browser.open(url);
    browser.await("[data-event]", "shop/web-1");
    browser.await("[data-count=ALIVE]", "1");
    assertThat(browser.texts("body").get(0))
        .doesNotContain("bank", "null", "NaN", "Mute", "Watch a");
    assertThat(browser.inspect("signed-in")).isEmpty();
    assertThat(browser.takeErrors()).isEmpty();

    browser.tabToAndType("#caller button", Keys.ENTER);
    browser.await("h1", "Sign in");
    assertThat(browser.number("sessionStorage.length + localStorage.length")).isZero();

    signIn("for.ged.token");
    browser.await(ALERT, "refused your token");
    signIn(token(VALID, "*"));
    browser.await("[data-event]", "bank/vault");
    assertThat(browser.run("return document.cookie")).isEqualTo("");
    browser.run("await fetch('sign-in', { method: 'DELETE', headers: { 'x-phial-page': '1' } })");
    browser.await("h1", "Sign in");
    signIn(token(VALID.negated(), "*"));
    browser.await(ALERT, "has expired");

    // The browser logs each refusal, and no page can prevent that.
    assertThat(browser.takeErrors()).allMatch(line -> line.contains("status of 401"));
  }

  @Test
  void shouldOpenTheRunbookAtTheSectionOfAnAlertWithoutSigningIn(@TempDir Path dir)
      throws Exception {
    Path keys = Files.writeString(dir.resolve("jwks.json"), ISSUER.jwks());
    browser.open(start("auth.jwks", keys.toString()));
    browser.run(
        """
        const headers = { authorization: `Bearer ${arguments[0]}` };
        await fetch("/v1/clients/_kubernetes%2Fcontroller/beat?interval=500ms&grace=1s", { method: "PUT", headers });
        """,
        token(VALID));
    signIn(token(VALID, "*"));
    browser.await("[data-alert] .notes a", "Runbook");
    String link = (String) browser.run("return document.querySelector('.notes a').href");

    browser.deleteCookies();
    browser.open(link);

    browser.await("section:has(:target) h2", "Kubernetes is not watched");
    assertThat(browser.inspect("runbook")).isEmpty();
  }

  @Test
  void shouldMuteOnlyWhatTheTokenMayExpect(@TempDir Path dir) throws Exception {
    Path keys = Files.writeString(dir.resolve("jwks.json"), ISSUER.jwks());
    browser.open(start("auth.jwks", keys.toString()));
    long expiry = System.currentTimeMillis() + VALID.toMillis();
    signIn(
        ISSUER.issue(new Rights("ada", List.of(), List.of("*"), List.of("shop/"), false, expiry)));
    browser.await("#mute");
    browser.tabToAndType("#mute", Keys.ENTER);

    browser.tabToAndType("[name=prefix]", "shop", Keys.ENTER);
    browser.await(".banner", "needs the expect right for shop");

    browser.tabToAndType("[name=prefix]", "/", Keys.ENTER);
    browser.answer("Mute it anyway", "covers nothing");
    browser.await("[data-mute='shop/']");
  }

  @Test
  void shouldLetNoPageOfTheSameHostUseTheCookie(@TempDir Path dir) throws Exception {
    String url =
        start("auth.jwks", Files.writeString(dir.resolve("jwks.json"), ISSUER.jwks()).toString());
    browser.open(url);
    signIn(
        ISSUER.issue(
            new Rights(
                "ada",
                List.of(),
                List.of("*"),
                List.of("*"),
                false,
                System.currentTimeMillis() + VALID.toMillis())));
    browser.await("#mute");
    HttpServer neighbour =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    neighbour.start();
    try {
      // Browsers count another port as the same site, and so send the cookie.
      browser.open("http://127.0.0.1:" + neighbour.getAddress().getPort());
      String attack =
          """
          const [credentials, headers] = ["include", { "x-phial-page": "1" }];
          const attempts = await Promise.allSettled([
            fetch(`${arguments[0]}/v1/clients`, { credentials }),
            fetch(`${arguments[0]}/v1/clients`, { credentials, headers }),
            fetch(`${arguments[0]}/v1/mutes/*`, { method: "PUT", credentials, headers }),
            fetch(`${arguments[0]}/sign-in`, { method: "DELETE", credentials, headers }),
          ]);
          return attempts.some(({ value }) => value);
          """;
      assertThat(browser.run(attack, url)).isEqualTo(false);
    } finally {
      neighbour.stop(0);
    }

    browser.open(url);
    browser.await("#caller", "Signed in as ada");
    browser.await("h2", "No alert is open");
    assertThat(browser.texts("[data-mute]")).isEmpty();
  }

  @Test
  void shouldLetAForeignPageNeitherReadNorBeatAtAnOpenNode() throws Exception {
    String websocketPort = freePort();
    String url = start("websocket.port", websocketPort);
    HttpServer foreign =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    foreign.start();
    try {
      // The server's "not found" page is enough to run a script in its origin.
      String origin = "http://foreign.test:" + foreign.getAddress().getPort();
      browser.open(origin);
      assertThat(browser.run("return origin")).isEqualTo(origin);
      assertThat(browser.run(ATTACK, url, node.info().tcp().port(), websocketPort)).isEqualTo("");
    } finally {
      foreign.stop(0);
    }
    // DNS rebinding: the attacker's name now resolves to the node.
    browser.open(url.replace("127.0.0.1", "foreign.test") + "/v1/clients");
    browser.await("body", "403");

    browser.open(url);
    browser.await("h2", "No clients yet");
    assertThat(browser.texts("#caller *, form, [data-mute]")).isEmpty();
  }

  private String start(String setting, String value) throws Exception {
    Map<String, String> settings = new HashMap<>(Map.of(setting, value, "node.id", "n1"));
    List.of("tcp.port", "udp.port", "http.port").forEach(port -> settings.put(port, "0"));
    settings.put("gossip.port", freePort());
    node = new PhialNode(ConfigLoader.load(null, Map.of(), settings).config(), "test");
    node.start().await();
    return "http://127.0.0.1:" + node.info().http().port();
  }

  private static String freePort() {
    return Integer.toString(Ports.freePort());
  }

  private static String token(Duration lifetime, String... read) {
    long expiry = System.currentTimeMillis() + lifetime.toMillis();
    return ISSUER.issue(new Rights("ada", List.of("*"), List.of(read), false, expiry));
  }

  private static void signIn(String token) throws InterruptedException {
    browser.await("#token");
    browser.run("document.getElementById('token').value = arguments[0]", token);
    browser.tabToAndType("#token", Keys.ENTER);
  }
}
