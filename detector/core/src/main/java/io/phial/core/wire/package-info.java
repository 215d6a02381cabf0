/**
 * Encodes, decodes and authenticates what goes over the network, without sockets. {@code
 * FrameCodec} serves the nodes, {@code BeatCodec} and {@code RegistrationMessage} the UDP clients,
 * and {@code LineParser} the TCP clients.
 */
@org.jspecify.annotations.NullMarked
package io.phial.core.wire;
