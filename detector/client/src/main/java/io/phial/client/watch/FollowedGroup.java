package io.phial.client.watch;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * A prefix with listeners: passes its changes to them and knows when to list it. Not thread-safe.
 */
final class FollowedGroup implements GroupListener {
  private static final long ROUTINE_NANOS = 60_000_000_000L;

  /** One registration of a listener. */
  static final class Subscriber {
    private final GroupListener listener;
    private boolean awaitsState;
    private volatile boolean isClosed;

    Subscriber(GroupListener listener, boolean awaitsState) {
      this.listener = listener;
      this.awaitsState = awaitsState;
    }
  }

  final ChangeTracker tracker;
  private final ListenerThread thread;
  private final Consumer<OptionalLong> onOvertaken;
  private final List<Subscriber> subscribers = new ArrayList<>();
  private long listedNanos = System.nanoTime() - ROUTINE_NANOS;
  private long doubtedNanos = System.nanoTime();

  FollowedGroup(int clientsMax, ListenerThread thread, Consumer<OptionalLong> onOvertaken) {
    // The spare room is for clients that come and go between two lists.
    this.tracker = new ChangeTracker(2 * clientsMax, this);
    this.thread = thread;
    this.onOvertaken = onOvertaken;
  }

  void add(Subscriber subscriber) {
    subscribers.add(subscriber);
    checkSoon();
  }

  /** Returns whether this removed the last subscriber. */
  boolean remove(Subscriber subscriber) {
    subscriber.isClosed = true;
    return subscribers.remove(subscriber) && subscribers.isEmpty();
  }

  /** Asks for a list that begins after this moment. */
  void checkSoon() {
    doubtedNanos = System.nanoTime();
  }

  boolean isListDue() {
    long pauseNanos = doubtedNanos - listedNanos >= 0 ? ChangeTracker.CONFIRM_NANOS : ROUTINE_NANOS;
    return awaitsState() || System.nanoTime() - listedNanos >= pauseNanos;
  }

  void onList(ResponseParser.Listing list, long askedNanos, long nodeMillis) {
    listedNanos = askedNanos;
    if (thread.isBehind()) {
      tracker.postponeRepairs();
    }
    if (!tracker.onList(list, askedNanos, nodeMillis)) {
      checkSoon();
    }
  }

  boolean awaitsState() {
    return subscribers.stream().anyMatch(subscriber -> subscriber.awaitsState);
  }

  @Override
  public void onState(GroupState state) {
    call(true, listener -> listener.onState(state));
    subscribers.forEach(subscriber -> subscriber.awaitsState = false);
  }

  @Override
  public void onChange(ClientChange change) {
    call(false, listener -> listener.onChange(change));
  }

  @Override
  public void onMissed(OptionalLong count) {
    onGap(count);
    onOvertaken.accept(count);
  }

  /** Handles a gap in the stream, which concerns every group. */
  void onGap(OptionalLong count) {
    checkSoon();
    call(false, listener -> listener.onMissed(count));
  }

  private void call(boolean awaitsState, Consumer<GroupListener> method) {
    for (Subscriber subscriber : subscribers) {
      if (subscriber.awaitsState == awaitsState) {
        thread.call(() -> {
          if (!subscriber.isClosed) {
            method.accept(subscriber.listener);
          }
        });
      }
    }
  }
}
