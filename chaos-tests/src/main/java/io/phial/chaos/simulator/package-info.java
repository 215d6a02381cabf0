/**
 * The deterministic simulator. Runs the production membership state machines, frame codec, SDK and
 * shard in virtual time. Must not read a real clock or use unseeded randomness.
 */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.simulator;
