package io.phial.core.blind;

/**
 * A cause that has kept a shard from judging for {@link BlindPeriods#PATIENCE_NANOS}. People must
 * be told.
 *
 * @param cause why the shard cannot tell
 * @param postponed how many verdicts have waited that long, mainly for this cause
 * @param isOngoing whether the cause itself has lasted that long, and is not over
 */
public record Blindness(BlindCause cause, int postponed, boolean isOngoing) {}
