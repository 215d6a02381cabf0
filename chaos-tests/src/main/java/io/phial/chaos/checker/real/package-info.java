/** Runs the checker against node processes, with clients on real sockets. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.checker.real;
