/** Measures processor time per beat and memory per client, beside a bare Vert.x server. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.benchmark.cost;
