package io.phial.node.cli;

import io.phial.node.ingress.Payloads;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Passes on the output of a command, as {@code tee} does, and remembers its end. Thread-safe.
 *
 * <p>It uses named pipes where it can. Java closes its own pipes when the command exits, and
 * SIGPIPE would then end each process that the command has left running.
 */
final class OutputTail {
  /** A process that the command has left running may keep its output open. */
  private static final long REST_MILLIS_MAX = 500;

  private final List<Thread> copiers = new ArrayList<>();
  private byte[] end = {};
  private volatile String failure = "";

  /** Starts the command with its output going through this tail. Call once. */
  Process start(ProcessBuilder command) throws IOException, InterruptedException {
    Path pipes = namedPipes();
    if (pipes == null) {
      Process process = command.redirectOutput(Redirect.PIPE).redirectError(Redirect.PIPE).start();
      follow(process::getInputStream, FileDescriptor.out);
      follow(process::getErrorStream, FileDescriptor.err);
      return process;
    }
    File out = pipes.resolve("out").toFile();
    File err = pipes.resolve("err").toFile();
    try {
      follow(() -> new FileInputStream(out), FileDescriptor.out);
      follow(() -> new FileInputStream(err), FileDescriptor.err);
      return command.redirectOutput(out).redirectError(err).start();
    } finally {
      Files.delete(out.toPath());
      Files.delete(err.toPath());
      Files.delete(pipes);
    }
  }

  /** Returns a new directory with the pipes out and err, or null if this system cannot make it. */
  private static @Nullable Path namedPipes() throws InterruptedException {
    try {
      Path directory = Files.createTempDirectory("phial-run");
      directory.toFile().deleteOnExit();
      Process mkfifo =
          new ProcessBuilder("mkfifo", "out", "err").directory(directory.toFile()).start();
      return mkfifo.waitFor() == 0 && !System.getProperty("os.name").startsWith("Windows")
          ? directory
          : null;
    } catch (IOException e) {
      return null;
    }
  }

  private void follow(Callable<InputStream> source, FileDescriptor target) {
    Thread copier = new Thread(() -> copy(source, new FileOutputStream(target)));
    copier.setDaemon(true);
    copiers.add(copier);
    copier.start();
  }

  private void copy(Callable<InputStream> source, OutputStream out) {
    byte[] chunk = new byte[8_192];
    try (InputStream in = source.call()) {
      for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
        keep(chunk, count);
        out.write(chunk, 0, count);
      }
    } catch (Exception e) {
      // If nobody reads any more, the closed pipe tells the command, as it would without Phial.
      if (!String.valueOf(e.getMessage()).contains("Broken pipe")) {
        failure = "cannot write its output: " + e.getMessage();
      }
    }
  }

  private synchronized void keep(byte[] chunk, int count) {
    byte[] both = Arrays.copyOf(end, end.length + count);
    System.arraycopy(chunk, 0, both, end.length, count);
    end = Arrays.copyOfRange(both, Math.max(0, both.length - Payloads.LOG_BYTES), both.length);
  }

  /** Waits briefly for the rest of the output of a command that has exited. */
  void settle() throws InterruptedException {
    for (Thread copier : copiers) {
      copier.join(REST_MILLIS_MAX);
    }
  }

  synchronized String text() {
    return new String(end, StandardCharsets.UTF_8);
  }

  /** Says why output was lost, which the command itself cannot know. Empty if none was. */
  String failure() {
    return failure;
  }

  /** Waits until all output has been passed on. */
  void awaitEnd() throws InterruptedException {
    for (Thread copier : copiers) {
      copier.join();
    }
  }
}
