/** Shares the places for which callers wait. */
package io.phial.node.limits;
