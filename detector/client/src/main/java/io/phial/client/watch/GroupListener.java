package io.phial.client.watch;

import java.util.OptionalLong;

/** Receives a group's state and then its changes; see {@link PhialWatcher#watch}. */
@FunctionalInterface
public interface GroupListener {
  /** Called once, before the other methods. The first changes may already be part of the state. */
  default void onState(GroupState state) {}

  /** Called for each change. */
  void onChange(ClientChange change);

  /** Called when events were lost; see {@link PhialWatcher#onMissed}. */
  default void onMissed(OptionalLong count) {}
}
