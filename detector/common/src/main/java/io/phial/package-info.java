/** The values that all of Phial's libraries share. */
@org.jspecify.annotations.NullMarked
package io.phial;
