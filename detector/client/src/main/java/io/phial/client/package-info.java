/**
 * The client SDK; start at {@link io.phial.client.Phial}. This package depends only on the modules
 * protocol, phi and common. To watch other clients, see {@link io.phial.client.watch.PhialWatcher}.
 *
 * <p>{@code UdpProtocol}, {@code TcpProtocol} and {@code HttpProtocol} implement the client
 * protocols as state machines without sockets, threads or clocks. One daemon thread, {@code
 * BeatLoop}, serves all clients in the process.
 */
@org.jspecify.annotations.NullMarked
package io.phial.client;
