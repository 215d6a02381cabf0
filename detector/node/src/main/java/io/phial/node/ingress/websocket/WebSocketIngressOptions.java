package io.phial.node.ingress.websocket;

import io.phial.node.ingress.ConnectionIngress;

/**
 * Limits of the WebSocket ingress.
 *
 * @param host address to bind
 * @param port 0 for any free one
 * @param connectionsMax connection limit; further connections get a 503
 * @param intervalNanos ping interval for clients that declare none
 * @param payloadBytesMax longer payloads are shortened
 * @param beatGapNanosMin beats closer together than this are acknowledged but skipped
 */
public record WebSocketIngressOptions(
    String host,
    int port,
    int connectionsMax,
    long intervalNanos,
    int payloadBytesMax,
    long beatGapNanosMin)
    implements ConnectionIngress.Options {}
