package io.phial.node.ingress.udp;

import static io.phial.node.ingress.tcp.TcpIngressOptions.check;

/**
 * Limits of the datagram ingress.
 *
 * @param host address to bind
 * @param port 0 for any free one
 * @param registrationsPendingMax limit on registrations in progress; more are rejected
 * @param registrationsWaitingMax limit on queued registrations per socket; more are dropped
 * @param registrationsPerSecondMax rate limit for registrations; more are rejected
 * @param retryAfterMillis retry delay for clients rejected by these limits; the client adds jitter
 * @param receiveBufferBytes receive buffer size per socket, capped by the kernel (Linux: {@code
 *     net.core.rmem_max}); a ten-byte datagram uses about 830 bytes
 * @param unsentBytesMax send buffer size, capped by the kernel (Linux: {@code net.core.wmem_max});
 *     replies that do not fit are dropped
 */
public record UdpIngressOptions(
    String host,
    int port,
    int registrationsPendingMax,
    int registrationsWaitingMax,
    int registrationsPerSecondMax,
    int retryAfterMillis,
    int receiveBufferBytes,
    int unsentBytesMax) {
  private static final int BUSY_MAX = 1_024;

  /** Checks the bounds. */
  public UdpIngressOptions {
    check("port", port, 0, 65_535);
    check("registrationsPendingMax", registrationsPendingMax, 1, 1_000_000);
    check("registrationsWaitingMax", registrationsWaitingMax, 1, 1_000_000);
    check("registrationsPerSecondMax", registrationsPerSecondMax, 1, 1_000_000);
    check("retryAfterMillis", retryAfterMillis, 1, 3_600_000);
    check("receiveBufferBytes", receiveBufferBytes, 4_096, 1 << 30);
    check("unsentBytesMax", unsentBytesMax, 1_024, 1 << 30);
  }

  /**
   * Returns the defaults: 4,096 pending registrations, 16,384 queued, 20,000 per second, a 2 s
   * retry delay, a 4 MiB receive buffer and a 1 MiB send buffer.
   */
  public static UdpIngressOptions of(String host, int port) {
    return new UdpIngressOptions(host, port, 4_096, 16_384, 20_000, 2_000, 4 << 20, 1 << 20);
  }

  /**
   * Returns the number of pending registrations at which the queue slows down. Those beyond {@link
   * #registrationsPendingMax} are rejected, which delays a client by seconds.
   */
  int registrationsBusy() {
    return Math.max(1, Math.min(BUSY_MAX, registrationsPendingMax / 2));
  }

  /** The limits of one of several sockets that share the load. */
  UdpIngressOptions share(int sockets) {
    return new UdpIngressOptions(
        host,
        port,
        Math.max(1, registrationsPendingMax / sockets),
        registrationsWaitingMax,
        Math.max(1, registrationsPerSecondMax / sockets),
        retryAfterMillis,
        receiveBufferBytes,
        unsentBytesMax);
  }
}
