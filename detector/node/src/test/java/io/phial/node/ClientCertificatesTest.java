package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.ConfigOverride;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Presents certificates from OpenSSL to a node's HTTPS port. */
@Timeout(120)
class ClientCertificatesTest {
  private static final int PORT = NodeFixture.freePort();
  @TempDir static Path directory;
  private static PhialNode node;

  @BeforeAll
  static void start() throws Exception {
    Program.need("openssl", "openssl");
    certify("server", "-subj /CN=localhost");
    certify("ca", "-subj /CN=ca");
    Map<String, String> settings =
        Map.of(
            "http.tls-port",
            Integer.toString(PORT),
            "tls.cert",
            directory + "/server.pem",
            "tls.key",
            directory + "/server.key",
            "tls.client-ca",
            directory + "/ca.pem");
    node =
        new PhialNode(
            ConfigOverride.with(
                NodeFixture.config("n1", settings),
                "protocols.sockets.tlsReload",
                Duration.ofMillis(100)),
            "test");
    await(node.start());
  }

  @AfterAll
  static void stop() throws Exception {
    if (node != null) {
      await(node.stop());
    }
  }

  @Test
  void shouldReadRightsFromUrisOrElseTheCommonName() throws Exception {
    assertThat(
            signIn(
                "/CN=a -addext subjectAltName=URI:phial:beat:shop/,URI:phial:read:*,URI:phial:admin"))
        .contains("beat:[shop/]", "read:[*]", "admin:true");
    assertThat(signIn("/CN=pump-7")).contains("beat:[pump-7]", "read:[]", "admin:false");
    for (String useless :
        List.of(
            "/CN=*", "/CN=pump-", "/O=a,CN=b", "/CN=a -addext subjectAltName=URI:phial:beat:")) {
      assertThat(signIn(useless)).as(useless).contains("beat:[]");
    }
    assertThat(whoami("")).contains("open:false", "beat:[]");
  }

  @Test
  void shouldFollowAReplacedCa() throws Exception {
    assertThat(signIn("/CN=old")).contains("beat:[old]");
    certify("ca", "-subj /CN=ca");
    until(
        "the old CA is refused",
        () -> !whoami("-cert client.pem -key client.key").contains("beat:[old]"));
    assertThat(signIn("/CN=new")).contains("beat:[new]");
    assertThat(whoami("")).contains("beat:[]");
  }

  private static String signIn(String subject) throws Exception {
    certify("client", "-CA ca.pem -CAkey ca.key -subj " + subject);
    return whoami("-cert client.pem -key client.key");
  }

  private static void certify(String name, String options) throws Exception {
    shell(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
            + "-keyout %s.key -out %s.pem %s".formatted(name, name, options));
  }

  private static String whoami(String options) throws Exception {
    String request = "printf 'GET /v1/whoami HTTP/1.0\\r\\nhost: localhost\\r\\n\\r\\n'";
    return shell(request + " | openssl s_client -quiet -connect 127.0.0.1:" + PORT + " " + options)
        .replace("\"", "");
  }

  private static String shell(String command) throws Exception {
    try (Program shell =
        Program.start(List.of("sh", "-fc", "cd \"$0\" && " + command, directory.toString()))) {
      shell.exit();
      return shell.output();
    }
  }
}
