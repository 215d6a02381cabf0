package io.phial.harness;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Cleans up after a harness that was killed together with its {@link Warden}. Needs Linux. */
public final class Leftovers {
  private static final Pattern MARK =
      Pattern.compile("(?:^|\0)" + Warden.MARK_VARIABLE + "=([0-9]{1,9})\\.");
  private static final Pattern NAME = Pattern.compile("phial-(\\d{1,9})-\\d+-\\w+(-net)?");

  private Leftovers() {}

  /**
   * Removes the containers, processes, namespaces and control groups of harnesses that no longer
   * run.
   *
   * @return a line for each
   */
  public static List<String> remove() throws IOException, InterruptedException {
    List<String> removed = new ArrayList<>();
    Container.sweep().forEach(name -> removed.add("removed container " + name));
    for (ProcessHandle process : ProcessHandle.allProcesses().toList()) {
      String program = process.info().command().orElse("unknown");
      if (isOrphan(process) && process.destroyForcibly()) {
        Tool.run("sh", "-c", WallClock.cleanup(process.pid()));
        removed.add("killed process " + process.pid() + " (" + program + ")");
      }
    }
    if (Files.isWritable(Path.of("/run/netns"))) {
      NetLab.sweep().forEach(name -> removed.add("removed network namespace " + name));
    }
    for (Path group : orphans(Quota.ROOT)) {
      new Quota(group).remove();
      removed.add("removed control group " + group);
    }
    for (Path sockets : orphans(Delay.ROOT)) {
      Tool.run("rm", "-rf", sockets.toString());
      removed.add("removed directory " + sockets);
    }
    return removed;
  }

  private static List<Path> orphans(Path directory) throws IOException {
    if (!Files.isWritable(directory)) {
      return List.of();
    }
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(path -> isOrphan(String.valueOf(path.getFileName()))).toList();
    }
  }

  /** True if a harness has given this name to something, and no longer runs. */
  static boolean isOrphan(String name) {
    Matcher owner = NAME.matcher(name);
    return owner.matches() && ProcessHandle.of(Long.parseLong(owner.group(1))).isEmpty();
  }

  private static boolean isOrphan(ProcessHandle process) {
    Path proc = Path.of("/proc", Long.toString(process.pid()));
    try {
      Matcher mark = MARK.matcher(Files.readString(proc.resolve("environ"), ISO_8859_1));
      // A harness in a container has a process id that means nothing here.
      return mark.find()
          && Files.isSameFile(proc.resolve("ns/pid"), Path.of("/proc/self/ns/pid"))
          && ProcessHandle.of(Long.parseLong(mark.group(1))).isEmpty();
    } catch (IOException e) {
      return false; // it has exited or belongs to another user
    }
  }
}
