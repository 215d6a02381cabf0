/** Receives the beats of clients: one subpackage per protocol, and here what they share. */
@org.jspecify.annotations.NullMarked
package io.phial.node.access;
