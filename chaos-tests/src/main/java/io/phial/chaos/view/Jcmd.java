package io.phial.chaos.view;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.phial.harness.Tool;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Runs {@code jcmd} against another JVM. */
final class Jcmd {
  private static final Pattern USED = Pattern.compile("total \\d+K, used (\\d+)K");

  private Jcmd() {}

  /** Returns the command's output. */
  static String run(long pid, String command) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    return Tool.run(jcmd.toString(), Long.toString(pid), command);
  }

  /** Returns the heap in use after a full GC, which pauses the JVM. */
  static double liveMegabytes(long pid) throws IOException, InterruptedException {
    run(pid, "GC.run");
    String info = run(pid, "GC.heap_info");
    long kilobytes = USED.matcher(info).results().mapToLong(m -> Long.parseLong(m.group(1))).sum();
    assertTrue(kilobytes > 0, "jcmd printed no heap size: " + info);
    return kilobytes / 1024.0;
  }
}
