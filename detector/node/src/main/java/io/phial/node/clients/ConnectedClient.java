package io.phial.node.clients;

import io.phial.core.registry.ClientRecord;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalAdjuster;
import io.phial.core.registry.Shard;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Registration.Refused;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * A client whose connection lives here. It is its own task for beats, so that a beat allocates
 * nothing. The state is touched on the shard's thread only.
 */
final class ConnectedClient implements BeatSink.Connected, ClientShard.Task {
  private static final long MILLI = 1_000_000L;
  private static final Refused NODE_FULL = new Refused("node full", 5000);
  private static final BeatSink.Listener NOBODY = (client, refusal) -> {};

  private final ClientShard owner;
  private final ConnectionOwnership claims;
  private final ProfileSelector profiles;
  private final ClientSpec spec;
  // NOBODY after its end: a mark of its own would take 8 bytes for each connection.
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
   * It lives, but has to come back later: it is not expected before, here or by another node that
   * judges it.
   *
   * @param waitMillis what it was told to wait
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

  /** Tells it that it does not speak for its client any more. */
  void takenOver() {
    listener.takenOver();
  }

  /** How its beats travel, one lower-case word. */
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
  public void silent(int millis) {
    offer(
        (clients, nowNanos) -> {
          if (clients.connections().get(spec.id()) == null) {
            // Forgotten meanwhile, as for a beat.
            run(clients, nowNanos);
          }
          int row = clients.shard().rowOf(spec.id());
          if (row != Shard.NONE && clients.connections().get(spec.id()) == this) {
            clients.shard().onQuiet(row, -1, nowNanos + millis * 1_000_000L, nowNanos);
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
    end(this::onGoodbye);
  }

  // No end of the connection: whoever watches the program goes on when it was started again. A beat
  // that this overtakes past a full queue can revive the client, until its silence tells.
  @Override
  public void gone(String how) {
    insist((clients, nowNanos) -> onGone(clients, how, nowNanos));
  }

  // A lost beat is followed by the next one, a lost end by nothing. So ends go past a full queue;
  // what bounds them is that each connection has one. They overtake what waits there.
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
   * Puts its client on the books.
   *
   * @param again it may keep an interval that it was told since it opened
   */
  private void register(ClientShard clients, long nowNanos, boolean again) {
    ConnectedClient before = clients.connections().put(spec.id(), this);
    boolean isHome = before != null && clients.shard().rowOf(spec.id()) != Shard.NONE;
    // Asked before the shard writes the client's new record, else this node would only find itself.
    // Who only says something new of itself, as often as it likes, costs the store no question.
    Future<Optional<ClientRecord>> record =
        isHome || spec.anonymous()
            ? Future.succeededFuture(Optional.empty())
            : claims.record(spec.id());
    ClientSpec paced = clients.shard().pacing().underLoad(spec);
    if (clients.shard().register(paced, nowNanos) == Shard.NONE) {
      clients.connections().remove(spec.id(), this);
      listener.refused(spec, NODE_FULL);
    } else {
      boolean mayDiffer = again && spec.terms().chosen() && spec.terms().follows();
      if (mayDiffer || paced.intervalNanos() != spec.intervalNanos()) {
        listener.interval(spec, (int) (paced.intervalNanos() / MILLI));
      }
      if (!spec.anonymous()) {
        claims.claim(clients, spec.id(), record);
      }
    }
    if (before != null && before.listener != listener) {
      before.listener.takenOver();
    }
  }

  /** It beat. */
  @Override
  public void run(ClientShard clients, long nowNanos) {
    ConnectedClient speaker = clients.connections().get(spec.id());
    if (hasEnded() || (speaker != null && speaker != this)) {
      return;
    }
    int row = clients.shard().rowOf(spec.id());
    if (speaker == null || row == Shard.NONE) {
      // Forgotten meanwhile (its slot moved away and back, or it was long dead): it is here and
      // it beats.
      register(clients, nowNanos, true);
    } else {
      if (listener.isKeepAlive()) {
        clients.shard().onKeepAlive(row, nowNanos);
      } else {
        clients.shard().onBeat(row, -1, nowNanos);
      }
      pace(clients, row, nowNanos);
    }
  }

  private void pace(ClientShard clients, int row, long nowNanos) {
    IntervalAdjuster pacing = clients.shard().pacing();
    long before = pacing.changes();
    int millis = pacing.toTellMillis(row);
    if (pacing.changes() != before) {
      // Whoever takes the client over has to expect it as late as this node does from now on.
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

  private void onGoodbye(ClientShard clients, long nowNanos) {
    if (clients.connections().remove(spec.id(), this)) {
      int row = clients.shard().rowOf(spec.id());
      if (row != Shard.NONE) {
        clients.shard().onGoodbye(row, nowNanos);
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
