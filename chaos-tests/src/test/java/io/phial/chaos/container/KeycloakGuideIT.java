package io.phial.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Tool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the Keycloak guide against a real Keycloak. {@code -Dphial.keycloak} gives the absolute path
 * of its distribution, {@code org.keycloak:keycloak-quarkus-dist:VERSION:tar.gz} in Maven Central.
 */
@EnabledIfSystemProperty(
    named = "phial.keycloak",
    matches = ".+",
    disabledReason = "needs -Dphial.keycloak")
class KeycloakGuideIT {
  static final String PAGE = "docs/guides/keycloak.md";
  private static final Duration LIMIT = Duration.ofMinutes(12);

  /** The reader's new token still works, and the client that it does not see is alive. */
  private static final String CHECKS =
      """
      once 'token reader; phial clients --token-file reader.token >seen; grep shop/web seen'
      grep bank/ seen && exit 1
      once 'account auditor "read:*"; token auditor'
      expect 'phial clients --token-file auditor.token' 'bank/db +ALIVE'
      """;

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void shouldBeatReadAndRotateByTheGuideAlone(@TempDir Path dir, @TempDir Path keycloak)
      throws Exception {
    String archive = System.getProperty("phial.keycloak");
    // Keycloak writes into its directory, so we must own the files.
    var unpack =
        List.of("tar", "-oxzf", archive, "--strip-components=1", "-C", keycloak.toString());
    assertThat(Tool.attempt(LIMIT, unpack).exitCode()).as("unpacking " + archive).isZero();
    Path phial = Path.of("../bin").toAbsolutePath();
    DocumentedCommandsIT.run(
        PAGE,
        dir,
        LIMIT,
        CHECKS,
        "PATH=" + phial + ":" + keycloak.resolve("bin") + ":" + System.getenv("PATH"),
        // Otherwise kcadm.sh saves its login in the user's home.
        "KC_OPTS=-Duser.home=" + dir + " -XX:TieredStopAtLevel=1");
  }
}
