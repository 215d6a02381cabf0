package io.phial.node.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a command with {@link ProcessBuilder}, on systems other than Linux. The command gets the
 * three standard streams, and SIGTERM when Java shuts down.
 */
final class PortableWrapper implements Wrapper {
  /** A process that the command has left running may keep its output open. */
  private static final long REST_MILLIS_MAX = 500;

  /** Covers the report of the run. */
  private static final long REPORT_MILLIS_MAX = 15_000;

  @Override
  public WaitStatus run(
      List<String> command, Consumer<Map<String, String>> withhold, @Nullable OutputTail tail)
      throws NotStartedException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    withhold.accept(builder.environment());
    if (tail != null) {
      builder.redirectOutput(Redirect.PIPE).redirectError(Redirect.PIPE);
    }
    Process process;
    try {
      process = builder.start();
    } catch (IOException e) {
      throw new NotStartedException("it is missing or not executable", true);
    }
    Thread caller = Thread.currentThread();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(process, caller)));
    List<Thread> copiers =
        tail == null
            ? List.of()
            : List.of(
                Thread.startVirtualThread(() -> copy(process.getInputStream(), System.out, tail)),
                Thread.startVirtualThread(() -> copy(process.getErrorStream(), System.err, tail)));
    int code = process.waitFor();
    for (Thread copier : copiers) {
      copier.join(REST_MILLIS_MAX);
    }
    return WaitStatus.exited(code);
  }

  private static void stop(Process process, Thread caller) {
    // Process.destroy would also close the pipes of the output.
    if (process.isAlive() && process.toHandle().destroy()) {
      try {
        process.waitFor();
        caller.join(REPORT_MILLIS_MAX);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static void copy(InputStream source, PrintStream target, OutputTail tail) {
    byte[] chunk = new byte[8_192];
    try (source) {
      for (int count = source.read(chunk); count >= 0; count = source.read(chunk)) {
        tail.append(Arrays.copyOf(chunk, count));
        target.write(chunk, 0, count);
        if (target.checkError()) {
          throw new IOException("the file is full, or nobody reads it");
        }
      }
    } catch (IOException e) {
      tail.fail(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public int endLike(WaitStatus status) {
    return status.code();
  }
}
