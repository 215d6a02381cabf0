package io.phial.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.File;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class WebUiHandlerTest {
  private final ApiFixture api = new ApiFixture();

  @AfterEach
  void stop() {
    api.close();
  }

  @Test
  void shouldServeEveryFileWithin150KilobytesInAll() throws Exception {
    assertThat(WebUiHandler.FILES)
        .contains(new File("src/main/resources/io/phial/node/api/page").list());
    int bytes = 0;
    for (String name : WebUiHandler.FILES) {
      byte[] gzipped = get("/page/" + name, "accept-encoding", "br, gzip").body();
      assertThat(new GZIPInputStream(new ByteArrayInputStream(gzipped)))
          .hasBinaryContent(get("/page/" + name, "accept-encoding", "gzip;q=0").body());
      bytes += gzipped.length;
    }
    assertThat(bytes).isLessThan(150_000);
  }

  @Test
  void shouldLetThePageConnectOnlyToWellFormedMembers() throws Exception {
    api.queries.nodeUrls = List.of("http://10.0.0.1:4", "http://[::1]:4", "http://x; script-src *");
    var page = api.get("/");
    assertThat(header(page, "content-type")).startsWith("text/html");
    assertThat(header(page, "x-content-type-options")).isEqualTo("nosniff");
    assertThat(header(page, "content-security-policy"))
        .startsWith("default-src 'none'")
        .endsWith("connect-src 'self' http://10.0.0.1:4")
        .doesNotContain("unsafe");
    assertThat(api.get("/page/config.json").body())
        .isEqualTo("{\"nodes\":[\"http://10.0.0.1:4\"],\"extension\":null,\"signIn\":null}");
  }

  @Test
  void shouldAnswerNotModifiedUntilTheMembersChange() throws Exception {
    String tag = header(api.get("/"), "etag");
    assertThat(get("/", "if-none-match", tag).statusCode()).isEqualTo(304);
    api.queries.nodeUrls = List.of("http://10.0.0.2:4");
    assertThat(get("/", "if-none-match", tag).statusCode()).isEqualTo(200);
  }

  @Test
  void shouldServeNothingElseFromTheClassPath() throws Exception {
    for (String path : List.of("/page/", "/page/../Json.class", "/page/uPlot.d.ts")) {
      assertThat(api.get(path).statusCode()).as(path).isEqualTo(404);
    }
  }

  @Test
  void shouldLetPagesOfMembersReadEvenAfterTheyAreForgotten() throws Exception {
    api.queries.nodeUrls =
        List.of("http://127.0.0.1:81", "http://10.0.0.1:80", "http://10.0.0.1:82");
    assertThat(mayRead("http://127.0.0.1:81")).isTrue();
    assertThat(mayRead("http://localhost:81")).isTrue();
    assertThat(mayRead("http://10.0.0.1")).isTrue();
    assertThat(mayRead("http://localhost:82")).isFalse();
    assertThat(mayRead("http://127.0.0.1:811")).isFalse();
    assertThat(mayRead("null")).isFalse();
    api.queries.nodeUrls = List.of();
    assertThat(mayRead("http://localhost:81")).isTrue();
  }

  private boolean mayRead(String origin) throws Exception {
    return header(get("/v1/nodes", "origin", origin), "access-control-allow-origin").equals(origin);
  }

  private HttpResponse<byte[]> get(String path, String header, String value) throws Exception {
    return api.client.send(
        api.request(path).header(header, value).build(), HttpResponse.BodyHandlers.ofByteArray());
  }

  private static String header(HttpResponse<?> response, String name) {
    return response.headers().firstValue(name).orElse("");
  }
}
