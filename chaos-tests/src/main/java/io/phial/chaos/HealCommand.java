package io.phial.chaos;

import io.phial.harness.Leftovers;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code phial-chaos heal}: cleans up after a killed harness. */
@Command(
    name = "heal",
    mixinStandardHelpOptions = true,
    description = {
      "Removes the processes, containers, namespaces and control groups that a killed test has left.",
      "Tests that still run are not affected."
    })
final class HealCommand implements Callable<Integer> {
  @Spec private @Nullable CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<String> removed = Leftovers.remove();
    PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
    (removed.isEmpty() ? List.of("nothing was left") : removed).forEach(out::println);
    out.flush();
    return 0;
  }
}
