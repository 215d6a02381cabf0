/** The facts and the history that every node keeps, and how their copies merge. */
@org.jspecify.annotations.NullMarked
package io.phial.core.replication;
