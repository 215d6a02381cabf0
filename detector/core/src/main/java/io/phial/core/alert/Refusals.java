package io.phial.core.alert;

import io.phial.core.alert.NotificationScheduler.Notification;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The notifications that were in a message which a receiver refused for its content. None is
 * dropped. They are sent apart from the others: first together in short form, then in ever smaller
 * parts, until the one that the receiver does not take is alone. Not thread-safe.
 */
final class Refusals {
  /**
   * @param count of the refused messages that it was in
   * @param partMax how many notifications its next message may have
   * @param wasAlone whether the last of those messages had no other
   */
  private record Refusal(int count, int partMax, boolean wasAlone) {}

  private final Map<Long, Refusal> byEpisode = new HashMap<>();

  boolean has(Notification notification) {
    return byEpisode.containsKey(episode(notification));
  }

  boolean isEmpty() {
    return byEpisode.isEmpty();
  }

  /** Returns whether a notification has been refused this often, and at last on its own. */
  boolean hasReached(int count) {
    return byEpisode.values().stream().anyMatch(it -> it.wasAlone && it.count >= count);
  }

  /** Forgets all but these. */
  void retain(List<Notification> due) {
    Set<Long> episodes = due.stream().map(Refusals::episode).collect(Collectors.toSet());
    byEpisode.keySet().retainAll(episodes);
  }

  /** Returns the next message. Those that were refused least often come first. */
  List<Notification> next(List<Notification> due) {
    List<Notification> own =
        due.stream().filter(this::has).sorted(Comparator.comparingInt(it -> of(it).count)).toList();
    if (own.isEmpty()) {
      return own;
    }
    Refusal first = of(own.getFirst());
    return own.stream().filter(it -> of(it).count == first.count).limit(first.partMax).toList();
  }

  void onRefused(List<Notification> message) {
    int size = message.size();
    for (Notification notification : message) {
      byEpisode.merge(
          episode(notification),
          new Refusal(1, size, size == 1),
          (before, _) -> new Refusal(before.count + 1, Math.ceilDiv(size, 2), size == 1));
    }
  }

  /** The parts grow again, because the receiver may have refused everything for a while. */
  void onAccepted(List<Notification> message) {
    if (message.stream().anyMatch(this::has)) {
      message.forEach(it -> byEpisode.remove(episode(it)));
      byEpisode.replaceAll(
          (_, it) -> new Refusal(it.count, Math.max(it.partMax, 2 * message.size()), it.wasAlone));
    }
  }

  private Refusal of(Notification notification) {
    return Objects.requireNonNull(byEpisode.get(episode(notification)));
  }

  private static long episode(Notification notification) {
    return NotificationScheduler.episode(notification.alert());
  }
}
