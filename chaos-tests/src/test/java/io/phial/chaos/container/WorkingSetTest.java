package io.phial.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WorkingSetTest {
  @Test
  void shouldSubtractInactiveFilePagesInBothCgroupVersions(@TempDir Path root) throws IOException {
    Path v1 = Files.createDirectories(root.resolve("memory/pod"));
    Files.writeString(v1.resolve("memory.usage_in_bytes"), "3145728\n");
    Files.writeString(v1.resolve("memory.stat"), "inactive_file 0\ntotal_inactive_file 1048576\n");
    Path v2 = Files.createDirectories(root.resolve("pod"));
    Files.writeString(v2.resolve("memory.current"), "5242880\n");
    Files.writeString(v2.resolve("memory.stat"), "active_file 7\ninactive_file 1048576\n");
    assertThat(WorkingSet.mebibytes(List.of("4:memory:/pod", "0::/pod"), root)).isEqualTo(2);
    assertThat(WorkingSet.mebibytes(List.of("0::/pod"), root)).isEqualTo(4);
  }
}
