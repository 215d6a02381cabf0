/** Phial's algorithms. They use no sockets or threads; callers supply time and randomness. */
@org.jspecify.annotations.NullMarked
package io.phial.core;
