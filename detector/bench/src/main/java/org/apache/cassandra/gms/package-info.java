/** Gives the benchmarks access to Cassandra's package-private failure detector. */
@org.jspecify.annotations.NullMarked
package org.apache.cassandra.gms;
