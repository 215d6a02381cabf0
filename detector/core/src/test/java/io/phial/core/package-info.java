/** Tests of rules that apply to the whole core. */
@org.jspecify.annotations.NullMarked
package io.phial.core;
