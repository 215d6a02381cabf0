package io.phial.client.watch;

/**
 * The state of a watcher's event stream, which is open only while the watcher has listeners.
 *
 * @param connected whether events are arriving
 * @param node the address of the node that sends them; empty if not connected
 * @param problem why the watcher is not connected; otherwise empty
 */
public record WatcherStatus(boolean connected, String node, String problem) {}
