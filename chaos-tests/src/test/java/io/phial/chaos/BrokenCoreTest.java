package io.phial.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.harness.Cluster;
import io.phial.harness.Tool;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Removes one safeguard from the core, and expects a shipped scenario to notice. */
class BrokenCoreTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          no vouching | member/NodeJudge | return best; | return -1; | flip-flop-link | wrongNodeSuspicions
          outages learned | phi/CalibratedModel | nowNanos - lastNanos <= limit | true | storm | victim at 55 s: suspected
          no stall guard for clients | registry/PauseAwareClock | nowNanos - dueNanos > stallNanos | false | frozen-node | wrongClient
          no stall guard for nodes | member/Membership | gap = nowNanos - lastInputNanos | gap = 0 | frozen-pair | wrongNodeSuspicions
          """)
  void shouldBeCaught(
      String what,
      String file,
      String right,
      String wrong,
      String scenario,
      String failure,
      @TempDir Path classes)
      throws Exception {
    Path source = Path.of("../detector/core/src/main/java/io/phial/core", file + ".java");
    assertThat(source).content().containsOnlyOnce(right);
    Path broken = classes.resolve(source.getFileName());
    Files.writeString(broken, Files.readString(source).replace(right, wrong));
    String[] options = {"-proc:none", "-d", classes.toString(), broken.toString()};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, options)).isZero();

    List<String> command = Cluster.javaCommand(Main.class, List.of("run", scenario));
    command.set(2, classes + File.pathSeparator + command.get(2));
    Tool.Result result = Tool.attempt(Duration.ofMinutes(3), command);
    assertThat(result.output()).as(what).containsPattern(failure + ".* NO\n");
    assertThat(result.exitCode()).isOne();
  }
}
