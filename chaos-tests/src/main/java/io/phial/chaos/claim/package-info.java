/**
 * Claims, their evaluation and reports. Must not import {@code io.phial.demo} or the modules below
 * it.
 */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.claim;
