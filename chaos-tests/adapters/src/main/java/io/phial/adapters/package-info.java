/**
 * Runs one member of another library's cluster and prints its verdicts. Must not import other Phial
 * modules. See {@code docs/contributing/benchmarks.md}.
 */
@NullMarked
package io.phial.adapters;

import org.jspecify.annotations.NullMarked;
