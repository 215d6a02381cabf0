/** The areas {@code job} and {@code takeover}, on a demo cluster of real processes. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.job;
