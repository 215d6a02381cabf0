/** Derives a shard's time and the cluster's time of day from the readings that are passed in. */
@org.jspecify.annotations.NullMarked
package io.phial.core.clock;
