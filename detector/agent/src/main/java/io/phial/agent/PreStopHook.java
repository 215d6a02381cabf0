package io.phial.agent;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * The sidecar's preStop hook, which tells the agent that its pod is ending. It writes a file,
 * because that needs no port and also reaches an agent that is still starting.
 */
public final class PreStopHook {
  /** Names the file. Only a sidecar has this variable. */
  static final String VARIABLE = "PHIAL_AGENT_ENDING_FILE";

  private static final int PROCESSES_MAX = 8;

  private PreStopHook() {}

  /** Writes the file. */
  public static void main(String[] args) throws IOException {
    new FileOutputStream(System.getenv(VARIABLE)).close();
  }

  /**
   * Returns whether the hook has run, or is starting. On a saturated machine, a container that
   * requests little processor time may need many seconds to start a JVM.
   */
  static boolean hasBegun(String file) {
    return hasRun(file)
        || (!file.isEmpty() && isRunning(Path.of("/sys/fs/cgroup"), Path.of("/proc")));
  }

  /** Looks only at this container's processes, because a pod may see those of other pods. */
  static boolean isRunning(Path cgroup, Path proc) {
    Path ofVersion1 = cgroup.resolve("pids/cgroup.procs");
    try {
      List<String> pids =
          Files.readAllLines(
              Files.exists(ofVersion1) ? ofVersion1 : cgroup.resolve("cgroup.procs"));
      // Without a cgroup namespace, the list is that of the whole machine and may lack this
      // process.
      if (pids.size() < 2
          || pids.size() > PROCESSES_MAX
          || !pids.contains(Long.toString(ProcessHandle.current().pid()))) {
        return false;
      }
      for (String pid : pids) {
        String command =
            Files.readString(proc.resolve(pid).resolve("cmdline"), StandardCharsets.ISO_8859_1);
        if (command.endsWith("\0" + PreStopHook.class.getName() + "\0")) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      return false;
    }
  }

  /** An older file does not count: the kubelet also runs the hook before it rebuilds a pod. */
  static boolean hasRun(String file) {
    long writtenMillis = file.isEmpty() ? 0 : new File(file).lastModified();
    return writtenMillis > 0
        && Instant.ofEpochMilli(writtenMillis)
            .isAfter(ProcessHandle.current().info().startInstant().orElse(Instant.EPOCH));
  }
}
