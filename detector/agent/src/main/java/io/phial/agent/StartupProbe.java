package io.phial.agent;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;

/**
 * The startup probe of a sidecar that ejects. It holds the program back until the health port is
 * open, or the program's first readiness probe would fail and cost it a whole period. It always
 * passes in the end, so that no fault of the agent keeps a pod from starting.
 *
 * <p>It is a command, because a mesh sends other probes through its proxy, which may start later.
 */
public final class StartupProbe {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(50);

  private StartupProbe() {}

  /** Waits for the port that the sidecar's variables name. */
  public static void main(String[] args) throws InterruptedException {
    await(
        System.getenv("POD_IP"),
        Integer.parseInt(System.getenv("PHIAL_AGENT_HEALTH_PORT")),
        PATIENCE);
  }

  /** Returns whether the port has opened in time. */
  static boolean await(String address, int port, Duration patience) throws InterruptedException {
    for (long start = System.nanoTime(); System.nanoTime() - start < patience.toNanos(); ) {
      try (var _ = new Socket(InetAddress.ofLiteral(address), port)) {
        return true;
      } catch (IOException _) {
        Thread.sleep(PAUSE);
      }
    }
    return false;
  }
}
