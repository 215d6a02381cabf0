/** The times in which a node may not have heard its clients. Nothing else delays a verdict. */
@org.jspecify.annotations.NullMarked
package io.phial.core.blind;
