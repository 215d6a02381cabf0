package io.phial.node.ingress.udp;

/**
 * Limits of the datagram ingress.
 *
 * @param host address to bind
 * @param port 0 for any free one
 * @param receiveBufferBytes receive buffer size per socket, capped by the kernel (Linux: {@code
 *     net.core.rmem_max}); a ten-byte datagram uses about 830 bytes
 * @param unsentBytesMax send buffer size, capped by the kernel (Linux: {@code net.core.wmem_max});
 *     replies that do not fit are dropped
 */
public record UdpIngressOptions(
    String host, int port, int receiveBufferBytes, int unsentBytesMax) {}
