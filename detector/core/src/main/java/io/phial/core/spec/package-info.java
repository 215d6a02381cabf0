/** What a client declares: its kind, interval, schedule and profile. */
@org.jspecify.annotations.NullMarked
package io.phial.core.spec;
