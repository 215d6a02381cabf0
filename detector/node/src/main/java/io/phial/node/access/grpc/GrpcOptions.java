package io.phial.node.access.grpc;

/**
 * Ports and limits of the gRPC health service.
 *
 * @param host address to bind
 * @param port 0 for any free one, -1 for none
 * @param tlsPort like {@code port}, for TLS
 * @param connectionsMax above this limit, an idle connection is closed; three quarters of the
 *     connections may have watches
 * @param watchesMax limit on open Watch calls; further calls get RESOURCE_EXHAUSTED
 */
public record GrpcOptions(String host, int port, int tlsPort, int connectionsMax, int watchesMax) {}
