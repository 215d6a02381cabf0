package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartingHookTest {
  @Test
  void shouldSeeAHookThatHasNotWrittenItsFileButOnlyInItsOwnContainer(@TempDir Path dir)
      throws IOException {
    String self = Long.toString(ProcessHandle.current().pid());
    Files.writeString(Files.createDirectory(dir.resolve(self)).resolve("cmdline"), "java\0");
    Files.writeString(
        Files.createDirectory(dir.resolve("0")).resolve("cmdline"),
        "java\0io.phial.agent.PreStopHook\0");
    assertThat(PreStopHook.isRunning(dir, dir)).isFalse();
    Files.writeString(dir.resolve("cgroup.procs"), self + "\n");
    assertThat(PreStopHook.isRunning(dir, dir)).isFalse();
    Files.writeString(dir.resolve("cgroup.procs"), self + "\n0\n");
    assertThat(PreStopHook.isRunning(dir, dir)).isTrue();
  }
}
