package io.phial.chaos.clients;

import io.phial.demo.DemoException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A snapshot of a JVM's memory, in bytes.
 *
 * @param heap live objects after a full GC
 * @param resident the resident set size
 */
record Memory(long heap, long resident) {
  private static final Pattern TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");
  private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s+(\\d+) kB");

  static Memory of(long pid) throws IOException, InterruptedException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Process asked =
        new ProcessBuilder(jcmd, Long.toString(pid), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String histogram = new String(asked.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    asked.waitFor();
    return new Memory(number(TOTAL, histogram), resident(pid));
  }

  /** Returns the resident set size of any process, in bytes. */
  static long resident(long pid) throws IOException {
    return number(RESIDENT, Files.readString(Path.of("/proc/" + pid + "/status"))) * 1024;
  }

  private static long number(Pattern pattern, String text) {
    Matcher found = pattern.matcher(text);
    if (!found.find()) {
      throw new DemoException("no " + pattern + " in the process statistics");
    }
    return Long.parseLong(found.group(1));
  }
}
