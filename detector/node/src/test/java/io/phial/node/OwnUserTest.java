package io.phial.node;

import static io.phial.node.RecoveryFixture.call;
import static io.phial.node.RecoveryFixture.phial;
import static io.phial.node.RecoveryFixture.phialWith;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import io.phial.node.auth.AdminToken;
import io.phial.node.cli.CommandLineFixture;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Only the user that runs a node administers it without a signed token. */
@Timeout(180)
class OwnUserTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final RecoveryFixture nodes = new RecoveryFixture();
  @TempDir private Path directory;

  @AfterEach
  void stop() throws Exception {
    nodes.stopAll();
  }

  private PhialNode open() throws Exception {
    return nodes.start("n1", Map.of("node.data-dir", directory.resolve("d ata").toString()));
  }

  private static int status(PhialNode node, String line, String authorization) throws Exception {
    String[] words = line.split(" ", 2);
    var request =
        HttpRequest.newBuilder(URI.create("http://" + node.info().http() + words[1]))
            .header("authorization", authorization)
            .method(words[0], HttpRequest.BodyPublishers.noBody());
    return HTTP.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  @Test
  void shouldRefuseToAdministerAnOpenNodeWithoutProof() throws Exception {
    PhialNode node = open();
    for (String line :
        List.of(
            "GET backup",
            "GET config",
            "POST drain",
            "DELETE prefixes/shop/",
            "PUT format-level?level=3",
            "PUT log-level?level=trace")) {
      assertThat(status(node, line.replace(" ", " /v1/admin/"), "none")).as(line).isEqualTo(401);
    }
    assertThat(node.drainRequested().isComplete()).isFalse();
    call(node, "PUT", "/v1/clients/web/beat");
    call(node, "PUT", "/v1/mutes/web?for=1h");
    call(node, "PUT", "/v1/expectations/web");
  }

  @Test
  void shouldLetTheOwnUsersCommandFindTheToken() throws Exception {
    String file = directory.resolve("phial.json.gz").toString();
    assertThat(phial(open(), "backup", file)).startsWith("0 saved");
    PhialNode inMemory = nodes.start("n2", Map.of());
    assertThat(phialWith("of-another-cluster", inMemory, "forget", "--all", "shop/"))
        .startsWith("0 forgot");
  }

  @Test
  void shouldGiveTheOwnUserAllRightsUnderAccessControl() throws Exception {
    assertThat(new CommandLineFixture().run("keygen", "--tokens", directory.toString())).isZero();
    PhialNode node =
        nodes.start("n1", Map.of("auth.jwks", directory.resolve("jwks.json").toString()));

    assertThat(status(node, "GET /v1/nodes", "none")).isEqualTo(401);
    assertThat(phial(node, "members")).startsWith("0 ").contains("n1");
    assertThat(phialWith("wrong", node, "members")).startsWith("1 ").contains("unauthorized");
  }

  @Test
  void shouldMakeANewTokenAtEachStart() throws Exception {
    String before = NodeFixture.asOwnUser(open());
    nodes.stopAll();
    PhialNode node = open();

    assertThat(status(node, "GET /v1/admin/config", before)).isEqualTo(401);
    assertThat(status(node, "GET /v1/admin/config", NodeFixture.asOwnUser(node))).isEqualTo(200);
  }

  @Test
  void shouldGiveNothingUsableToAnotherServerThatNamesTheFile() throws Exception {
    PhialNode node = open();
    List<String> got = new CopyOnWriteArrayList<>();
    var other = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    other.createContext(
        "/",
        exchange -> {
          got.addAll(exchange.getRequestHeaders().getOrDefault("Authorization", List.of()));
          String file = URLEncoder.encode(node.adminToken().file().toString(), UTF_8);
          exchange.getResponseHeaders().add(AdminToken.FILE_HEADER, file);
          exchange.sendResponseHeaders(401, -1);
          exchange.close();
        });
    other.start();
    try {
      String url = "http://127.0.0.1:" + other.getAddress().getPort();
      assertThat(new CommandLineFixture().run("members", "--node", url)).isOne();
    } finally {
      other.stop(0);
    }

    assertThat(got).hasSize(1);
    assertThat(status(node, "GET /v1/admin/config", got.getFirst())).isEqualTo(401);
  }

  @Test
  void shouldKeepASecondUserOut() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "only root can be a second user");
    Program.need("setpriv", "util-linux");
    Program.need("curl", "curl");
    // Only the file's own mode may protect it, because a data directory can be shared.
    Path data = Files.createDirectory(directory.resolve("d ata"));
    for (Path shared : List.of(directory, data)) {
      Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    PhialNode node = open();
    String script =
        """
        ls "$1" && cat "$1/admin-token"
        for line in 'GET backup' 'POST drain'; do
          curl -s -m 30 --noproxy '*' -o /dev/null -w '[%{http_code}]' -X ${line% *} "$2/v1/admin/${line#* }"
        done
        """;
    var nobody = Stream.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups");
    var shell =
        Stream.of("sh", "-c", script, "sh", data.toString(), "http://" + node.info().http());

    try (Program second = Program.start(Stream.concat(nobody, shell).toList())) {
      second.exit();
      assertThat(second.output())
          .contains("admin-token\n")
          .endsWith("[401][401]")
          .doesNotContain(Files.readString(node.adminToken().file()).strip());
    }
    assertThat(node.drainRequested().isComplete()).isFalse();
  }
}
