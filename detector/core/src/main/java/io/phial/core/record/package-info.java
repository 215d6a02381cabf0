/** The records that are saved about a client for its next owner, and their codecs. */
@org.jspecify.annotations.NullMarked
package io.phial.core.record;
