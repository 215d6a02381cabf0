/** JMH benchmarks of the per-beat code paths. See {@code docs/performance.md}. */
@org.jspecify.annotations.NullMarked
package io.phial.bench;
