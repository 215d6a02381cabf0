package io.phial.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.agent.WatchResult.State;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
@EnabledOnOs(OS.LINUX)
class ExitStatusTest {
  @ParameterizedTest
  @CsvSource({
    "exit 3,CRASHED,exited with code 3",
    "kill -KILL $$,CRASHED,was killed by signal 9",
    "exit 0,GONE,is gone",
    "exit 143,GONE,is gone",
    "kill -TERM $$,GONE,is gone"
  })
  void shouldKnowHowAProcessEndedAfterItsParentHasCollectedIt(
      String end, State state, String detail) throws Exception {
    int[] kernel =
        Stream.of(System.getProperty("os.version").split("\\D+", 3))
            .limit(2)
            .mapToInt(Integer::parseInt)
            .toArray();
    assumeTrue(Arrays.compare(kernel, new int[] {6, 15}) >= 0, "needs Linux 6.15");
    String name = UUID.randomUUID().toString();
    Process program = new ProcessBuilder("sh", "-c", "echo; read line; " + end, name).start();
    assertThat(program.getInputStream().read()).isEqualTo('\n');
    var watch = new ProcessWatch(Path.of("/proc"), name, 0);
    assertThat(watch.look().state()).isEqualTo(State.ALIVE);

    program.getOutputStream().close();
    program.waitFor();

    WatchResult seen = watch.glance();
    assertThat(seen.detail()).endsWith(detail);
    assertThat(seen.state()).isEqualTo(state);
  }
}
