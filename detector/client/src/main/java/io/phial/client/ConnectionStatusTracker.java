package io.phial.client;

import io.phial.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Tracks a client's current node and beat counts, and notifies the listener. */
final class ConnectionStatusTracker {
  private static final int NONE = -1;

  private final List<Endpoint> nodes;
  private final int configured;
  private final ConnectionStatusListener listener;
  private int node;
  // The last working node, kept until it is retried, and the node tried before that retry.
  private int good = NONE;
  private int tried = NONE;
  private int unanswered;
  private boolean registered;
  // The cluster still knows a client that disconnects on purpose, so it stays registered.
  private boolean moving;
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
   * Follows a redirect. A target that is not configured goes at the end of the list, replacing any
   * earlier such target.
   *
   * @return true if the target is not a configured node
   */
  boolean follow(Endpoint named) {
    disconnected();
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
   * Picks the node to try after a disconnect. The order is round robin, but the last working node
   * is retried second. All other nodes may be down, and a disconnected client is soon declared
   * DEAD.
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

  /** Returns how many consecutive beats the current node has not acknowledged. */
  int unanswered() {
    return unanswered;
  }

  void beat() {
    beats++;
  }

  void registered(int index, long intervalNanos) {
    registrations++;
    resumed(index, intervalNanos);
  }

  /** The client has contact again, and its session is still valid. */
  void resumed(int index, long intervalNanos) {
    redirect(index);
    good = index;
    tried = NONE;
    unanswered = 0;
    registered = true;
    problem = "";
    listener.onRegistered(nodes.get(index), Duration.ofNanos(intervalNanos));
  }

  /** The client has disconnected for a redirect or a silence. */
  void disconnected() {
    moving |= registered;
    registered = false;
  }

  String problem() {
    return problem.isEmpty() ? "no answer from " + endpoint() : problem;
  }

  void unconfirmed(String durableReport, String why) {
    listener.onUnconfirmed(durableReport, why);
  }

  void unregistered() {
    moving = false;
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
    problem = nodes.get(node) + " left " + unanswered + " heartbeats in a row unanswered";
    listener.onSilent(nodes.get(node), unanswered);
  }

  /**
   * Records a failed attempt to reach a node.
   *
   * @param why a short reason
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
        registered || moving,
        nodes.get(node),
        Duration.ofNanos(intervalNanos),
        beats,
        acknowledged,
        registrations,
        problem);
  }
}
