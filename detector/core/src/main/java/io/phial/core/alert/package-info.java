/** Decides what is wrong now, and what people are told about it. */
@org.jspecify.annotations.NullMarked
package io.phial.core.alert;
