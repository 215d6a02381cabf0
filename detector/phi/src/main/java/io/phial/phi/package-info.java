/** The phi accrual failure detector, for heartbeats that an application receives itself. */
@org.jspecify.annotations.NullMarked
package io.phial.phi;
