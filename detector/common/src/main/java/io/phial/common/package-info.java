/** Small, pure tools that Phial's modules share: bounds, units, secrets and bytes. Internal. */
@org.jspecify.annotations.NullMarked
package io.phial.common;
