package io.phial.client.watch;

import static io.phial.common.Bounds.check;

import io.phial.Verdict;
import io.phial.client.access.Credentials;
import io.phial.client.access.CredentialsBuilder;
import io.phial.client.access.GivenNodes;
import io.phial.client.access.NodeList;
import io.phial.protocol.ClientIds;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Watches other clients: calls you when their verdicts change, and tells you who is healthy now.
 *
 * <pre>{@code
 * PhialWatcher watcher =
 *     PhialWatcher.connect("10.0.0.1:8080", "10.0.0.2:8080")
 *         .onDead("shop/web/", client -> System.out.println(client.id() + " died"));
 * List<WatchedClient> two = watcher.pick("shop/web/", 2).join();
 * }</pre>
 *
 * <p>Thread-safe. No method waits for the network or for a listener, and all threads are daemons. A
 * prefix selects whole path segments: {@code shop/web} selects {@code shop/web/0}, but not {@code
 * shop/webhooks}. An invalid argument causes an {@link IllegalArgumentException}, and use after
 * {@link #close} an {@link IllegalStateException}.
 *
 * <ol>
 *   <li>Listeners get each change once, from the moment the watcher first reaches a node. When that
 *       node dies or hangs, the watcher resumes at another.
 *   <li>The node sends only the events of the prefixes that have listeners, if there are at most
 *       16. The first events of a prefix that you add later may take 2.5 s longer, or be that much
 *       older.
 *   <li>All listeners run on one thread, and the changes of one client come in order.
 *   <li>A slow listener delays the others. Events wait in the cluster's log meanwhile.
 *   <li>A listener's exception goes to the uncaught exception handler. Later calls still happen.
 *   <li>After lost events, {@link #onMissed} is called. Inferred changes then bring the listeners
 *       up to date.
 * </ol>
 */
public final class PhialWatcher implements AutoCloseable {
  private final WatchedGroups groups;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  /** Removes its listener when closed. A call that has begun may still finish. */
  @FunctionalInterface
  public interface Subscription extends AutoCloseable {
    @Override
    void close();
  }

  private PhialWatcher(WatchedGroups groups) {
    this.groups = groups;
  }

  /**
   * Creates a watcher. It contacts the nodes in the background once you use it.
   *
   * @param nodes the nodes' HTTP APIs as {@code host:port} or {@code http://host:port}, or all as
   *     {@code https://host:port}; all addresses of a name are used
   */
  public static PhialWatcher connect(String... nodes) {
    return connect(List.of(nodes));
  }

  /** Like {@link #connect(String...)}. */
  public static PhialWatcher connect(List<String> nodes) {
    return builder().connect(nodes);
  }

  /** Starts a watcher with a token, a CA file or other limits. */
  public static Builder builder() {
    return new Builder();
  }

  /** Calls the listener when a client becomes DEAD, and for each further failed run of a job. */
  public PhialWatcher onDead(String prefix, Consumer<ClientChange> listener) {
    return on(Verdict.DEAD, prefix, listener);
  }

  /** Calls the listener when a client registers or recovers. */
  public PhialWatcher onAlive(String prefix, Consumer<ClientChange> listener) {
    return on(Verdict.ALIVE, prefix, listener);
  }

  private PhialWatcher on(Verdict verdict, String prefix, Consumer<ClientChange> listener) {
    Objects.requireNonNull(listener, "listener");
    return onChange(
        prefix,
        change -> {
          if (change.to() == verdict) {
            listener.accept(change);
          }
        });
  }

  /** Calls the listener for every change, including those to SUSPECT and LEFT. */
  public PhialWatcher onChange(String prefix, Consumer<ClientChange> listener) {
    groups.follow(query(prefix, false), new FollowedGroup.Subscriber(listener::accept, false));
    return this;
  }

  /**
   * Calls the listener when events were lost, or came too late to be passed on in order. It gets
   * their number, if known. They need not concern the clients that you watch.
   */
  public PhialWatcher onMissed(Consumer<OptionalLong> listener) {
    groups.addMissedListener(Objects.requireNonNull(listener, "listener"));
    return this;
  }

  /** Passes the group's present state to the listener, then every change until you unsubscribe. */
  public Subscription watch(String prefix, GroupListener listener) {
    Objects.requireNonNull(listener, "listener");
    return groups.follow(query(prefix, false), new FollowedGroup.Subscriber(listener, true));
  }

  /**
   * Returns the present state of a group. A recent list is reused. Otherwise the nodes have 250 ms
   * to answer before you get the last list, marked stale. If there is none, they have 5 s, and then
   * the future fails with an {@link java.io.IOException}. Without the right to read any of the
   * group, it fails with a {@link ForbiddenException}. Do not block in a stage that you attach to
   * the future: all watchers share two threads for them.
   */
  public CompletableFuture<GroupState> group(String prefix) {
    return groups.state(query(prefix, false));
  }

  /** Like {@link #group} for one id, and cheaper for the nodes. An unknown client is not listed. */
  public CompletableFuture<GroupState> client(String id) {
    return groups.state(query(id, true));
  }

  /** Returns the healthiest clients of a {@link #group}; see {@link GroupState#pick}. */
  public CompletableFuture<List<WatchedClient>> pick(String prefix, int count) {
    GroupState.checkCount(count);
    return group(prefix).thenApply(state -> state.pick(count));
  }

  /** Tells whether events are arriving, and from which node. */
  public WatcherStatus status() {
    return groups.status();
  }

  /** Stops watching without waiting. A listener that is running may still finish. */
  @Override
  public void close() {
    groups.close();
    closed.complete(null);
  }

  private static WatchedGroups.Query query(String text, boolean isId) {
    String problem = text.isEmpty() && !isId ? null : ClientIds.textProblem(text);
    if (problem != null) {
      throw new IllegalArgumentException((isId ? "id " : "prefix ") + problem);
    }
    return new WatchedGroups.Query(text, isId);
  }

  /** The credentials and limits of a watcher. Not thread-safe. */
  public static final class Builder extends CredentialsBuilder<Builder> {
    private static final int LIMIT_MAX = 10_000;

    private Duration ageMax = Duration.ofSeconds(1);
    private int groupsMax = 64;
    private int clientsMax = LIMIT_MAX;

    private Builder() {}

    /** How long a list is reused: 100 ms to 1 h, by default 1 s. Longer spares the nodes. */
    public Builder ageMax(Duration value) {
      boolean fits = value.toMillis() >= 100 && value.compareTo(Duration.ofHours(1)) <= 0;
      check(fits, "ageMax", "100 ms to 1 h", value);
      ageMax = value;
      return this;
    }

    /** How many lists are cached besides those with listeners: 1 to 10,000, by default 64. */
    public Builder groupsMax(int value) {
      groupsMax = checked("groupsMax", value);
      return this;
    }

    /**
     * How many clients are listed per group: 1 to 10,000, which is the default. Listeners of a
     * larger group still get all events, but only the listed clients are repaired after a gap.
     */
    public Builder clientsMax(int value) {
      clientsMax = checked("clientsMax", value);
      return this;
    }

    private static int checked(String name, int value) {
      check(value >= 1 && value <= LIMIT_MAX, name, "1 to " + LIMIT_MAX, value);
      return value;
    }

    /** Creates the watcher; see {@link PhialWatcher#connect(String...)}. */
    public PhialWatcher connect(List<String> nodes) {
      GivenNodes given = GivenNodes.of(this);
      if (!given.beats().isEmpty()) {
        return watcher(given::findApis);
      } else if (nodes.isEmpty()) {
        throw new IllegalArgumentException("nodes must not be empty");
      }
      NodeList apis = NodeList.ofApis(nodes);
      return watcher(() -> apis);
    }

    private PhialWatcher watcher(NodeRequests.Nodes nodes) {
      Credentials credentials = Credentials.of(this);
      NodeRequests requests = new NodeRequests(nodes, credentials);
      var watcher = new PhialWatcher(new WatchedGroups(requests, ageMax, groupsMax, clientsMax));
      credentials.useUntil(watcher.closed);
      return watcher;
    }
  }
}
