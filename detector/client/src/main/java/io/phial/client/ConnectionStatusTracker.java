package io.phial.client;

import io.phial.core.wire.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Which node a client uses and what came of its beats; tells its listener. */
final class ConnectionStatusTracker {
  private static final int NONE = -1;

  private final List<Endpoint> nodes;
  private final int configured;
  private final ConnectionStatusListener listener;
  private int node;
  // Who answered last, until it was tried once more; and who was tried before that.
  private int good = NONE;
  private int tried = NONE;
  private int unanswered;
  private boolean registered;
  private long beats;
  private long acknowledged;
  private long registrations;
  private String problem = "";

  ConnectionStatusTracker(List<Endpoint> nodes, ConnectionStatusListener listener) {
    this.nodes = new ArrayList<>(nodes);
    this.configured = nodes.size();
    this.listener = listener;
  }

  int node() {
    return node;
  }

  /** The node in use. */
  Endpoint endpoint() {
    return nodes.get(node);
  }

  /**
   * Beats go to a node that the cluster named. One that is not among those configured becomes an
   * additional last one, in place of the one learned before.
   *
   * @return true when it is not among those configured
   */
  boolean follow(Endpoint named) {
    Endpoint from = endpoint();
    int known = nodes.indexOf(named);
    if (known < 0 && nodes.size() > configured) {
      nodes.set(configured, named);
    } else if (known < 0) {
      nodes.add(named);
    }
    node = known < 0 ? configured : known;
    unanswered = 0;
    listener.onRedirected(from, named);
    return node == configured;
  }

  int after(int index) {
    return (index + 1) % nodes.size();
  }

  /**
   * Whom to try when the connection to the node in use is gone: each in turn, but behind the first
   * of them once more the one that answered last. All the others may be down, and whoever was held
   * by a connection is soon held DEAD without one.
   */
  int next() {
    if (good != NONE && good != node) {
      int back = good;
      good = NONE;
      tried = node;
      return back;
    }
    int next = after(tried == NONE ? node : tried);
    tried = NONE;
    return next == node ? after(next) : next;
  }

  int size() {
    return nodes.size();
  }

  boolean isRegistered() {
    return registered;
  }

  /** Beats in a row that the node in use left unanswered. */
  int unanswered() {
    return unanswered;
  }

  void beat() {
    beats++;
  }

  void registered(int index, long intervalNanos) {
    redirect(index);
    good = index;
    tried = NONE;
    unanswered = 0;
    registered = true;
    problem = "";
    registrations++;
    listener.onRegistered(nodes.get(index), Duration.ofNanos(intervalNanos));
  }

  void unregistered() {
    registered = false;
  }

  void acknowledged(int index, long roundTripNanos) {
    acknowledged++;
    if (index == node) {
      unanswered = 0;
      problem = "";
    }
    listener.onAcknowledged(nodes.get(index), Duration.ofNanos(roundTripNanos));
  }

  /** The node in use left another beat unanswered. */
  void silent() {
    unanswered++;
    problem = nodes.get(node) + " left " + unanswered + " beats in a row unanswered";
    listener.onSilent(nodes.get(node), unanswered);
  }

  /**
   * A node that is not (yet) in use did not answer.
   *
   * @param why as much as is known, in a few words
   */
  void unreachable(int index, int attempts, String why) {
    problem = nodes.get(index) + ": " + why;
    listener.onSilent(nodes.get(index), attempts);
  }

  void refused(int index, String reason, long retryAfterNanos) {
    problem = nodes.get(index) + " refused: " + reason;
    listener.onRefused(nodes.get(index), reason, Duration.ofNanos(retryAfterNanos));
  }

  void redirect(int index) {
    if (index != node) {
      int from = node;
      node = index;
      unanswered = 0;
      listener.onRedirected(nodes.get(from), nodes.get(index));
    }
  }

  ConnectionStatus status(long intervalNanos) {
    return new ConnectionStatus(
        registered,
        nodes.get(node),
        Duration.ofNanos(intervalNanos),
        beats,
        acknowledged,
        registrations,
        problem);
  }
}
