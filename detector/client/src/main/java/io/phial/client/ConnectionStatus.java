package io.phial.client;

import io.phial.Endpoint;
import java.time.Duration;

/**
 * A snapshot of a client's connection to the cluster.
 *
 * @param registered true while the client considers itself registered
 * @param node the node that receives its beats
 * @param interval the time between its beats
 * @param beats beats sent so far, excluding retries
 * @param acknowledged beats acknowledged by any node
 * @param registrations the number of successful registrations
 * @param problem a human-readable reason why the client is not registered or gets no acks, naming
 *     the node; empty if there is no problem
 */
public record ConnectionStatus(
    boolean registered,
    Endpoint node,
    Duration interval,
    long beats,
    long acknowledged,
    long registrations,
    String problem) {}
