package io.phial.testkit;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Ports that a test binds later, or that must stay closed. Thread-safe.
 *
 * <p>A port looks free while its server starts or restarts. So each JVM locks a range by binding
 * its first port, and hands out the rest in turn. The ranges lie below the chaos harness's blocks
 * and the ephemeral ports, so an outgoing connection cannot take a port either.
 */
public final class Ports {
  private static final int LOWEST = 10_000;
  private static final int RANGES = 25;
  private static final int RANGE_PORTS = 400;
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final ServerSocket LOCK = lockRange();

  private static int next;

  private Ports() {}

  /** Returns a port that is free for UDP and TCP. */
  public static int freePort() {
    return freePorts(1);
  }

  /** Returns the first of {@code count} consecutive free ports. */
  public static synchronized int freePorts(int count) {
    for (int tried = 0; tried < RANGE_PORTS; tried++) {
      int offset = next;
      int first = LOCK.getLocalPort() + offset;
      next = (offset + count) % RANGE_PORTS;
      if (offset + count <= RANGE_PORTS
          && IntStream.range(first, first + count).allMatch(Ports::isFree)) {
        return first;
      }
    }
    throw new IllegalStateException("no " + count + " free ports after " + LOCK.getLocalPort());
  }

  /** Returns true if nobody holds this port on loopback, for UDP or TCP. */
  public static boolean isFree(int port) {
    try (ServerSocket tcp = new ServerSocket(port, 1, LOOPBACK);
        DatagramSocket udp = new DatagramSocket(port, LOOPBACK)) {
      return tcp.isBound() && udp.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  private static ServerSocket lockRange() {
    // Start anywhere, because the clients of an earlier run may still call its ports.
    int start = ThreadLocalRandom.current().nextInt(RANGES);
    for (int i = start; i < start + RANGES; i++) {
      try {
        return new ServerSocket(LOWEST + i % RANGES * RANGE_PORTS, 1, LOOPBACK);
      } catch (IOException e) {
        // Another JVM has this range.
      }
    }
    throw new IllegalStateException("all " + RANGES + " ranges of test ports are taken");
  }
}
