package io.phial.node.ingress.udp;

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
