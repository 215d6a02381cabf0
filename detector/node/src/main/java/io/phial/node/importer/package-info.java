/**
 * Translates the schedules and checks of other programs into the file that {@code phial apply}
 * reads. It opens no file, and has no clock and no randomness.
 */
@org.jspecify.annotations.NullMarked
package io.phial.node.importer;
