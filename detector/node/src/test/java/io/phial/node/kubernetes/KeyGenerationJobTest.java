package io.phial.node.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.auth.TokenIssuer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class KeyGenerationJobTest {
  private final Map<String, JsonObject> objects = new HashMap<>();
  private final JsonObject plan =
      JsonObject.of("name", "p", "entries", JsonObject.of("jwks", "keys"), "tlsSecret", "");
  private int writesLeft = Integer.MAX_VALUE;

  private void run() throws Exception {
    new KeyGenerationJob(plan.encode(), this::send).run();
  }

  private JsonObject send(String method, String path, JsonObject body) throws IOException {
    if (method.equals("GET")) {
      return objects.get(path.substring(path.indexOf('/') + 1));
    } else if (writesLeft-- == 0) {
      throw new IOException("away");
    }
    JsonObject before = objects.put(body.getJsonObject("metadata").getString("name"), body);
    assertThat(method).isEqualTo(before == null ? "POST" : "PATCH");
    return body;
  }

  private JsonObject data(String name) {
    return objects.get(name).getJsonObject("data");
  }

  private String entry(String name, String key) {
    return new String(Base64.getDecoder().decode(data(name).getString(key)), UTF_8);
  }

  @Test
  void shouldCompleteAnInterruptedRunWithTheMatchingPublicKey() throws Exception {
    writesLeft = 1;
    assertThatThrownBy(this::run).hasMessage("away");
    run();
    assertThat(entry("p-jwks", "keys"))
        .isEqualTo(TokenIssuer.fromPem(entry("p-token-key", "key")).jwks());
  }

  @Test
  void shouldNotBringBackASigningKeyThatWasMovedAway() throws Exception {
    run();
    objects.remove("p-token-key");
    run();
    assertThat(objects).containsOnlyKeys("p-jwks");
  }

  @Test
  void shouldNameWhatIsMissing() {
    plan.put("tlsSecret", "mine").put("hosts", new JsonArray());
    assertThatThrownBy(this::run).hasMessageContaining("names mine: create that Secret");
    plan.put("entries", JsonObject.of("jwks", "other"));
    assertThatThrownBy(this::run).hasMessage("the Secret p-jwks must have the entry other");
  }

  @Test
  void shouldKeepTheCertificateAndPublishItsCa() throws Exception {
    plan.put("tlsSecret", "p-tls").put("hosts", JsonArray.of("*.p.1st", "10.0.0.1", "fd00::1"));
    run();
    data("p-ca").put("ca.crt", "outdated");
    run();
    assertThat(data("p-ca").getString("ca.crt")).isEqualTo(entry("p-tls", "ca.crt"));
    data("p-tls").remove("ca.crt");
    assertThatThrownBy(this::run).hasMessageContaining("add the entry ca.crt");
    String chain = entry("p-tls", "tls.crt") + data("p-ca").getString("ca.crt");
    data("p-tls").put("tls.crt", Base64.getEncoder().encodeToString(chain.getBytes(UTF_8)));
    run();
    assertThat(data("p-ca").getString("ca.crt")).isEqualTo(entry("p-tls", "tls.crt"));
    plan.getJsonArray("hosts").add("new.example");
    assertThatThrownBy(this::run).hasMessageContaining("does not name [new.example]");
  }

  @Test
  void shouldGiveTheInjectorOneCertificateEvenWithoutTheNodesTls() throws Exception {
    plan.put("injector", JsonObject.of("secret", "p-injector-tls", "host", "p-injector.a.svc"));
    run();
    writesLeft = 0;
    run();
    String certificate = entry("p-injector-tls", "tls.crt");
    assertThat(CertificateGenerator.missingHosts(certificate, List.of("p-injector.a.svc")))
        .isEmpty();
    assertThat(objects).doesNotContainKey("p-ca");
  }
}
