/** Keeps the view up to date: which node owns which slot. */
@org.jspecify.annotations.NullMarked
package io.phial.node.view;
