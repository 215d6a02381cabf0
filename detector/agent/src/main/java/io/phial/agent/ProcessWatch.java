package io.phial.agent;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Watches a process in the same PID namespace through {@code /proc}; see proc(5), "stat", fields 3
 * (state), 5 (group), 9 (flags), 22 (start time) and 52 (exit code). Picks the oldest process with
 * the given name, and uses its start time to detect PID reuse. When that process exits, the watch
 * follows a successor that was already running.
 */
final class ProcessWatch implements ProgramWatch {
  private static final int STATE = 0;
  private static final int GROUP = 2;
  private static final int FLAGS = 6;
  private static final int START_TIME = 19;
  private static final int EXIT_CODE = 49;
  private static final Set<Integer> STOP_SIGNALS = Set.of(2, 15);
  private static final long PF_FORKNOEXEC = 0x40;
  private static final long TICK_NANOS = 10_000_000;
  private static final WatchResult STILL_THERE = WatchResult.alive("has not exited", 0);
  private static final String FLAG = AgentOption.PROCESS.flag();

  private final Path proc;
  private final String name;
  private final long ownPid;
  private @Nullable ProcessInfo seen;
  private long seenNanos;

  /** The open stat file of {@link #seen}. It fails after the exit, even if the PID is reused. */
  private @Nullable RandomAccessFile statFile;

  private ProcessExit exit = ProcessExit.UNKNOWN;

  /** Has room for the PID, the name and the state. */
  private final byte[] statStart = new byte[96];

  /** A process, identified by PID and start time. A forked one still runs its parent's code. */
  private record ProcessInfo(long pid, long startTicks, String group, boolean forked) {}

  /**
   * Creates the watch.
   *
   * @param proc where the proc file system is mounted
   * @param name the base name of the program or of one of its arguments, as in {@code app.jar}
   * @param ownPid the agent's PID, which never matches
   */
  ProcessWatch(Path proc, String name, long ownPid) {
    this.proc = proc;
    this.name = name;
    this.ownPid = ownPid;
  }

  @Override
  public WatchResult look() {
    if (seen == null) {
      follow(find(any -> true));
      seenNanos = System.nanoTime();
    }
    return check();
  }

  @Override
  public WatchResult glance() {
    if (!isStillThere()) {
      return check();
    }
    seenNanos = System.nanoTime();
    return STILL_THERE;
  }

  // Opening and splitting the file for each quick check cost about a millicore more.
  private boolean isStillThere() {
    if (statFile == null) {
      return false;
    }
    try {
      statFile.seek(0);
      int end = statFile.read(statStart) - 3;
      while (end >= 0 && statStart[end] != ')') {
        end--;
      }
      return end >= 0 && statStart[end + 2] != 'Z' && statStart[end + 2] != 'X';
    } catch (IOException e) {
      return false;
    }
  }

  private void follow(@Nullable ProcessInfo next) {
    seen = next;
    exit.close();
    // The numbers in another directory are not those of this PID namespace.
    exit =
        next == null || !proc.equals(Path.of("/proc"))
            ? ProcessExit.UNKNOWN
            : ProcessExit.of(next.pid);
    try {
      if (statFile != null) {
        statFile.close();
      }
      statFile =
          next == null
              ? null
              : new RandomAccessFile(proc.resolve(next.pid + "/stat").toFile(), "r");
    } catch (IOException e) {
      // Each quick check is a full check then.
      statFile = null;
    }
  }

  private WatchResult check() {
    ProcessInfo known = seen;
    return known == null ? WatchResult.absent("no process " + name) : judge(known);
  }

  private WatchResult judge(ProcessInfo known) {
    List<String> stat = stat(known.pid);
    boolean same =
        stat.size() > START_TIME
            && stat.get(START_TIME).equals(Long.toString(known.startTicks))
            && !"ZX".contains(stat.get(STATE));
    if (!same) {
      ProcessInfo next = successorOf(known);
      WatchResult end = next == null ? ended(known, stat) : null;
      follow(next);
      return end != null ? end : check();
    }
    seenNanos = System.nanoTime();
    if ("Tt".contains(stat.get(STATE))) {
      return WatchResult.silent("process " + known.pid + " is stopped");
    }
    return WatchResult.alive("process " + known.pid, known.startTicks);
  }

  /** SIGINT and SIGTERM ask for a stop. Shells and Java then exit with 128 plus the signal. */
  private WatchResult ended(ProcessInfo old, List<String> stat) {
    String process = "process " + old.pid + " (" + name + ")";
    int status = zombieStatus(old, stat);
    status = status != 0 ? status : exit.status().orElse(0);
    int signal = status & 0x7f;
    int code = status >> 8;
    if (status == 0 || STOP_SIGNALS.contains(signal) || STOP_SIGNALS.contains(code - 128)) {
      return WatchResult.gone(process + " is gone");
    }
    return WatchResult.crashed(
        process + (signal == 0 ? " exited with code " + code : " was killed by signal " + signal));
  }

  /** Returns 0 unless the process waits for its parent, and the agent has the right to trace it. */
  private static int zombieStatus(ProcessInfo old, List<String> stat) {
    return stat.size() > EXIT_CODE && stat.get(START_TIME).equals(Long.toString(old.startTicks))
        ? Integer.parseInt(stat.get(EXIT_CODE))
        : 0;
  }

  // Two kinds of process must not hide a crash: one that a supervisor started after the exit, and a
  // worker that the old process left behind.
  private @Nullable ProcessInfo successorOf(ProcessInfo old) {
    long aliveTicks = uptimeTicks() - (System.nanoTime() - seenNanos) / TICK_NANOS - 1;
    return find(
        next -> next.startTicks < aliveTicks && !(next.forked && next.group.equals(old.group)));
  }

  private long uptimeTicks() {
    try {
      String seconds = Files.readString(proc.resolve("uptime")).split(" ", -1)[0];
      return Math.round(Double.parseDouble(seconds) * 1e9 / TICK_NANOS);
    } catch (IOException | NumberFormatException e) {
      // No process counts as a successor then.
      return 0;
    }
  }

  private @Nullable ProcessInfo find(Predicate<ProcessInfo> eligible) {
    ProcessInfo oldest = null;
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(proc, "[0-9]*")) {
      for (Path entry : entries) {
        ProcessInfo candidate = candidate(Long.parseLong(entry.getFileName().toString()));
        if (candidate != null
            && eligible.test(candidate)
            && (oldest == null || candidate.startTicks < oldest.startTicks)) {
          oldest = candidate;
        }
      }
    } catch (IOException | NumberFormatException e) {
      // Without a readable proc file system, the check reports the process as absent.
      return null;
    }
    return oldest;
  }

  private @Nullable ProcessInfo candidate(long pid) {
    if (pid == ownPid || !isNamed(pid)) {
      return null;
    }
    List<String> stat = stat(pid);
    if (stat.size() <= START_TIME || "ZX".contains(stat.get(STATE))) {
      return null;
    }
    boolean forked = (Long.parseLong(stat.get(FLAGS)) & PF_FORKNOEXEC) != 0;
    return new ProcessInfo(pid, Long.parseLong(stat.get(START_TIME)), stat.get(GROUP), forked);
  }

  private boolean isNamed(long pid) {
    String before = "";
    for (String argument : read(pid, "cmdline").split("\0", -1)) {
      // Ignore the value of --process, or the agent's own launcher would match.
      boolean watches = before.equals(FLAG) || argument.startsWith(FLAG + "=");
      if (!watches && argument.substring(argument.lastIndexOf('/') + 1).equals(name)) {
        return true;
      }
      before = argument;
    }
    return read(pid, "comm").strip().equals(name);
  }

  /** Returns the stat fields from the third on. The second may contain spaces and parentheses. */
  private List<String> stat(long pid) {
    String text = read(pid, "stat");
    int end = text.lastIndexOf(')');
    return end < 0 ? List.of() : Arrays.asList(text.substring(end + 1).strip().split(" ", -1));
  }

  private String read(long pid, String file) {
    try {
      byte[] bytes = Files.readAllBytes(proc.resolve(Long.toString(pid)).resolve(file));
      return new String(bytes, StandardCharsets.UTF_8);
    } catch (IOException e) {
      // The process exited between two reads.
      return "";
    }
  }
}
