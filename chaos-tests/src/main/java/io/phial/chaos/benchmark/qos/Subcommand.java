package io.phial.chaos.benchmark.qos;

import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** What {@code qos} and {@code record} share: progress messages and usage errors. */
abstract class Subcommand implements Callable<Integer> {
  @Spec private @Nullable CommandSpec spec;

  final CommandLine commandLine() {
    return Objects.requireNonNull(spec).commandLine();
  }

  final void say(String progress) {
    commandLine().getErr().append(progress).append('\n').flush();
  }

  final void require(boolean holds, String problem) {
    if (!holds) {
      throw usage(problem);
    }
  }

  final ParameterException usage(String problem) {
    return new ParameterException(commandLine(), problem);
  }
}
