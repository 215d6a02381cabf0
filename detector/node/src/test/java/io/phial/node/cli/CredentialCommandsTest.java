package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CredentialCommandsTest {
  private final CommandLineFixture phial = new CommandLineFixture();
  @TempDir Path directory;

  /** Runs a command line in which "keys" stands for the temporary directory. */
  private int run(String line) {
    phial.out.getBuffer().setLength(0);
    phial.err.getBuffer().setLength(0);
    return phial.run(
        Stream.of(line.split(" ", -1))
            .map(word -> word.startsWith("keys") ? directory + word.substring(4) : word)
            .toArray(String[]::new));
  }

  @Test
  void shouldRefuseAnExposedNodeAndShowCommandsThatFixIt() throws IOException {
    assertThat(run("config --bind 10.0.0.1")).isEqualTo(2);
    List<String> commands =
        phial.err.toString().lines().filter(line -> line.startsWith("  phial ")).toList();
    assertThat(commands).hasSize(2);
    for (String command : commands) {
      assertThat(run(command.replace("  phial ", "").replace("node ...", "config --bind 10.0.0.1")))
          .isZero();
    }
    for (String secret : List.of("token-key.pem", "clients-secret")) {
      assertThat(Files.getPosixFilePermissions(directory.resolve(secret)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "config --bind 127.0.0.2,0,''",
    "config --bind ::1 --auth-jwks http://[::1]:1/k,0,''",
    "config --bind 10.0.0.1 --auth-open --gossip-seal plain,0,anyone who reaches",
    "config --bind 10.0.0.1 --auth-jwks k --gossip-seal mixed,2,gossip.seal must be sealed",
    "config --bind 10.0.0.1 --auth-open,0,anyone who reaches",
    "config --advertise 10.0.0.1,2,node.advertise is 10.0.0.1",
    "config --bind :: --advertise ::1,2,node.bind is ::",
    "config --bind 10.0.0.1 --auth-open --auth-jwks k,2,clients.secret must be set",
    "config --bind 10.0.0.1 --auth-jwks k --node-data-dir keys,0,''",
    "config --bind 10.0.0.1 --node-data-dir keys,2,auth.jwks must be set",
    "config --bind 10.0.0.1 --auth-jwks k --node-data-dir keys --join 10.0.0.2,2,gossip.keys",
    "config --bind 10.0.0.1 --auth-jwks k --node-data-dir keys --view hazelcast,2,clients.secret must",
    "keygen --tokens keys --rotate --if-missing,2,with --tokens alone",
    "config --auth-jwks https://a/.well-known/openid-configuration,2,URL in auth.issuers",
    "config --auth-issuers http://login.example,2,http only on loopback",
    "config --auth-issuers https://a=http://b/keys,2,http only on loopback",
    "config --bind 10.0.0.1 --auth-issuers https://a,2,clients.secret must be set",
    "config --auth-jwks http://127.example.org/k,2,http only on loopback",
    "config --tls-client-ca ca,2,tls.cert",
    "token --key keys/none,2,at least one",
    "token --key keys/none --beat=,2,--beat must",
    "token --key keys/none --beat=team-,2,within one tenant",
    "token --key keys/none --admin --ttl 0s,2,--ttl must",
    "token --key keys/none --admin,1,--key must",
    "keygen --retire,2,need --tokens"
  })
  void shouldExplainUnsafeUse(String line, int exit, String message) {
    assertThat(run(line)).isEqualTo(exit);
    assertThat(phial.err.toString()).contains(message);
  }

  @Test
  void shouldRotateWithoutOverwriting() throws IOException {
    assertThat(run("keygen --tokens keys --secret keys/secret")).isZero();
    String first = keyId("token-key.pem");
    String secret = Files.readString(directory.resolve("secret"));
    assertThat(run("keygen --tokens keys")).isOne();
    assertThat(run("keygen --tokens keys --retire")).isOne();
    assertThat(run("keygen --secret keys/token-key.pem")).isOne();

    assertThat(run("keygen --tokens keys --rotate --secret keys/secret")).isZero();
    String second = keyId("token-key.pem");
    assertThat(keyId("token-key-old.pem")).isEqualTo(first).isNotEqualTo(second);
    assertThat(directory.resolve("secret")).content().startsWith(secret).hasLineCount(2);
    assertThat(directory.resolve("jwks.json")).content().contains(first, second);

    assertThat(run("keygen --tokens keys --retire")).isZero();
    assertThat(directory.resolve("jwks.json")).content().contains(second).doesNotContain(first);
    assertThat(directory.resolve("token-key-old.pem")).doesNotExist();
  }

  @Test
  void shouldCreateAMissingKeyOnlyOnce() throws IOException {
    assertThat(run("keygen --tokens keys --if-missing")).isZero();
    String first = keyId("token-key.pem");
    assertThat(run("keygen --tokens keys --if-missing")).isZero();
    assertThat(keyId("token-key.pem")).isEqualTo(first);
  }

  @Test
  void shouldTakeTheNodesFromTheEnvironmentUnlessGiven() {
    var environment = new HashMap<>(Map.of("PHIAL_NODE", "a:7070,b:none"));
    assertThat(phial.run(environment, "beat", "--id", "x")).isEqualTo(2);
    assertThat(phial.run(environment, "beat", "--id", "x", "--nodes", "c:none")).isEqualTo(2);
    assertThat(phial.err.toString())
        .contains(
            "PHIAL_NODE must be a URL or host:port, was b:none",
            "--node must be a URL or host:port, was c:none");
    assertThat(phial.run(environment, "config")).isZero();
  }

  private String keyId(String file) throws IOException {
    return KeyFiles.readIssuer(directory.resolve(file)).keyId();
  }
}
