package io.phial.chaos.container;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads a container's memory as the kubelet does: its cgroup's usage minus inactive file pages. */
final class WorkingSet {
  private WorkingSet() {}

  /** Returns the working set for a process directory under /proc, in MiB; NaN if unreadable. */
  static double mebibytes(Path process) {
    try {
      return mebibytes(Files.readAllLines(process.resolve("cgroup")), Path.of("/sys/fs/cgroup"));
    } catch (IOException e) {
      return Double.NaN;
    }
  }

  /** Prefers cgroup v1, because a host with both versions accounts for memory there. */
  static double mebibytes(List<String> cgroups, Path root) throws IOException {
    boolean v1 = cgroups.stream().anyMatch(line -> line.contains(":memory:"));
    Path group =
        v1
            ? root.resolve("memory").resolve(after(".*:memory:/", cgroups))
            : root.resolve(after("0::/", cgroups));
    String usage = Files.readString(group.resolve(v1 ? "memory.usage_in_bytes" : "memory.current"));
    String inactive =
        after(
            v1 ? "total_inactive_file " : "inactive_file ",
            Files.readAllLines(group.resolve("memory.stat")));
    return (Long.parseLong(usage.strip()) - Long.parseLong(inactive)) / 1048576.0;
  }

  private static String after(String prefix, List<String> lines) throws IOException {
    return lines.stream()
        .filter(line -> line.matches(prefix + ".*"))
        .map(line -> line.replaceFirst(prefix, ""))
        .findFirst()
        .orElseThrow(() -> new IOException("no line starts with " + prefix));
  }
}
