/** Compact storage for a million clients: rows, their index and their timers. */
@org.jspecify.annotations.NullMarked
package io.phial.core.table;
