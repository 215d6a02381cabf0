package io.phial.node.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.node.config.ConfigException;
import io.phial.node.config.ConfigLoader;
import io.phial.node.config.NodeConfig;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BrowsersAndProxiesTest {
  private static final String ALLOW = "access-control-allow-origin";
  private static final String PAGE = "https://dash.example";

  @Test
  void shouldOutwaitLoadBalancersAndBeatsAtWholeMinutes() throws Exception {
    Duration idle = settings("").idleTimeout();

    assertThat(idle).isGreaterThan(Duration.ofMinutes(10));
    assertThat(idle.toSecondsPart()).isBetween(10, 50);
  }

  @Test
  void shouldReadAnIdWithSlashesAndAllowNoOriginByDefault() throws Exception {
    try (ApiFixture api = new ApiFixture(settings(""))) {
      var answer = ask(api, "GET", "/v1/clients/a/b%2Fc/d", PAGE);

      assertThat(answer.statusCode()).isEqualTo(403);
      assertThat(api.get("/v1/clients/a/b%2Fc/d").body()).contains("no client a/b/c/d");
      assertThat(answer.headers().firstValue(ALLOW)).isEmpty();
    }
  }

  @Test
  void shouldLetOnlyListedOriginsRead() throws Exception {
    try (ApiFixture api = new ApiFixture(settings("https://Dash.example:443/"))) {
      for (String path : List.of("/v1/nodes", "/v1/events", "/missing")) {
        assertThat(ask(api, "HEAD", path, PAGE).headers().firstValue(ALLOW)).contains(PAGE);
        assertThat(ask(api, "HEAD", path, PAGE + ".org").headers().firstValue(ALLOW)).isEmpty();
      }
      var preflight = ask(api, "OPTIONS", "/v1/events", PAGE);
      assertThat(preflight.statusCode()).isEqualTo(204);
      assertThat(preflight.headers().firstValue("access-control-allow-methods"))
          .contains("GET, HEAD");
    }
  }

  @Test
  void shouldRefuseAnOriginWithAPath() {
    assertThatThrownBy(() -> settings(PAGE + "/app"))
        .hasMessageContaining("http.cors-origins must be");
  }

  private static NodeConfig.Http settings(String origins) throws ConfigException {
    return ConfigLoader.load(null, Map.of(), Map.of("http.port", "0", "http.cors-origins", origins))
        .config()
        .http();
  }

  private static HttpResponse<String> ask(ApiFixture api, String method, String path, String origin)
      throws Exception {
    var request =
        api.request(path)
            .header("origin", origin)
            .method(method, HttpRequest.BodyPublishers.noBody());
    return api.client.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }
}
