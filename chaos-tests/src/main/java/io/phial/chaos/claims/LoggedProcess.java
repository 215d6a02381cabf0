package io.phial.chaos.claims;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.phial.Endpoint;
import io.phial.chaos.load.BenchLauncher;
import io.phial.demo.DemoCluster;
import io.phial.demo.DemoException;
import io.phial.harness.ChildProcess;
import io.phial.harness.Poll;
import io.phial.harness.Tool;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Consumer;

/** A child process and the lines that it has printed. Closing kills it. Thread-safe. */
public final class LoggedProcess implements AutoCloseable {
  /** How long to wait for something that normally takes seconds. */
  static final Duration LIMIT = Duration.ofMinutes(1);

  private final Deque<String> lines = new ConcurrentLinkedDeque<>();
  private final ChildProcess process;
  private final Path log;

  /** Starts a process that passes its output to the consumer. */
  @FunctionalInterface
  public interface Launcher {
    /** Starts the process. */
    ChildProcess start(Consumer<String> lines) throws IOException;
  }

  /** Starts a program whose standard error goes to this log. */
  public LoggedProcess(Path log, Launcher launcher) throws IOException {
    this.log = log;
    process = launcher.start(lines::add);
  }

  /** Starts a program that ends with the cluster. Aborts the test if it is not installed. */
  static LoggedProcess start(DemoCluster cluster, String name, List<String> command)
      throws IOException, InterruptedException {
    assumeInstalled(command.get(0));
    return new LoggedProcess(
        cluster.logs().resolve(name + ".log"), lines -> cluster.startChild(name, command, lines));
  }

  /** Starts the load generator for an hour. The options are separated by blanks. */
  static LoggedProcess bench(
      DemoCluster cluster, int heapMegabytes, List<Endpoint> nodes, String options)
      throws IOException, InterruptedException {
    List<String> args = List.of(("--duration=1h " + options).split(" ", -1));
    return start(cluster, "bench", BenchLauncher.command(heapMegabytes, nodes, args));
  }

  /** Aborts the test if the program is not installed. */
  public static void assumeInstalled(String program) throws IOException, InterruptedException {
    Tool.Result found = Tool.attempt(LIMIT, List.of("sh", "-c", "command -v \"$0\"", program));
    assumeTrue(found.exitCode() == 0, "this machine has no " + program);
  }

  /** Returns the process. */
  public ChildProcess process() {
    return process;
  }

  /** Returns the lines printed so far. The caller may remove some. */
  public Deque<String> lines() {
    return lines;
  }

  /** Returns the latest line that starts with the prefix. */
  Optional<String> latest(String prefix) {
    return lines.stream().filter(line -> line.startsWith(prefix)).reduce((older, newer) -> newer);
  }

  /** Returns the load generator's latest status, which is empty at first. */
  JsonObject status() {
    return new JsonObject(latest("{\"line\":\"status\"").orElse("{}"));
  }

  /** Says how long the load generator's clients have waited for answers, and for their turn. */
  public String delays() {
    return "round trips in ms: %s; beats sent late by: %s"
        .formatted(status().getValue("roundTripMs"), status().getValue("lateMs"));
  }

  /** Returns a counter of the load generator. */
  public long count(String field) {
    return status().getLong(field, 0L);
  }

  /** Waits until the load generator has this many registered clients. */
  void awaitRegistered(int clients, Duration limit) throws InterruptedException {
    await(clients + " registered clients", limit, () -> count("registered") == clients);
  }

  /** Waits for a condition. Fails on timeout, or if the process exits. */
  void await(String what, Duration limit, Poll.Question question) throws InterruptedException {
    boolean isInTime = Poll.until(limit, () -> !process.isRunning() || question.ask());
    checkRunning();
    assertTrue(
        isInTime, () -> "no " + what + "; last line of " + process + ": " + lines.peekLast());
  }

  /** Fails with the end of the log if the process has exited. */
  public void checkRunning() {
    if (!process.isRunning()) {
      try {
        String text = Files.readString(log);
        throw new DemoException(
            process + " exited: " + text.substring(Math.max(0, text.length() - 500)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public void close() {
    if (process.isRunning()) {
      List<ProcessHandle> children =
          ProcessHandle.of(process.pid()).stream().flatMap(ProcessHandle::descendants).toList();
      process.kill();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
