package io.phial.agent;

import io.phial.common.DurationText;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Watches a local port. Within the timeout, the port must accept a connection and, if a path is
 * set, pass the {@link HttpCheck}.
 *
 * <p>A refused connection on a port that worked before is stronger evidence than a timeout, because
 * it comes from the kernel. A second check confirms it.
 */
final class PortWatch implements ProgramWatch {
  private static final long CONFIRM_MILLIS = 100;

  // Short, because the same thread checks the process.
  private static final int STAY_OPEN_MILLIS = 50;

  private final int port;
  private final @Nullable HttpCheck http;
  private final Duration timeout;
  private final boolean refusedIsGone;
  private final PodProbe probe;
  private final PodProbe.Call call;
  private SharedCall<WatchResult> calls = new SharedCall<>();
  private boolean served;

  /**
   * Creates the watch.
   *
   * @param path begins with a slash; null for a plain connection
   * @param refusedIsGone whether a refused connection, after good ones, means that the program is
   *     gone
   * @param probe the probe of the pod whose way of calling the port to copy
   */
  PortWatch(
      int port, @Nullable String path, Duration timeout, boolean refusedIsGone, PodProbe probe) {
    this.probe = probe;
    this.port = port;
    this.http = path == null ? null : new HttpCheck(port, path, probe);
    this.timeout = timeout;
    this.refusedIsGone = refusedIsGone;
    this.call = new PodProbe.Call(port, path, timeout, probe);
  }

  /**
   * If both make the same call, they never make it at once. A program that answers one request at a
   * time could otherwise miss the timeout of its probe because of the agent.
   */
  void shareCallsWith(PortWatch other) {
    if (call.equals(other.call)) {
      calls = other.calls;
    }
  }

  @Override
  public WatchResult look() {
    WatchResult seen = calls.get(this::ask);
    if (seen.is(WatchResult.State.ALIVE)) {
      served = true;
      return seen;
    }
    if (!seen.is(WatchResult.State.ABSENT) || !served) {
      return seen;
    }
    if (!refusedIsGone) {
      return WatchResult.silent(seen.detail());
    }
    pause();
    if (!calls.get(this::ask).is(WatchResult.State.ABSENT)) {
      return WatchResult.silent("port " + port + " was briefly closed");
    }
    served = false;
    return WatchResult.gone("nothing is listening on port " + port + " any more");
  }

  private static void pause() {
    try {
      Thread.sleep(CONFIRM_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Probes the port. Returns ABSENT if the connection is refused. */
  private WatchResult ask() {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try {
      return http == null ? connect(deadlineNanos) : http.run(deadlineNanos);
    } catch (ConnectException e) {
      return WatchResult.absent("nothing is listening on port " + port);
    } catch (SocketTimeoutException e) {
      return WatchResult.silent(
          "no answer on port " + port + " within " + DurationText.exact(timeout));
    } catch (IOException e) {
      return WatchResult.silent("the connection to port " + port + " broke");
    }
  }

  /** A proxy without a backend accepts a connection and closes it. That passes only the kubelet. */
  private WatchResult connect(long deadlineNanos) throws IOException {
    try (CheckSocket socket = CheckSocket.open(probe.calledHost(), port, deadlineNanos)) {
      return (!probe.host().isEmpty() || socket.staysOpen(STAY_OPEN_MILLIS))
          ? WatchResult.alive("port " + port + " accepts connections", 0)
          : WatchResult.silent("port " + port + " accepts connections but closes them at once");
    }
  }
}
