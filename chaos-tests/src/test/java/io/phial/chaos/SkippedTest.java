package io.phial.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SkippedTest {
  @Test
  void shouldListWhatThisBuildSkipped(@TempDir Path root) throws Exception {
    Files.writeString(
        Files.createDirectory(root.resolve(".mvn")).resolve("slow-tests"), "# waits\np/A\n\np/B\n");
    Files.writeString(
        Files.createDirectories(root.resolve("a/b/target/surefire-reports")).resolve("TEST-A.xml"),
        """
        <testsuite name="p.A">
          <testcase classname="p.A" name="ran"/>
          <testcase classname="p.A" name="off"><skipped message="needs Linux"/></testcase>
          <testcase classname="p.A" name="aborted(Path)">
            <skipped>org.opentest4j.TestAbortedException: Assumption failed: needs curl
              at p.A</skipped>
          </testcase>
        </testsuite>
        """);

    assertThat(Skipped.byReason(root, 0))
        .isEqualTo(
            Map.of(
                "needs Linux", Set.of("A.off"),
                "needs curl", Set.of("A.aborted"),
                "slow (add -Pslow): waits", Set.of("B")));
    assertThat(Skipped.byReason(root, Long.MAX_VALUE).values()).containsExactly(Set.of("A", "B"));
  }
}
