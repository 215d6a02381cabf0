package io.phial.chaos.sim;

import java.util.List;

/**
 * The result of one seed.
 *
 * @param seed the seed
 * @param nodes how many nodes it started with
 * @param unreachableMillis time until all others marked the hung node UNREACHABLE, or NaN
 * @param deadMillis time until all others declared it DEAD, or NaN
 * @param falseDead wrong verdicts
 * @param bytesPerNodePerSecond traffic without faults
 * @param worstBytesPerSecond the most that any node sent in any ten seconds
 * @param events how many there were
 * @param violations of invariants, the first few
 */
record SeedResult(
    long seed,
    int nodes,
    double unreachableMillis,
    double deadMillis,
    int falseDead,
    double bytesPerNodePerSecond,
    long worstBytesPerSecond,
    long events,
    List<String> violations) {}
