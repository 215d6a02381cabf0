/** What keeps the load of a node bounded and even. */
@org.jspecify.annotations.NullMarked
package io.phial.core.overload;
