package io.phial.node;

import static io.phial.node.NodeFixture.json;
import static io.phial.node.NodeFixture.until;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.phialWith;
import static io.phial.node.RecoveryFixture.untilVerdict;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import io.phial.node.auth.Rights;
import io.phial.node.auth.TokenIssuer;
import io.phial.testkit.Chat;
import io.phial.testkit.TlsSites;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes probe real TLS servers. */
@Timeout(300)
class ProbesTest {
  private final RecoveryFixture cluster = new RecoveryFixture();

  @TempDir private Path dir;

  @AfterEach
  void stop() throws Exception {
    cluster.stopAll();
  }

  private static void probe(PhialNode node, String id, String url, String... more)
      throws Exception {
    String[] command =
        Stream.concat(Stream.of("expect", id, "--url", url, "--every", "2s"), Stream.of(more))
            .toArray(String[]::new);
    until("a probe of " + id, () -> phial(node, command).startsWith("0 Probing " + id));
  }

  private static Map<String, String> reasons(PhialNode node) throws Exception {
    Map<String, String> reasons = new TreeMap<>();
    for (JsonNode alert : json(node, "/v1/alerts").path("alerts")) {
      if (alert.path("closesAt").isNull() && !alert.path("kind").asText().equals("PHIAL")) {
        reasons.put(alert.path("subject").asText(), alert.path("reason").asText());
      }
    }
    return reasons;
  }

  @Test
  void shouldAlertWithTheCauseFirstAndKeepProbingWhenANodeLeaves() throws Exception {
    try (var sites = new TlsSites(dir);
        var chat = new Chat()) {
      TlsSites.Site good = sites.start("127.0.0.1", 80);
      TlsSites.Site failing = sites.start("127.0.0.1", 80);
      failing.status().set(502);
      List<PhialNode> nodes = new ArrayList<>();
      for (int number = 1; number <= 2; number++) {
        Map<String, String> settings = cluster.settings(number, dir.resolve("n" + number));
        settings.putAll(
            Map.of("outbound.ca-file", sites.caFile(), "alerts.receivers", chat.receiver("chat")));
        nodes.add(cluster.start("n" + number, settings));
      }
      PhialNode node = nodes.get(1);
      RecoveryFixture.untilWhole(node, "n1", "n2");
      probe(node, "good", good.url() + "?key=hush", "--text", "Welcome");
      untilVerdict(node, "good", "ALIVE");
      probe(node, "expired", sites.start("127.0.0.1", -1).url());
      probe(node, "name", sites.start("127.0.0.9", 80).url());
      probe(node, "soon", sites.start("127.0.0.1", 5).url());
      probe(node, "text", good.url(), "--text", "Checkout");
      probe(
          node,
          "gateway",
          failing.url(),
          "--description",
          "The front door",
          "--runbook",
          "https://wiki.example/door");

      Map<String, String> causes =
          Map.of(
              "expired", "the certificate has expired",
              "name", "the certificate is for another name",
              "soon", "its certificate expires in 5 days",
              "text", "the answer lacks the required text",
              "gateway", "answered 502");
      until("the alerts", () -> reasons(node).keySet().equals(causes.keySet()));
      for (var cause : causes.entrySet()) {
        String count = cause.getKey().equals("soon") ? "" : "failed its last 4 checks: ";
        String line = ": " + cause.getKey() + ": " + count + cause.getValue();
        // Two messages to a chat are half a minute apart.
        until(line, 90, () -> chat.heard().contains(line));
      }
      assertThat(chat.heard())
          .contains("WARNING: soon", "about: The front door", "runbook: https://wiki.example/door");
      assertThat(phial(node, "expect") + phial(node, "history"))
          .contains("told", "?******")
          .doesNotContain("hush");

      cluster.stop(nodes.get(0));
      failing.status().set(200);
      untilVerdict(node, "gateway", "ALIVE");
      for (String id : List.of("good", "expired", "name", "text")) {
        until("forgetting " + id, () -> phial(node, "forget", id).startsWith("0 "));
        untilVerdict(node, id, "LEFT");
      }
      until("the alerts", () -> reasons(node).keySet().equals(Set.of("soon")));
      assertThat(json(node, "/v1/summary").at("/mistakes/dead/observed").asInt()).isZero();

      probe(node, "text", good.url(), "--text", "Checkout");
      untilVerdict(node, "text", "DEAD");
    }
  }

  @Test
  void shouldShowTheFirstResultAndNeverTheSecrets() throws Exception {
    HttpServer site =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    site.createContext(
        "/",
        exchange -> {
          try (exchange) {
            boolean isKnown =
                "Basic YWRhOmh1c2g=".equals(exchange.getRequestHeaders().getFirst("authorization"))
                    && "hush".equals(exchange.getRequestHeaders().getFirst("x-key"));
            exchange.sendResponseHeaders(isKnown ? 204 : 401, -1);
          }
        });
    site.start();
    try {
      String url = "http://127.0.0.1:" + site.getAddress().getPort();
      String file = Files.writeString(dir.resolve("f"), "user=ada:hush\nX-Key: hush\n").toString();
      String wrong = Files.writeString(dir.resolve("wrong"), "hush").toString();
      PhialNode node = cluster.start("n1", Map.of());
      String refused = "The first call failed: answered 401";

      until("a refusal", () -> phial(node, "expect", "www", "--url", url).contains(refused));
      assertThat(phial(node, "expect", "www", "--secret-file", wrong))
          .contains("user=NAME:PASSWORD")
          .doesNotContain("hush");
      until(
          "a success",
          () -> phial(node, "expect", "www", "--secret-file", file).contains("first call passed"));
      untilVerdict(node, "www", "ALIVE");

      assertThat(
              phial(node, "expect")
                  + phial(node, "history")
                  + json(node, "/v1/expectations")
                  + json(node, "/v1/clients/www"))
          .contains("secrets")
          .doesNotContain("hush", "YWRhOmh1c2g");
      String empty = Files.writeString(dir.resolve("empty"), "").toString();
      until(
          "a refusal",
          () -> phial(node, "expect", "www", "--secret-file", empty).contains(refused));
    } finally {
      site.stop(0);
    }
  }

  @Test
  void shouldNeedARightOfItsOwnAndRefuseMetadataAddresses() throws Exception {
    TokenIssuer issuer = TokenIssuer.generate();
    PhialNode node =
        cluster.start(
            "n1",
            Map.of("auth.jwks", Files.writeString(dir.resolve("jwks"), issuer.jwks()).toString()));
    var shop =
        new Rights(
            "ada",
            List.of(),
            List.of("shop/"),
            List.of("shop/"),
            false,
            System.currentTimeMillis() + 3_600_000);
    String plain = issuer.issue(shop);
    String prober = issuer.issue(shop.withProbe(true));

    until(
        "a probe",
        () ->
            phialWith(prober, node, "expect", "shop/db", "--url", "tcp://127.0.0.1:1")
                .startsWith("0 "));

    assertThat(phialWith(plain, node, "expect", "shop/a", "--url", "tcp://127.0.0.1:1"))
        .contains("needs the probe right");
    assertThat(phialWith(plain, node, "expect", "shop/db", "--every", "1s"))
        .contains("needs the probe right");
    assertThat(phialWith(prober, node, "expect", "bank/a", "--url", "tcp://127.0.0.1:1"))
        .contains("needs the expect right");
    assertThat(phialWith(prober, node, "expect", "shop/db", "--cron", "@daily", "--tz=UTC"))
        .contains("is a probe; forget it first");
    for (String host :
        List.of(
            "169.254.169.254",
            "[fe80::1]",
            "[fd00:ec2::254]",
            "[::ffff:a9fe:a9fe]",
            "[64:ff9b::a9fe:a9fe]",
            "100.100.100.200",
            "0xa9fea9fe",
            "metadata.google.internal")) {
      assertThat(phialWith(prober, node, "expect", "shop/a", "--url", "http://" + host + "/"))
          .as(host)
          .contains("probe.link-local");
    }
  }
}
