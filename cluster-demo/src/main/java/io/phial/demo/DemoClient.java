package io.phial.demo;

import io.phial.harness.ChildProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A client in its own process, so it can be killed or paused individually. */
public final class DemoClient {
  /** The program that the client runs. */
  public enum Program {
    /** Plain TCP: sends {@code HEARTBEAT}, expects {@code ACK}; known by its address only. */
    SEED,
    /** A named UDP client with authenticated beats. */
    UDP
  }

  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(30);
  private static final String CONNECTED = "connected from ";

  private final Program program;
  private final CompletableFuture<String> id;
  private final CompletableFuture<ChildProcess> process = new CompletableFuture<>();

  private DemoClient(Program program, CompletableFuture<String> id) {
    this.program = program;
    this.id = id;
  }

  /** Creates a client that declares its id. */
  static DemoClient named(Program program, String id) {
    return new DemoClient(program, CompletableFuture.completedFuture(id));
  }

  /** Creates a client that the node identifies by source address. */
  static DemoClient anonymous(Program program) {
    return new DemoClient(program, new CompletableFuture<>());
  }

  /** The program that the client runs. */
  public Program program() {
    return program;
  }

  /**
   * Returns the client id. For an anonymous client, waits until it has connected.
   *
   * @throws DemoException when it does not connect in time
   */
  public String id() throws InterruptedException {
    try {
      return id.get(CONNECT_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException e) {
      throw new DemoException(process() + " did not connect within " + CONNECT_LIMIT);
    }
  }

  /** Returns the client's process. */
  public ChildProcess process() {
    return process.join();
  }

  void process(ChildProcess started) {
    process.complete(started);
  }

  /** Handles a line of the program's output. */
  void onLine(String line) {
    if (line.startsWith(CONNECTED)) {
      // A plain TCP client connects only once.
      boolean first = id.complete("tcp:" + line.substring(CONNECTED.length()).strip());
      assert first || program != Program.SEED;
    }
  }
}
