package io.phial.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.membership.wire.KeyRing;
import io.phial.node.config.ConfigLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code phial keygen}. */
class KeygenTest {
  @TempDir Path folder;

  private final CommandLineFixture phial = new CommandLineFixture();

  @Test
  void shouldPrintYamlThatANodeTakes() throws Exception {
    assertThat(phial.run("keygen", "--key-id", "42")).isZero();
    Path yaml = Files.writeString(folder.resolve("phial.yaml"), phial.out.toString());
    KeyRing keys = ConfigLoader.load(yaml, Map.of(), Map.of()).config().gossip().keys();
    assertThat(keys).isNotNull();
    assertThat(keys.ids()).containsExactly(42);
    assertThat(keys.clusterId()).hasSize(32);
    CommandLineFixture again = new CommandLineFixture();
    assertThat(again.run("keygen", "--key-id", "42", "--bits", "128")).isZero();
    assertThat(again.out.toString()).isNotEqualTo(phial.out.toString());
  }

  @Test
  void shouldAddToAFileForItsOwnerOnly() throws Exception {
    Path file = folder.resolve("keys");
    assertThat(phial.run("keygen", "--key-id", "1", "--file", file.toString())).isZero();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    String first = Files.readString(file);
    Files.writeString(file, "# ours\n" + first.strip());
    assertThat(phial.run("keygen", "--bits", "128", "--file", file.toString())).isZero();
    KeyRing both = KeyRing.parse(Files.readString(file));
    assertThat(both.usedId()).isEqualTo(1);
    assertThat(both.ids()).hasSize(2).doesNotHaveDuplicates();
    assertThat(Files.readString(file)).startsWith("# ours\n" + first);
    assertThat(both.clusterId()).isEqualTo(KeyRing.parse(first).clusterId()).isNotEmpty();
    assertThat(phial.out.toString())
        .doesNotContain(first.strip().substring(3))
        .contains("keys-file:");
    assertThat(phial.run("keygen", "--key-id", "1", "--file", file.toString())).isEqualTo(2);
    Files.writeString(file, "no key");
    assertThat(phial.run("keygen", "--file", file.toString())).isEqualTo(1);
    assertThat(Files.readString(file)).isEqualTo("no key");
    try (var files = Files.list(folder)) {
      assertThat(files).containsExactly(file);
    }
  }

  @Test
  void shouldAddOnlyTheMissingIdOfTheCluster() throws Exception {
    String key = "7: AAECAwQFBgcICQoLDA0ODw==";
    Path file = Files.writeString(folder.resolve("keys"), key);
    assertThat(phial.run("keygen", "--file", file.toString())).isZero();
    KeyRing ring = KeyRing.parse(Files.readString(file));
    assertThat(ring.ids()).containsExactly(7);
    assertThat(ring.clusterId()).hasSize(32);
    assertThat(phial.out.toString())
        .contains("No key was added")
        .doesNotContain("AAEC")
        .doesNotContain(ring.clusterId());
  }

  @Test
  void shouldKeepTheOwnerAndGroupOfAFile() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Path file = folder.resolve("keys");
    assertThat(phial.run("keygen", "--file", file.toString())).isZero();
    Files.setAttribute(file, "unix:uid", 1);
    Files.setAttribute(file, "unix:gid", 2);
    assertThat(phial.run("keygen", "--file", file.toString())).isZero();
    assertThat(Files.readAttributes(file, "unix:uid,gid")).isEqualTo(Map.of("uid", 1, "gid", 2));
  }

  @Test
  void shouldSayHowToKeepASigningKey() throws Exception {
    Files.createFile(folder.resolve("jwks.json"));
    assertThat(phial.run("keygen", "--tokens", folder.toString())).isOne();
    assertThat(phial.err.toString()).contains("leave out --tokens");
  }

  @Test
  void shouldRefuseOddKeys() {
    for (List<String> wrong :
        List.of(List.of("--bits", "192"), List.of("--key-id", "0"), List.of("--key-id", "256"))) {
      CommandLineFixture asked = new CommandLineFixture();
      assertThat(asked.run("keygen", wrong.get(0), wrong.get(1))).isEqualTo(2);
      assertThat(asked.err.toString()).contains(wrong.get(0) + " must be");
    }
  }
}
