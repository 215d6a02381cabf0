/** Claims about {@code phial-membership} with real sockets. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.library;
