package io.phial.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.phial.common.Secret;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretTest {
  private static final String HEX = "00112233445566778899aabbccddeeff";

  @TempDir Path folder;

  private static ConfigLoader.Loaded environment(String name, String value) throws ConfigException {
    return ConfigLoader.load(null, Map.of(name, value), Map.of());
  }

  @Test
  void shouldFollowTheClusterIdAndSurviveNewGossipKeys() throws ConfigException {
    assertThat(withGossipKey(1, HEX))
        .isEqualTo(withGossipKey(2, HEX))
        .isNotEqualTo(withGossipKey(1, "f".repeat(32)));
  }

  private static Secret withGossipKey(int id, String cluster) throws ConfigException {
    String keys = id + ":" + id + "AECAwQFBgcICQoLDA0ODw==,cluster:" + cluster;
    return environment("PHIAL_GOSSIP_KEYS", keys).config().clients().secret();
  }

  @Test
  void shouldBeRandomWithoutGossipKeys() throws ConfigException {
    ConfigLoader.Loaded first = environment("PHIAL_CLUSTER_NAME", "a");
    ConfigLoader.Loaded again = environment("PHIAL_CLUSTER_NAME", "a");

    assertThat(first.config().clients().secret()).isNotEqualTo(again.config().clients().secret());
    assertThat(first.config().clients().secret().bytes()).hasSize(32);
    assertThat(
            ConfigLoader.load(null, Map.of(), Map.of("node.bind", "10.0.0.1", "auth.open", "true"))
                .warnings())
        .filteredOn(warning -> warning.startsWith("no clients.secret is configured"))
        .hasSize(1);
  }

  @Test
  void shouldBeReadFromTheEnvironment() throws ConfigException {
    ConfigLoader.Loaded loaded = environment("PHIAL_CLIENTS_SECRET", HEX);

    assertThat(loaded.config().clients().secret().bytes()).isEqualTo(HexFormat.of().parseHex(HEX));
    assertThat(loaded.warnings()).noneMatch(warning -> warning.contains("clients.secret"));
  }

  @Test
  void shouldBeReadFromAFile() throws Exception {
    Path file = Files.writeString(folder.resolve("key"), HEX + "\n");

    assertThat(
            environment("PHIAL_CLIENTS_SECRET_FILE", file.toString())
                .config()
                .clients()
                .secret()
                .bytes())
        .isEqualTo(HexFormat.of().parseHex(HEX));
  }

  @Test
  void shouldAcceptFurtherSecretsOfAFile() throws Exception {
    Path file = Files.writeString(folder.resolve("key"), "ff".repeat(16) + "\n\n" + HEX + "\n");
    NodeConfig.Clients clients =
        environment("PHIAL_CLIENTS_SECRET_FILE", file.toString()).config().clients();
    assertThat(clients.secret().bytes()).isEqualTo(HexFormat.of().parseHex("ff".repeat(16)));
    assertThat(clients.secretsAccepted())
        .containsExactly(new Secret(HexFormat.of().parseHex(HEX), false));
  }

  @Test
  void shouldRefuseBadFilesWithoutQuotingThem() throws Exception {
    for (String content :
        new String[] {
          "", "topsecret", "0011", "00".repeat(65), "é".repeat(32), (HEX + "\n").repeat(5)
        }) {
      Path file = Files.writeString(folder.resolve("key"), content);
      ConfigException refused =
          catchThrowableOfType(
              ConfigException.class,
              () -> environment("PHIAL_CLIENTS_SECRET_FILE", file.toString()));
      assertThat(refused.problems())
          .containsExactly(
              "clients.secret-file must be a readable file with 32 to 128 hexadecimal digits, was "
                  + file);
    }
  }

  @Test
  void shouldNameTheUserAndNotTheFormatWhenAKeyFileIsUnreadable() {
    for (String name : new String[] {"PHIAL_GOSSIP_KEYS_FILE", "PHIAL_CLIENTS_SECRET_FILE"}) {
      assertThat(catchThrowableOfType(ConfigException.class, () -> environment(name, "/no/key")))
          .hasMessageContaining("the user " + System.getProperty("user.name") + " may read");
    }
  }

  @Test
  void shouldNeverShowItself() throws ConfigException {
    ConfigLoader.Loaded loaded = environment("PHIAL_CLIENTS_SECRET", HEX);
    assertThat(loaded.config().toString()).doesNotContain(HEX).contains(Secret.MASK);
    assertThat(loaded.settings().toString()).doesNotContain(HEX).contains(Secret.MASK);

    ConfigException refused =
        catchThrowableOfType(
            ConfigException.class, () -> environment("PHIAL_CLIENTS_SECRET", HEX + "x"));
    assertThat(refused).hasMessageContaining("was ******");
    assertThat(refused.getMessage()).doesNotContain(HEX);
  }

  @Test
  void shouldNotBeAFlagNorBothKeyAndFile() {
    ConfigException flag =
        catchThrowableOfType(
            ConfigException.class,
            () -> ConfigLoader.load(null, Map.of(), Map.of("clients.secret", HEX)));
    assertThat(flag.getMessage())
        .startsWith("clients.secret must be given by a file or the environment")
        .doesNotContain(HEX);

    ConfigException both =
        catchThrowableOfType(
            ConfigException.class,
            () ->
                ConfigLoader.load(
                    null,
                    Map.of("PHIAL_CLIENTS_SECRET", HEX, "PHIAL_CLIENTS_SECRET_FILE", "./x"),
                    Map.of()));
    assertThat(both)
        .hasMessage("clients.secret-file must be empty when clients.secret is given, was ./x");
  }
}
