/**
 * Watches other clients through the nodes' HTTP API; start at {@link
 * io.phial.client.watch.PhialWatcher}. This is the only part of the SDK that needs jackson-core.
 */
@org.jspecify.annotations.NullMarked
package io.phial.client.watch;
