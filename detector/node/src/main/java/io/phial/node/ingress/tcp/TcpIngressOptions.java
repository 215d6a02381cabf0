package io.phial.node.ingress.tcp;

import io.phial.node.ingress.ConnectionIngress;

/**
 * Limits of the plain TCP ingress.
 *
 * @param host address to bind
 * @param port 0 for any free one
 * @param connectionsMax connection limit; further connections get an error and are closed
 * @param idleMillisMax idle timeout; longer than any valid interval, because the ingress does not
 *     judge silence
 * @param strangerMillisMax timeout for a connection's first beat
 * @param errorsMax number of errors that closes a connection
 * @param beatGapNanosMin beats closer together than this are acknowledged but skipped; they come
 *     from a draining queue or a faulty client
 * @param redirects whether clients that can move are sent to their owner
 */
public record TcpIngressOptions(
    String host,
    int port,
    int connectionsMax,
    long idleMillisMax,
    long strangerMillisMax,
    int errorsMax,
    long beatGapNanosMin,
    boolean redirects)
    implements ConnectionIngress.Options {}
