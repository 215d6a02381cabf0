package io.phial.chaos.benchmark.qos;

/**
 * One beat that arrived.
 *
 * @param client number of the sender, from 0
 * @param sequence the sender's counter; gaps are lost beats
 * @param intervalNanos the interval that the sender has announced by then
 */
record Beat(int client, long sequence, long sentNanos, long arrivedNanos, long intervalNanos) {}
