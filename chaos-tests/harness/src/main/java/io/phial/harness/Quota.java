package io.phial.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A control group that limits the processor time of the processes in it. */
record Quota(Path group) {
  static final long PERIOD_MICROS = 100_000;
  private static final boolean IS_V1 = Files.exists(Path.of("/sys/fs/cgroup/cpu/tasks"));
  static final Path ROOT = Path.of(IS_V1 ? "/sys/fs/cgroup/cpu" : "/sys/fs/cgroup");
  private static final String PROCESSES = "cgroup.procs";
  private static final AtomicInteger GROUPS = new AtomicInteger();

  /** Creates an empty group that may run this long in each period. */
  static Quota open(long micros, Warden warden) throws IOException {
    if (!Files.isWritable(ROOT.resolve(PROCESSES))) {
      throw new IOException("throttle needs Linux, root and writable control groups in " + ROOT);
    }
    long pid = ProcessHandle.current().pid();
    Path group = ROOT.resolve("phial-" + pid + "-" + GROUPS.incrementAndGet() + "-cpu");
    // A group can be removed only after its killed processes have ended.
    warden.atExit(
        "g=" + group + "; for i in $(seq 50); do [ -d $g ] && ! rmdir $g && sleep 0.1; done");
    Files.createDirectory(group);
    if (IS_V1) {
      Files.writeString(group.resolve("cpu.cfs_period_us"), Long.toString(PERIOD_MICROS));
      Files.writeString(group.resolve("cpu.cfs_quota_us"), Long.toString(micros));
    } else {
      Files.writeString(ROOT.resolve("cgroup.subtree_control"), "+cpu");
      Files.writeString(group.resolve("cpu.max"), micros + " " + PERIOD_MICROS);
    }
    return new Quota(group);
  }

  void add(List<ProcessHandle> processes) throws IOException {
    for (ProcessHandle process : processes) {
      move(Long.toString(process.pid()), group);
    }
  }

  private static void move(String pid, Path to) throws IOException {
    try {
      Files.writeString(to.resolve(PROCESSES), pid);
    } catch (IOException e) {
      if (Files.exists(Path.of("/proc", pid))) {
        throw new IOException("cannot move process " + pid + " to " + to, e);
      }
    }
  }

  /** Moves the processes back to the group of this JVM, and removes this one. */
  void remove() throws IOException, InterruptedException {
    String prefix = IS_V1 ? "\\d+:(\\w+,)*cpu(,\\w+)*:/" : "0::/";
    Path home =
        Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
            .filter(line -> line.matches(prefix + ".*"))
            .map(line -> ROOT.resolve(line.replaceFirst(prefix, "")))
            .filter(Files::isDirectory)
            .findFirst()
            .orElse(ROOT);
    Tool.Check isRemoved =
        () -> {
          for (String pid : Files.readAllLines(group.resolve(PROCESSES))) {
            move(pid, home);
          }
          return group.toFile().delete();
        };
    if (!Tool.await(Duration.ofSeconds(10), isRemoved)) {
      throw new IOException("cannot remove the control group " + group);
    }
  }
}
