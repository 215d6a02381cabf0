package io.phial.node.process;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A call of posix_spawnp(3). Unlike {@link ProcessBuilder}, it passes on any descriptor, any bytes
 * and the state of the signals.
 *
 * @param rawEnvironment as in {@link Inheritance}
 * @param descriptors for each one that the new process gets, the one here that it is a copy of
 * @param ignoredSignals those that stay ignored if this process ignores them
 */
record Spawn(
    List<String> rawEnvironment,
    Map<Integer, Integer> descriptors,
    long ignoredSignals,
    long blockedSignals) {

  private static final int SETSIGDEF = 4;
  private static final int SETSIGMASK = 8;

  /** More than glibc and musl need for either structure. */
  private static final int STRUCTURE_BYTES = 1024;

  /** Other threads open sockets meanwhile, and Java does not mark those to close on exec. */
  private static final int DESCRIPTORS_SPARE = 256;

  /** Starts the command, and returns its process id. */
  int start(List<String> rawCommand) throws NotStartedException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment pid = arena.allocate(JAVA_INT);
      long actions = actions(arena);
      long attributes = attributes(arena);
      long environment = array(arena, rawEnvironment);
      int error = spawn(arena, pid, actions, attributes, rawCommand, environment);
      if (error == Libc.ENOEXEC) {
        // A shell runs a script without #! itself, and so does execvp(3).
        List<String> shell =
            Stream.concat(Stream.of("/bin/sh", "-c", "exec \"$@\"", "sh"), rawCommand.stream())
                .toList();
        error = spawn(arena, pid, actions, attributes, shell, environment);
      }
      Libc.call("posix_spawn_file_actions_destroy", actions);
      if (error != 0) {
        throw new NotStartedException(Libc.describe(error), error == Libc.ENOENT);
      }
      return pid.get(JAVA_INT, 0);
    }
  }

  private static int spawn(
      Arena arena,
      MemorySegment pid,
      long actions,
      long attributes,
      List<String> words,
      long environment) {
    long file = Libc.string(arena, words.getFirst());
    return Libc.call(
        "posix_spawnp", pid.address(), file, actions, attributes, array(arena, words), environment);
  }

  private long actions(Arena arena) {
    long actions = arena.allocate(STRUCTURE_BYTES, Long.BYTES).address();
    Libc.call("posix_spawn_file_actions_init", actions);
    descriptors.forEach((to, from) -> {
      if (!to.equals(from)) {
        Libc.call("posix_spawn_file_actions_adddup2", actions, from, to);
      }
    });
    int last = Inheritance.openDescriptors().reduce(0, Math::max) + DESCRIPTORS_SPARE;
    for (int number = 0; number <= last; number++) {
      if (!descriptors.containsKey(number)) {
        Libc.call("posix_spawn_file_actions_addclose", actions, number);
      }
    }
    return actions;
  }

  private long attributes(Arena arena) {
    long attributes = arena.allocate(STRUCTURE_BYTES, Long.BYTES).address();
    Libc.call("posix_spawnattr_init", attributes);
    Libc.call("posix_spawnattr_setflags", attributes, SETSIGDEF | SETSIGMASK);
    Libc.call("posix_spawnattr_setsigdefault", attributes, Libc.signalSet(arena, ~ignoredSignals));
    Libc.call("posix_spawnattr_setsigmask", attributes, Libc.signalSet(arena, blockedSignals));
    return attributes;
  }

  private static long array(Arena arena, List<String> rawTexts) {
    MemorySegment pointers = arena.allocate(JAVA_LONG, rawTexts.size() + 1L);
    for (int i = 0; i < rawTexts.size(); i++) {
      pointers.setAtIndex(JAVA_LONG, i, Libc.string(arena, rawTexts.get(i)));
    }
    return pointers.address();
  }
}
