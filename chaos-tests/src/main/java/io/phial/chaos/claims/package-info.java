/**
 * Measures the claims of {@code docs/contributing/claims.md} that need real processes or the
 * checker. Those of the benchmarks and the simulator are beside their code.
 */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.claims;
