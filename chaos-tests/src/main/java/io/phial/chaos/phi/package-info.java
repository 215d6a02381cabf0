/** The {@code phi} area: claims about the calibrated detector and the shard. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.phi;
