package io.phial.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Without a time limit, curl waits for ever for a frozen node, and so does the job behind it. */
class CurlTimeLimitTest {
  private static final List<String> PLACES =
      List.of(
          "README.md",
          "docs",
          "helm",
          "image",
          "detector/release/systemd",
          "detector/node/src/main",
          "detector/agent/src/main",
          "cluster-demo/src/main");

  /** A command has options or an address. A sentence about curl has neither. */
  private static final Pattern COMMAND =
      Pattern.compile("\\bcurl +(-|['\"$]|https?:|localhost|\\d)[^|;\\n]*");

  @Test
  void shouldLimitEveryCurlThatIsPrintedOrDocumented() throws IOException {
    List<String> commands = new ArrayList<>();
    for (String place : PLACES) {
      try (Stream<Path> files = Files.walk(Path.of("../..", place))) {
        for (Path file : files.filter(CurlTimeLimitTest::isText).toList()) {
          COMMAND
              .matcher(Files.readString(file).replace("{@code curl", ""))
              .results()
              .map(MatchResult::group)
              .forEach(command -> commands.add(file + ": " + command));
        }
      }
    }
    assertThat(commands).hasSizeGreaterThan(40);
    assertThat(commands).filteredOn(line -> !line.matches(".* (-m|--max-time) \\d.*")).isEmpty();
  }

  private static boolean isText(Path file) {
    return file.toString().matches(".*\\.(md|txt|yaml|service|html|js|java|py)");
  }
}
