package io.phial.node.datagram;

import java.net.InetSocketAddress;

/**
 * Options for a datagram socket.
 *
 * @param address port 0 for any free one
 * @param shared true if other sockets in this process bind the same port; requires {@link
 *     DatagramPort#isShareable}
 * @param datagramBytesMax the size limit in both directions; longer incoming datagrams are
 *     truncated
 * @param receiveBufferBytes the receive buffer size, capped by the kernel
 * @param unsentBytesMax the send buffer size, capped by the kernel; excess datagrams are dropped
 *     and reported to the receiver
 */
public record PortOptions(
    InetSocketAddress address,
    boolean shared,
    int datagramBytesMax,
    int receiveBufferBytes,
    int unsentBytesMax) {}
