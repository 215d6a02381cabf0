package io.phial.harness;

import java.io.IOException;
import java.io.InputStream;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * A block of consecutive free ports, reserved until closed.
 *
 * <p>A block consists of whole cells. Each cell has a lock, a port outside all cells that stays
 * bound, so blocks never overlap and a restarted node finds its ports free. The block is below the
 * ephemeral range, so outgoing connections cannot take a dead node's port.
 */
public final class PortBlock implements AutoCloseable {
  private static final int LOWEST = 20_000;
  private static final int HIGHEST = 32_000;
  private static final int CELL_PORTS = 20;
  private static final int ATTEMPTS_MAX = 200;
  private static final Path EPHEMERAL_RANGE = Path.of("/proc/sys/net/ipv4/ip_local_port_range");

  private final List<ServerSocket> locks = new ArrayList<>();
  private final int first;

  private PortBlock(int first) {
    this.first = first;
  }

  /**
   * Reserves a block.
   *
   * @param count usable ports
   * @throws IOException when no block was free in {@value #ATTEMPTS_MAX} attempts
   */
  public static PortBlock reserve(int count, RandomGenerator random) throws IOException {
    int highest = Math.min(HIGHEST, ephemeralLowest());
    int lowest = Math.min(LOWEST, Math.max(1024, highest - 2000));
    int cells = (highest - lowest) / (CELL_PORTS + 1);
    int needed = (count + CELL_PORTS - 1) / CELL_PORTS;
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      int cell = random.nextInt(Math.max(1, cells - needed));
      PortBlock block = new PortBlock(lowest + Math.max(cells, needed) + cell * CELL_PORTS);
      if (block.lock(lowest + cell, needed) && areFree(block.first, count)) {
        return block;
      }
      block.close();
    }
    throw new BindException("no " + count + " consecutive free ports on loopback");
  }

  /** The first usable port. */
  public int first() {
    return first;
  }

  private boolean lock(int firstLock, int count) throws IOException {
    for (int port = firstLock; port < firstLock + count; port++) {
      ServerSocket lock = listen(port);
      if (lock == null) {
        return false;
      }
      locks.add(lock);
    }
    return true;
  }

  private static boolean areFree(int first, int count) throws IOException {
    for (int port = first; port < first + count; port++) {
      try (ServerSocket tcp = listen(port);
          DatagramSocket udp = tcp == null ? null : new DatagramSocket(address(port))) {
        if (udp == null) {
          return false;
        }
      } catch (SocketException e) {
        return false;
      }
    }
    return true;
  }

  private static @org.jspecify.annotations.Nullable ServerSocket listen(int port)
      throws IOException {
    ServerSocket socket = new ServerSocket();
    try {
      // Binding must fail on another lock, but not on a connection in TIME_WAIT.
      socket.setReuseAddress(true);
      socket.bind(address(port), 1);
      return socket;
    } catch (BindException e) {
      socket.close();
      return null;
    }
  }

  private static InetSocketAddress address(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  /** Returns the start of the kernel's ephemeral port range. */
  static int ephemeralLowest() {
    // Read the file in one call, because a second read returns nothing.
    byte[] bytes = new byte[64];
    try (InputStream in = Files.newInputStream(EPHEMERAL_RANGE)) {
      int length = Math.max(0, in.read(bytes));
      String range = new String(bytes, 0, length, StandardCharsets.US_ASCII).strip();
      return Integer.parseInt(range.split("\\s+", 2)[0]);
    } catch (IOException | NumberFormatException e) {
      // Not Linux: the range that IANA suggests, and macOS uses, lies above ours.
      return 49_152;
    }
  }

  @Override
  public void close() throws IOException {
    for (ServerSocket lock : locks) {
      lock.close();
    }
  }
}
