package io.phial.node.clients;

import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalAdjuster;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Verdict;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Registration.Refused;
import io.phial.node.access.BeatUrlParameters.Unreadable;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A client connected to this node. The object doubles as its beat task, so a beat allocates
 * nothing. Only the shard's thread accesses its state.
 */
final class ConnectedClient implements BeatSink.Connected, ClientShard.Task {
  private static final long MILLI = 1_000_000L;

  private static final BeatSink.Listener NOBODY = (client, refusal) -> {};

  private final ClientShard owner;
  private final ConnectionOwnership claims;
  private final ProfileSelector profiles;
  private final ClientSpec spec;
  // NOBODY once the connection has ended. A separate flag would cost 8 bytes per connection.
  private BeatSink.Listener listener;

  ConnectedClient(
      ClientSpec spec,
      BeatSink.Listener listener,
      ClientShard owner,
      ConnectionOwnership claims,
      ProfileSelector profiles) {
    this.spec = spec;
    this.listener = listener;
    this.owner = owner;
    this.claims = claims;
    this.profiles = profiles;
  }

  private boolean offer(ClientShard.Task task) {
    return owner.offer(task);
  }

  private void insist(ClientShard.Task task) {
    owner.insist(task);
  }

  /**
   * Registers the client.
   *
   * @return false when the shard's queue is full
   */
  boolean open() {
    return offer(this::onOpen);
  }

  /**
   * Records that the client is alive but must retry later. No node expects a beat before then.
   *
   * @param waitMillis the retry delay sent to the client
   */
  void sentAway(int waitMillis) {
    offer(
        (clients, nowNanos) -> {
          int row = clients.shard().rowOf(spec.id());
          if (row != Shard.NONE) {
            clients.shard().onQuiet(row, -1, nowNanos + waitMillis * 1_000_000L, nowNanos);
          } else {
            claims.sentAway().put(spec.id(), waitMillis, nowNanos);
          }
        });
  }

  /** Notifies the connection that it no longer represents its client. */
  void takenOver() {
    listener.takenOver();
  }

  DuplicateIds.Sender sender() {
    return new DuplicateIds.Sender(listener.address(), spec.incarnation());
  }

  /** Returns the protocol name, one lower-case word. */
  String protocol() {
    return listener.protocol();
  }

  @Override
  public void beat() {
    offer(this);
  }

  @Override
  public void beat(byte[] payload) {
    if (!profiles.isPayloadWithin(payload.length, spec)) {
      beat();
      return;
    }
    offer(
        (clients, nowNanos) -> {
          run(clients, nowNanos);
          if (clients.connections().get(spec.id()) == this) {
            clients.words().put(spec.id(), payload, nowNanos);
          }
        });
  }

  @Override
  public void checkQuiet(int millis) throws Unreadable {
    String problem = profiles.ceilings().problem(spec, millis);
    if (problem != null) {
      throw new Unreadable(problem);
    }
  }

  @Override
  public void silent(int millis) {
    offer(
        (clients, nowNanos) -> {
          int known = clients.shard().rowOf(spec.id());
          if (clients.connections().get(spec.id()) == null
              || (known != Shard.NONE && clients.shard().verdict(known) == Verdict.LEFT)) {
            // The client was dropped or declared LEFT in the meantime. A beat brings it back.
            run(clients, nowNanos);
          }
          int row = clients.shard().rowOf(spec.id());
          if (row != Shard.NONE && clients.connections().get(spec.id()) == this) {
            clients.shard().onQuiet(row, -1, nowNanos + millis * 1_000_000L, nowNanos);
            clients.refutations().onBeat(clients, spec.id());
            claims.saveClaimed(clients, spec, nowNanos);
          }
        });
  }

  @Override
  public void keeps(int intervalMillis) {
    offer(
        (clients, nowNanos) -> {
          int row = clients.shard().rowOf(spec.id());
          if (row != Shard.NONE && clients.connections().get(spec.id()) == this) {
            clients.shard().onInterval(row, -1, intervalMillis * 1_000_000L, nowNanos);
            clients.refutations().onBeat(clients, spec.id());
            claims.saveClaimed(clients, spec, nowNanos);
          }
        });
  }

  @Override
  public void closed() {
    end(this::onClosed);
  }

  @Override
  public void moving() {
    end((clients, nowNanos) -> clients.connections().remove(spec.id(), this));
  }

  @Override
  public void goodbye() {
    goodbye("");
  }

  @Override
  public void goodbye(String how) {
    end((clients, nowNanos) -> onGoodbye(clients, how, nowNanos));
  }

  // The connection stays open, because the agent resumes when the program restarts. If this task
  // bypasses a full queue, an earlier beat can revive the client until it times out again.
  @Override
  public void gone(String how) {
    insist((clients, nowNanos) -> onGone(clients, how, nowNanos));
  }

  // Unlike a beat, the end of a connection is never repeated, so it bypasses a full queue and
  // overtakes the tasks there. Each connection ends once, which bounds these tasks.
  private void end(ClientShard.Task task) {
    insist(
        (clients, nowNanos) -> {
          listener = NOBODY;
          task.run(clients, nowNanos);
        });
  }

  @Override
  public void payload(String text) {
    byte[] word = text.getBytes(StandardCharsets.US_ASCII);
    offer(
        (clients, nowNanos) -> {
          if (clients.connections().get(spec.id()) == this) {
            clients.words().put(spec.id(), word, nowNanos);
          }
        });
  }

  @Override
  public void dropped() {
    end(this::onDropped);
  }

  private boolean hasEnded() {
    return listener == NOBODY;
  }

  private void onOpen(ClientShard clients, long nowNanos) {
    if (!hasEnded()) {
      register(clients, nowNanos, false);
    }
  }

  /**
   * Registers the client with the shard.
   *
   * @param again true if the client may use an interval that it received since it connected
   */
  private void register(ClientShard clients, long nowNanos, boolean again) {
    ConnectedClient before = clients.connections().put(spec.id(), this);
    boolean isHome = before != null && clients.shard().rowOf(spec.id()) != Shard.NONE;
    // Read the record before the shard overwrites it with this node's id. A client that only
    // updates its registration causes no store read, however often it does so.
    Future<Optional<ClientRecord>> record =
        isHome || spec.anonymous()
            ? Future.succeededFuture(Optional.empty())
            : claims.record(spec.id());
    ClientSpec paced = clients.shard().pacing().underLoad(spec);
    Refused full = clients.quotas().register(clients.shard(), paced, caller(), false, nowNanos);
    if (full != null) {
      clients.connections().remove(spec.id(), this);
      record.onComplete(read -> insist((shard, now) -> admitIfKnown(shard, record, full, now)));
    } else {
      boolean mayDiffer = again && spec.terms().chosen() && spec.terms().follows();
      if (mayDiffer || paced.intervalNanos() != spec.intervalNanos()) {
        listener.interval(spec, (int) (paced.intervalNanos() / MILLI));
      }
      if (!spec.anonymous()) {
        claims.claim(clients, spec.id(), record);
        clients.refutations().onBeat(clients, spec.id());
      }
    }
    if (before != null && before.listener != listener) {
      clients.duplicates().onReplaced(spec.id(), before.sender(), sender(), nowNanos);
      before.listener.takenOver();
    }
  }

  private Caller caller() {
    return Caller.of(listener.address(), listener.subject());
  }

  /** A client that comes from another node is not new, so it may use the reserve for takeovers. */
  private void admitIfKnown(
      ClientShard clients, Future<Optional<ClientRecord>> record, Refused full, long nowNanos) {
    boolean known = !hasEnded() && record.succeeded() && record.result().isPresent();
    if (known && clients.connection(spec.id()) != null) {
      return;
    }
    if (known
        && clients.quotas().register(clients.shard(), spec, caller(), true, nowNanos) == null) {
      register(clients, nowNanos, false);
    } else {
      refuse(clients.quotas().report(full, spec.id(), caller(), nowNanos));
    }
  }

  /** Refuses the client. Its connection closes, so an earlier registration over it ends too. */
  void refuse(Refused refusal) {
    BeatSink.Listener connection = listener;
    end(
        (clients, nowNanos) -> {
          ConnectedClient earlier = clients.connection(spec.id());
          if (earlier == this || (earlier != null && earlier.listener == connection)) {
            earlier.onClosed(clients, nowNanos);
          }
        });
    connection.refused(spec, refusal);
  }

  /** Handles a beat. */
  @Override
  public void run(ClientShard clients, long nowNanos) {
    ConnectedClient speaker = clients.connections().get(spec.id());
    if (hasEnded()) {
      return;
    }
    if (speaker != null && speaker != this) {
      clients.duplicates().onIgnoredBeat(spec, sender(), speaker.sender(), nowNanos);
      return;
    }
    int row = clients.shard().rowOf(spec.id());
    if (spec.anonymous() && (row == Shard.NONE || clients.shard().verdict(row) != Verdict.ALIVE)) {
      listener.recovered();
    }
    if (speaker == null || row == Shard.NONE) {
      // The client was dropped (its slot moved away and back, or it was long dead), but it is
      // beating here.
      register(clients, nowNanos, true);
      clients.duplicates().onTakenBack(spec, nowNanos);
    } else {
      if (listener.isKeepAlive()) {
        clients.shard().onKeepAlive(row, nowNanos);
      } else {
        clients.shard().onBeat(row, -1, nowNanos);
      }
      pace(clients, row, nowNanos);
      clients.refutations().onBeat(clients, spec.id());
    }
  }

  private void pace(ClientShard clients, int row, long nowNanos) {
    IntervalAdjuster pacing = clients.shard().pacing();
    long before = pacing.changes();
    int millis = pacing.toTellMillis(row);
    if (pacing.changes() != before) {
      // Save the record so that the next owner expects the new interval.
      claims.saveClaimed(clients, spec, nowNanos);
    }
    if (millis > 0) {
      listener.interval(spec, millis);
    }
  }

  private void onClosed(ClientShard clients, long nowNanos) {
    if (clients.connections().remove(spec.id(), this)) {
      int row = clients.shard().rowOf(spec.id());
      if (row != Shard.NONE) {
        clients.shard().onClosed(row, nowNanos);
      }
    }
  }

  private void onGoodbye(ClientShard clients, String how, long nowNanos) {
    if (clients.connections().remove(spec.id(), this)) {
      int row = clients.shard().rowOf(spec.id());
      if (row != Shard.NONE) {
        clients.shard().onGoodbye(row, how, nowNanos);
      }
    }
  }

  private void onGone(ClientShard clients, String how, long nowNanos) {
    if (clients.connections().remove(spec.id(), this)) {
      int row = clients.shard().rowOf(spec.id());
      if (row != Shard.NONE) {
        clients.shard().onGone(row, how, nowNanos);
      }
    }
  }

  private void onDropped(ClientShard clients, long nowNanos) {
    if (clients.connections().remove(spec.id(), this)) {
      int row = clients.shard().rowOf(spec.id());
      if (row != Shard.NONE) {
        clients.shard().drop(row);
      }
    }
  }
}
