/**
 * The bytes between clients and nodes, without sockets: {@code BeatCodec} and {@code
 * RegistrationMessage} for UDP, and {@code LineParser} for TCP. Internal.
 */
@org.jspecify.annotations.NullMarked
package io.phial.protocol;
