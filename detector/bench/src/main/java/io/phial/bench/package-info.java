/** JMH benchmarks of the per-beat code paths. See {@code docs/benchmarks.md}. */
@org.jspecify.annotations.NullMarked
package io.phial.bench;
