/**
 * Generates and sends seeded malformed input. The input never contains a valid beat, so any state
 * change is a bug. Independent of Phial's own classes.
 */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.input;
