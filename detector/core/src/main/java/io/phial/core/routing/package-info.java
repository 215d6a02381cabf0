/** The access node's side: routes reports to their owners, over one stream per pair of nodes. */
@org.jspecify.annotations.NullMarked
package io.phial.core.routing;
