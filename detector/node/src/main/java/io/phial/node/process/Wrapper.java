package io.phial.node.process;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Stands between a caller and one command. */
public interface Wrapper {
  /**
   * Returns a wrapper that owns this process: it takes over its signals and descriptors, and may
   * end it. Call it before the process opens any file or socket.
   *
   * @param arguments all that {@code main} got
   */
  static Wrapper ofProcess(List<String> arguments) {
    // Libc has the constants of these platforms.
    boolean isKnown =
        System.getProperty("os.name").equals("Linux")
            && Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"));
    return isKnown && Inheritance.isReadable()
        ? new LinuxWrapper(Inheritance.read(arguments))
        : portable();
  }

  /** Returns a wrapper that uses only Java's own API. */
  static Wrapper portable() {
    return new PortableWrapper();
  }

  /**
   * Runs the command until it ends.
   *
   * @param command some of the arguments of this process, in their order
   * @param withhold removes the variables that the command must not see
   * @param tail gets a copy of the command's output
   */
  WaitStatus run(
      List<String> command, Consumer<Map<String, String>> withhold, @Nullable OutputTail tail)
      throws NotStartedException, InterruptedException;

  /**
   * Dies of the signal that killed the command, if it can. Otherwise it returns the exit code. A
   * shell stops its loop after Ctrl-C only if its child has died of that signal.
   */
  int endLike(WaitStatus status);
}
