package io.phial.core.shard;

import io.phial.Verdict;
import io.phial.core.blind.BlindCause;
import io.phial.core.spec.ClientSpec;
import java.util.List;

/**
 * A client's state at one moment.
 *
 * @param spec the client's spec with the current interval, which may be a learned one
 * @param verdict the current verdict
 * @param phi suspicion now, finite, 0 or more
 * @param silenceNanos time since its last known beat
 * @param beats beats counted since registration
 * @param lossRate moving average of its loss rate, 0 to 1
 * @param suspectInNanos time until it is suspected if it stays silent; negative when past
 * @param deadInNanos time until it is declared dead if it stays silent, with the blind time known
 *     so far; negative when past, and {@link Long#MAX_VALUE} if no verdict is due
 * @param deadlineNanos the silence that its own deadline allows; -1 for a job without one
 * @param blindNanos how much later its DEAD comes because of blind time; 0 once it is DEAD or LEFT
 * @param blindCauses the causes of that time, the main one first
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
    long deadlineNanos,
    long blindNanos,
    List<BlindCause> blindCauses,
    String reason,
    String intervalReason,
    long runsMissedWhileDead) {}
