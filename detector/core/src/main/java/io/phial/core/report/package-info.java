/** What the node that a client talks to tells the client's owner, and what the owner replies. */
@org.jspecify.annotations.NullMarked
package io.phial.core.report;
