/** The node's SQLite database and its tables. No other package uses SQL. */
@org.jspecify.annotations.NullMarked
package io.phial.node.database;
