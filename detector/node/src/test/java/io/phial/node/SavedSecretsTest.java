package io.phial.node;

import static io.phial.node.NodeFixture.await;
import static io.phial.node.NodeFixture.config;
import static io.phial.node.NodeFixture.freePort;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.membership.wire.KeyRing;
import io.phial.node.cli.CommandLineFixture;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses tokens, keys and certificates that were saved with a byte-order mark, CRLF and blanks. */
@Timeout(120)
class SavedSecretsTest {
  @TempDir Path directory;

  private String path(String name) {
    return directory.resolve(name).toString();
  }

  private void saveAgain(String name, String charset) throws IOException {
    Path file = directory.resolve(name);
    String text = "\uFEFF" + Files.readString(file).replace("\n", " \t\r\n");
    Files.writeString(file, text, Charset.forName(charset));
  }

  private static String phial(String... words) {
    CommandLineFixture phial = new CommandLineFixture();
    int exitCode = phial.run(words);
    assertThat(exitCode).as(phial.errors()).isZero();
    return phial.output();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void shouldAskANodeOverTlsWithAToken(String charset) throws Exception {
    Program.need("openssl", "openssl");
    TlsTest.certify(directory, "saved");
    phial("keygen", "--tokens", path(""), "--secret", path("secret"));
    for (String name : List.of("cert.pem", "key.pem", "jwks.json", "token-key.pem")) {
      saveAgain(name, charset);
    }
    Files.writeString(
        directory.resolve("token"), phial("token", "--key", path("token-key.pem"), "--read", "*"));
    saveAgain("token", charset);
    String port = Integer.toString(freePort());
    Map<String, String> settings =
        Map.of(
            "http.tls-port", port,
            "tls.cert", path("cert.pem"),
            "tls.key", path("key.pem"),
            "tls.client-ca", path("cert.pem"),
            "outbound.ca-file", path("cert.pem"),
            "auth.jwks", path("jwks.json"),
            "clients.secret-file", path("secret"));
    PhialNode node = new PhialNode(config("n1", settings), "test");
    try {
      await(node.start());

      String answer =
          phial(
              "format-level",
              "--node",
              "https://localhost:" + port,
              "--ca-file",
              path("cert.pem"),
              "--token-file",
              path("token"));

      assertThat(answer).contains("n1");
    } finally {
      await(node.stop());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void shouldRotateKeys(String charset) throws IOException {
    phial("keygen", "--tokens", path(""));
    phial("keygen", "--file", path("gossip"));
    for (String name : List.of("gossip", "jwks.json", "token-key.pem")) {
      saveAgain(name, charset);
    }

    phial("keygen", "--tokens", path(""), "--rotate");
    phial("keygen", "--file", path("gossip"));

    assertThat(Files.readString(directory.resolve("jwks.json")).split("\"kid\"", -1)).hasSize(3);
    assertThat(KeyRing.parse(Files.readString(directory.resolve("gossip"))).ids()).hasSize(2);
  }
}
