/** Measures the SDK's watcher against real nodes that are killed one after the other. */
@org.jspecify.annotations.NullMarked
package io.phial.chaos.watcher;
