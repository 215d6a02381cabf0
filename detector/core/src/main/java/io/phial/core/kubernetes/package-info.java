/**
 * Decides which pods may lose their traffic: those that are sick, and those of a machine that has
 * fallen silent ("dark").
 */
@org.jspecify.annotations.NullMarked
package io.phial.core.kubernetes;
