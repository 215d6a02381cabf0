package io.phial.client.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.phial.Transport;
import io.phial.client.Phial;
import io.phial.client.watch.PhialWatcher;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CredentialsTest {
  @Test
  void shouldFollowASwappedLinkAndBridgeGaps(@TempDir Path volume) throws IOException {
    Path data = volume.resolve("..data");
    Path file = Files.createSymbolicLink(volume.resolve("token"), data.resolve("token"));
    Credentials credentials = Credentials.NONE.withTokenFile(file);
    assertThatThrownBy(credentials::token).hasMessageContaining(file + ": it is missing");
    for (String token : List.of("first", "second")) {
      Files.createSymbolicLink(data, Files.createDirectory(volume.resolve(token)));
      Files.writeString(data.resolve("token"), token + "\n");
      assertThat(credentials.token()).isEqualTo(token);
      Files.writeString(file, "");
      assertThat(credentials.token()).isEqualTo(token);
      Files.delete(data);
      assertThat(credentials.token()).isEqualTo(token);
    }
  }

  @Test
  void shouldNotFallBackToTheCertificatesOfTheJdk(@TempDir Path volume) throws IOException {
    Credentials credentials = Credentials.NONE.withCaFile(Files.createFile(volume.resolve("ca")));
    assertThatThrownBy(credentials::tlsContext).hasMessageContaining("no certificate");
  }

  @Test
  void shouldRejectMisplacedTokensWithoutShowingThem() {
    assertThatThrownBy(() -> Credentials.NONE.withToken("secret\nBYE"))
        .hasMessageNotContaining("secret");
    assertThatThrownBy(() -> Credentials.NONE.withTokenFile(Path.of("eyJa.b.secret")))
        .hasMessageNotContaining("secret");
  }

  @Test
  void shouldWarnOnceAndOnlyOffLoopback() throws IOException {
    List<String> warnings = new ArrayList<>();
    Credentials credentials = Credentials.warningTo(warnings::add).withToken("t");
    credentials.warnIfExposed(InetAddress.getLoopbackAddress());
    credentials.warnIfExposed(InetAddress.getByAddress(new byte[] {10, 0, 0, 1}));
    credentials.warnIfExposed(InetAddress.getByAddress(new byte[] {10, 0, 0, 2}));
    assertThat(warnings).singleElement().asString().contains("unencrypted to 10.0.0.1");
  }

  @Test
  void shouldRejectOptionsThatWouldDropProtection() {
    assertThatThrownBy(() -> Phial.connect("a", "tls://a:1", "b:1")).hasMessageContaining("b:1");
    assertThatThrownBy(() -> PhialWatcher.connect("http://b:1", "https://a:1"))
        .hasMessageContaining("b:1");
    Phial.Builder udp = Phial.builder().id("a").transport(Transport.UDP);
    assertThatThrownBy(udp.nodes("tls://a:1")::connect).hasMessageContaining("TCP for tls://");
    assertThatThrownBy(udp.nodes("a:1").token("t")::connect).hasMessageContaining("session URLs");
  }
}
