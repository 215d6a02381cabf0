package io.phial.core.registry;

import io.phial.Verdict;

/**
 * A client's state at one moment.
 *
 * @param spec the client's spec with the current interval, which may be a learned one
 * @param verdict the current verdict
 * @param phi suspicion now, finite, 0 or more
 * @param silenceNanos time since its last beat, excluding shard stalls
 * @param beats beats counted since registration
 * @param lossRate moving average of its loss rate, 0 to 1
 * @param suspectInNanos time until it is suspected if it stays silent; negative when past
 * @param deadInNanos time until it is declared dead if it stays silent; negative when past
 * @param reason explains the current verdict
 * @param intervalReason explains the current interval
 * @param runsMissedWhileDead how many runs a DEAD job has missed since its last event
 */
public record ClientSnapshot(
    ClientSpec spec,
    Verdict verdict,
    double phi,
    long silenceNanos,
    long beats,
    double lossRate,
    long suspectInNanos,
    long deadInNanos,
    String reason,
    String intervalReason,
    long runsMissedWhileDead) {}
