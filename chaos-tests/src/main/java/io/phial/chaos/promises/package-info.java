/** The claims that the checker measures: one deadline and one memory. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.promises;
