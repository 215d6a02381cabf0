package io.phial.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Tool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Needs a real process, because the C library reads {@code /etc/resolv.conf}. */
class NameServerIT {
  @Test
  void shouldFollowANewNameServerAndJudgeWhileItHangs(@TempDir Path dir) throws Exception {
    Path script = Path.of("src/test/resources/name-servers.py").toAbsolutePath();
    String phial = Path.of("../bin/phial").toAbsolutePath().toString();
    String command = DocumentedCommandsIT.ISOLATED + "python3 \"$0\" \"$1\"";
    DocumentedCommandsIT.assumeRunnable(command);

    Tool.Result result =
        Tool.attempt(
            Duration.ofMinutes(4),
            List.of("env", "-C", dir.toString(), "sh", "-c", command, script.toString(), phial));

    assertThat(result.exitCode()).as(result.output()).isZero();
  }
}
