/**
 * Plays clients whose true story is known while nodes fail, and compares the verdicts with that
 * truth. Has no sockets, threads, clocks or unseeded randomness: a {@link
 * io.phial.chaos.checker.Backend} provides the world. Times are milliseconds since the run began.
 */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.checker;
