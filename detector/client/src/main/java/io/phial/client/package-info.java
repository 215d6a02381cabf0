/**
 * The client SDK; start at {@link io.phial.client.Phial}. This package depends only on the core. To
 * watch other clients, see {@link io.phial.client.watch.PhialWatcher}.
 *
 * <p>{@code UdpProtocol} and {@code TcpProtocol} implement the protocol as state machines without
 * sockets, threads or clocks. One daemon thread, {@code BeatLoop}, serves all clients in the
 * process.
 */
@org.jspecify.annotations.NullMarked
package io.phial.client;
