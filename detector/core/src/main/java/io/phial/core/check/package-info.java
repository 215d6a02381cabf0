/**
 * The recent health checks of each service, whether a probe, an agent or the SDK made them. The
 * node's package {@code probe} calls the targets, and {@code shard} gives the verdicts.
 */
@org.jspecify.annotations.NullMarked
package io.phial.core.check;
