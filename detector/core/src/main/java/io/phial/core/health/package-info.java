/** The health of each client: whether it does its work, and if not, for which cause. */
@org.jspecify.annotations.NullMarked
package io.phial.core.health;
