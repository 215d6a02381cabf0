/** What is saved about a client for its next owner, and the bytes of that. */
@org.jspecify.annotations.NullMarked
package io.phial.core.record;
