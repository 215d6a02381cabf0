package io.phial.core.routing;

import io.phial.core.report.Sender;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** The open connections of a node, by number, in four bytes each. Not thread-safe. */
final class ConnectionTable {
  private static final int INDEX_BITS = 24;
  private static final int INDEX_MASK = (1 << INDEX_BITS) - 1;

  private final BitSet used = new BitSet();
  private @Nullable RoutedConnection[] connections = new RoutedConnection[0];
  private int lowestFree;
  private int serial;

  void add(RoutedConnection connection) {
    int index = used.nextClearBit(lowestFree);
    if (index >= connections.length) {
      connections = Arrays.copyOf(connections, index + index / 8 + 64);
    }
    used.set(index);
    lowestFree = index + 1;
    connections[index] = connection;
    // The serial number keeps a late reply from reaching the next connection at this index.
    serial = serial % 0xFF + 1;
    connection.number = serial << INDEX_BITS | index;
  }

  void remove(RoutedConnection connection) {
    int index = connection.number & INDEX_MASK;
    used.clear(index);
    lowestFree = Math.min(lowestFree, index);
    connections[index] = null;
    connection.number = 0;
  }

  /** Returns the open connection behind a sender, or null. */
  @Nullable RoutedConnection of(Sender sender) {
    if (!(sender instanceof Sender.Connected from)) {
      return null;
    }
    RoutedConnection found = at(from.number() & INDEX_MASK);
    return found != null && found.number == from.number() && found.spec().id().equals(from.id())
        ? found
        : null;
  }

  @Nullable RoutedConnection at(int index) {
    return index < connections.length ? connections[index] : null;
  }

  /** Returns an index above all that are in use. */
  int bound() {
    return used.length();
  }
}
