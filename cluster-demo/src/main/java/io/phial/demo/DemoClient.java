package io.phial.demo;

import io.phial.harness.ChildProcess;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A client in its own process, so it can be killed or paused individually. */
public final class DemoClient {
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(30);

  private final ChildProcess process;
  private final CompletableFuture<String> id;

  DemoClient(ChildProcess process, CompletableFuture<String> id) {
    this.process = process;
    this.id = id;
  }

  /**
   * Returns the client id. A plain TCP client is known by its address, so this waits until it has
   * connected.
   *
   * @throws DemoException when it does not connect in time
   */
  public String id() throws InterruptedException {
    try {
      return id.get(CONNECT_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException e) {
      throw new DemoException(process + " did not connect within " + CONNECT_LIMIT);
    }
  }

  /** Returns the client's process. */
  public ChildProcess process() {
    return process;
  }
}
