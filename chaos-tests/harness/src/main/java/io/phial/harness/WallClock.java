package io.phial.harness;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** A member's wall clock: libfaketime adds the offset that it reads from a file. */
record WallClock(Path library, Path file) {
  private static final String LIBRARY = "faketime/libfaketimeMT.so.1";

  static WallClock open(Path file) throws IOException {
    String machine = System.getProperty("os.arch").replace("amd64", "x86_64");
    Path library =
        Stream.of("/usr/lib/" + machine + "-linux-gnu", "/usr/lib64", "/usr/lib", "/usr/local/lib")
            .map(directory -> Path.of(directory, LIBRARY))
            .filter(Files::exists)
            .findFirst()
            .orElseThrow(() -> new IOException("clock jumps need Linux and libfaketime"));
    WallClock clock = new WallClock(library, file.toAbsolutePath());
    clock.set(Duration.ZERO);
    return clock;
  }

  Map<String, String> environment() {
    return Map.of(
        "LD_PRELOAD", library.toString(),
        "FAKETIME_TIMESTAMP_FILE", file.toString(),
        "FAKETIME_CACHE_DURATION", "0",
        "FAKETIME_DONT_FAKE_MONOTONIC", "1",
        // With this workaround for old C libraries, a JVM's timed waits return at once.
        "FAKETIME_FORCE_MONOTONIC_FIX", "0",
        "NO_FAKE_STAT", "1");
  }

  /** Overwrites the file with text of a fixed length, so that no reader finds it empty. */
  void set(Duration offset) throws IOException {
    String seconds = String.format(Locale.ROOT, "%+020.3f\n", offset.toMillis() / 1e3);
    Files.writeString(file, seconds, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  /** Returns the shell command that removes the shared memory of a killed program's library. */
  static String cleanup(long pid) {
    return "rm -f /dev/shm/*faketime_*_" + pid;
  }

  static boolean isLoadedBy(ProcessHandle process) {
    try {
      return Files.readString(Path.of("/proc/" + process.pid() + "/maps"), ISO_8859_1)
          .contains(LIBRARY);
    } catch (IOException e) {
      return false; // it has exited
    }
  }
}
