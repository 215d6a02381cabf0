package io.phial.client.watch;

import io.phial.Verdict;
import java.time.Instant;

/**
 * A change of a client's verdict, or another failed run of a DEAD job, which goes from DEAD to
 * DEAD.
 *
 * @param id the client's id
 * @param from the previous verdict; UNKNOWN for a new client
 * @param to the new verdict; UNKNOWN only if the cluster has lost the client's record
 * @param reason one sentence that explains the new verdict
 * @param at when it was decided or inferred, on a node's clock
 * @param partial true if a node that is out of reach may know better
 * @param inferred true if no event told of the change, and the watcher found it later
 */
public record ClientChange(
    String id,
    Verdict from,
    Verdict to,
    String reason,
    Instant at,
    boolean partial,
    boolean inferred) {}
