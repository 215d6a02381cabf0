/** The {@code outage} area: partitions and full cluster restarts. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.outage;
