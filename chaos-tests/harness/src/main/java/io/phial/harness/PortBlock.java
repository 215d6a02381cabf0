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
import java.util.random.RandomGenerator;

/**
 * A block of consecutive free ports, reserved until closed.
 *
 * <p>The first port stays bound as a lock against other runs, so a restarted node finds its ports
 * free. The block is below the ephemeral range, so outgoing connections cannot take a dead node's
 * port.
 */
public final class PortBlock implements AutoCloseable {
  private static final int LOWEST = 20_000;
  private static final int HIGHEST = 32_000;
  private static final int ATTEMPTS_MAX = 200;
  private static final Path EPHEMERAL_RANGE = Path.of("/proc/sys/net/ipv4/ip_local_port_range");

  private final ServerSocket lock;

  private PortBlock(ServerSocket lock) {
    this.lock = lock;
  }

  /**
   * Reserves a block.
   *
   * @param count usable ports, without the lock
   * @throws IOException when no block was free in {@value #ATTEMPTS_MAX} attempts
   */
  public static PortBlock reserve(int count, RandomGenerator random) throws IOException {
    int highest = Math.min(HIGHEST, ephemeralLowest()) - count - 1;
    int lowest = Math.min(LOWEST, Math.max(1024, highest - 1000));
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      int base = random.nextInt(lowest, Math.max(lowest + 1, highest));
      ServerSocket lock = listen(base);
      if (lock != null) {
        if (areFree(base + 1, count)) {
          return new PortBlock(lock);
        }
        lock.close();
      }
    }
    throw new BindException("no " + count + " consecutive free ports on loopback");
  }

  /** The first usable port. */
  public int first() {
    return lock.getLocalPort() + 1;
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
    lock.close();
  }
}
