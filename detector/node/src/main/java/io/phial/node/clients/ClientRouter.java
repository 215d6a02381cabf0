package io.phial.node.clients;

import io.micrometer.core.instrument.MeterRegistry;
import io.phial.core.placement.Slots;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.IntervalAdjuster;
import io.phial.core.registry.PhaseSpreader;
import io.phial.core.registry.SessionAllocator;
import io.phial.core.registry.Shard;
import io.phial.core.registry.Verdict;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.NodeInfo;
import io.phial.core.wire.Tickets;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.access.BeatSink.Listener;
import io.phial.node.access.BeatSink.Registration;
import io.phial.node.access.udp.ClientSecrets;
import io.phial.node.cluster.ClusterBackend;
import io.phial.node.cluster.NodeBus;
import io.phial.node.config.NodeConfig;
import io.phial.node.view.SlotOwners;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Routes incoming beats to the shard that judges the client. A connected client is judged on this
 * node, a datagram client on the owner of its slot. Thread-safe.
 */
final class ClientRouter implements BeatSink {
  private static final int RETRY_MILLIS = 500;

  /** Result for an unknown session: the client must register again. */
  static final int UNKNOWN = -1;

  private final ClientShards clients;
  private final SlotOwners slotOwners;
  private final NodeBus bus;
  private final BeatForwarder forwarder;
  private final PendingReregistrations unknown;
  private final SessionAllocator sessions;
  private final ClientSecrets secrets;
  private final PhaseSpreader phases = new PhaseSpreader();
  private final ConnectionOwnership claims;
  private final RemoteRegistrations remote;
  private final ProfileSelector profiles;
  private final PendingIntervals told = new PendingIntervals();
  private final AdmissionControl gate;
  private final boolean redirects;

  ClientRouter(
      NodeConfig.Clients limits,
      ClientShards clients,
      SlotOwners slotOwners,
      ClusterBackend cluster,
      BeatForwarder forwarder,
      PendingReregistrations unknown,
      RandomGenerator random) {
    this.clients = clients;
    this.slotOwners = slotOwners;
    this.claims =
        new ConnectionOwnership(
            clients, slotOwners, cluster, new RetryLaterClients(limits.sentAwayMax()));
    this.profiles = new ProfileSelector(limits, clients.profiles());
    this.gate = new AdmissionControl(limits);
    this.redirects = limits.redirect();
    this.bus = cluster.bus();
    this.remote = new RemoteRegistrations(bus);
    this.forwarder = forwarder;
    this.unknown = unknown;
    this.sessions = new SessionAllocator(random);
    this.secrets = new ClientSecrets(limits);
  }

  void meter(MeterRegistry meters) {
    profiles.meter(meters);
    gate.meter(meters);
    claims.sentAway().meter(meters);
    unknown.meter(meters);
    told.meter(meters);
  }

  /** Registers the bus handlers. Call once, before the store starts. */
  void serve() {
    claims.serve();
    bus.serve(
        RemoteRegistrations.REGISTER,
        request -> RemoteRegistrations.answer(request, this::registerForOther));
  }

  ClientSecrets secrets() {
    return secrets;
  }

  ConnectionOwnership claims() {
    return claims;
  }

  @Override
  public Connected connect(ClientSpec spec, Listener listener) {
    ClientShard shard = clients.ofId(spec.id());
    ConnectedClient connection = new ConnectedClient(spec, listener, shard, claims, profiles);
    Registration.Refused tooLong = profiles.ceilings().refuseConnection(spec);
    if (tooLong != null) {
      connection.refuse(tooLong);
      return connection;
    }
    boolean admitted = spec.anonymous() || listener.isKnown();
    Registration.Refused later = admitted ? null : gate.refuseConnection(spec.id());
    if (later != null) {
      connection.sentAway(later.retryAfterMillis());
      listener.refused(spec, later);
      return connection;
    }
    if (!connection.open()) {
      listener.refused(spec, new Registration.Refused("overloaded", RETRY_MILLIS));
    }
    return connection;
  }

  /** Returns the rejection for a connectionless client, or null if it may register now. */
  Registration.@Nullable Refused refuseNewcomer(String id) {
    return gate.refuseDatagrams(id);
  }

  @Override
  public Future<Registration> register(ClientSpec spec) {
    return register(spec, "");
  }

  @Override
  public Future<Registration> register(ClientSpec spec, String address) {
    return register(spec, address, "");
  }

  @Override
  public Future<Registration> register(ClientSpec spec, String address, String subject) {
    Caller caller = Caller.of(address, subject);
    Registration.Refused tooLong = profiles.ceilings().refuseDatagrams(spec);
    Registration.Refused later = tooLong != null ? tooLong : refuseNewcomer(spec.id());
    if (later != null) {
      return Future.succeededFuture(later);
    }
    NodeInfo owner = slotOwners.ownerOf(Slots.slotOf(spec.id()));
    if (owner == null || slotOwners.isOutdated()) {
      return Future.succeededFuture(new Registration.Refused("starting", RETRY_MILLIS));
    }
    Future<Registration> answer =
        owner.id().equals(slotOwners.selfId())
            ? registerHere(spec, caller)
            : remote.register(owner.id(), spec, caller);
    return answer
        .onSuccess(
            registration -> {
              if (registration instanceof Registration.Accepted accepted) {
                unknown.remove(accepted.session());
                told.remove(accepted.session());
              }
            })
        .otherwise(new Registration.Refused("overloaded", RETRY_MILLIS));
  }

  private Future<Registration> registerForOther(ClientSpec spec, Caller caller) {
    if (!slotOwners.isMine(Slots.slotOf(spec.id())) || slotOwners.isOutdated()) {
      return Future.succeededFuture(new Registration.Refused("owner changing", RETRY_MILLIS));
    }
    return registerHere(spec, caller);
  }

  private Future<Registration> registerHere(ClientSpec spec, Caller caller) {
    return clients.ofId(spec.id()).ask((shard, now) -> registerOn(shard, spec, caller, now));
  }

  @Override
  public ClientSpec profiled(ClientSpec spec, ClientTraits usage, boolean mayChoose) {
    return profiles.profiled(spec, usage, mayChoose);
  }

  @Override
  public long longestIntervalNanos(ClientSpec spec) {
    return profiles.longestIntervalNanos(spec);
  }

  @Override
  public int payloadBytesMax(ClientSpec spec) {
    return profiles.payloadBytesMax(spec);
  }

  @Override
  public int firstBeatMillis(int intervalMillis) {
    // The lock covers a few instructions per registration, so contention is rare.
    synchronized (phases) {
      long nanos = phases.firstBeatNanos(intervalMillis * 1_000_000L, System.nanoTime());
      return (int) (nanos / 1_000_000);
    }
  }

  private Registration registerOn(
      ClientShard shard, ClientSpec declared, Caller caller, long nowNanos) {
    String address = caller.address();
    shard.duplicates().onConnectionless(shard.shard(), declared, address, nowNanos);
    ClientSpec spec = shard.shard().pacing().underLoad(declared);
    SessionAllocator.Given given = sessions.give(shard.shard(), spec);
    int session = given.session();
    if (session == 0) {
      return new Registration.Refused("slot full", RETRY_MILLIS);
    }
    int intervalMillis = intervalMillis(spec.intervalNanos());
    ClientSpec named = spec.withSession(given.current(), intervalMillis * 1_000_000L);
    Registration.Refused full = admit(shard, named, caller, nowNanos);
    if (full != null) {
      return full;
    }
    int row = shard.shard().rowOf(spec.id());
    unknown.remove(session);
    ConnectedClient before = shard.connections().remove(spec.id());
    if (before != null) {
      DuplicateIds.Sender after = new DuplicateIds.Sender(address, spec.incarnation());
      shard.duplicates().onReplaced(spec.id(), before.sender(), after, nowNanos);
    }
    if (shard.shard().verdict(row) != Verdict.LEFT) {
      claims.save(shard, spec.id(), nowNanos);
    }
    boolean asDeclared = spec.intervalNanos() == declared.intervalNanos();
    return new Registration.Accepted(session, asDeclared ? 0 : intervalMillis);
  }

  /** Registers a connectionless client within the quotas, or returns why not. */
  Registration.@Nullable Refused admit(
      ClientShard shard, ClientSpec spec, Caller caller, long nowNanos) {
    boolean mayBeKnown = shard.isLoading(slotOwners.view());
    Registration.Refused full =
        shard.quotas().register(shard.shard(), spec, caller, mayBeKnown, nowNanos);
    return full == null ? null : shard.quotas().report(full, spec.id(), caller, nowNanos);
  }

  @Override
  public @Nullable String ceilingProblem(ClientSpec spec, int quietMillis) {
    return profiles.ceilings().problem(spec, quietMillis);
  }

  @Override
  public long quietMillisMax(ClientSpec spec) {
    return profiles.ceilings().quietMillisMax(spec);
  }

  @Override
  public Datagrams datagrams(Context loop) {
    return new DatagramDispatcher(
        clients, slotOwners, forwarder, unknown, taker(), clients.on(loop));
  }

  /** Returns the datagram handler, which runs on the target shard's thread. */
  DatagramDispatcher.Taker taker() {
    return new DatagramDispatcher.Taker() {
      @Override
      public void take(
          ClientShard to, int session, long ticket, int sequence, boolean bye, long now) {
        answerNext(session, sequence, takeDatagram(to, session, ticket, sequence, bye, now), now);
      }

      @Override
      public void taken(ClientShard to, int session, int sequence, int row, long now) {
        answerNext(session, sequence, answer(to, row, session, sequence, now), now);
      }

      @Override
      public void word(
          ClientShard to, int session, long ticket, int sequence, byte[] payload, long now) {
        answerNext(
            session, sequence, takePayload(to, session, ticket, sequence, payload, now), now);
      }

      @Override
      public void silent(
          ClientShard to, int session, long ticket, int sequence, int millis, long now) {
        answerNext(session, sequence, takeSilence(to, session, ticket, sequence, millis, now), now);
      }
    };
  }

  // Only for clients that beat to this node. Others get the reply from the node that acks them.
  private void answerNext(int session, int sequence, int taken, long nowNanos) {
    if (taken == UNKNOWN) {
      unknown.add(session, nowNanos);
    } else {
      tell(session, sequence, taken, nowNanos);
    }
  }

  /**
   * Handles a datagram beat with a payload on the shard's thread. Duplicates are ignored, so an old
   * payload cannot be replayed.
   *
   * @return as {@link #takeDatagram}
   */
  int takePayload(
      ClientShard shard, int session, long ticket, int sequence, byte[] payload, long nowNanos) {
    int row = rowOf(shard, session, ticket);
    if (row == Shard.NONE) {
      return takeDatagram(shard, session, ticket, sequence, false, nowNanos);
    }
    if (shard.shard().onBeat(row, sequence, nowNanos)) {
      shard.words().put(shard.shard().spec(row).id(), payload, nowNanos);
    }
    return answer(shard, row, session, sequence, nowNanos);
  }

  /**
   * Handles a silence announcement on the shard's thread. Duplicates are ignored.
   *
   * @return 0, or {@link #UNKNOWN} when the session is not known here
   */
  int takeSilence(
      ClientShard shard, int session, long ticket, int sequence, int millis, long nowNanos) {
    int row = rowOf(shard, session, ticket);
    if (row == Shard.NONE) {
      return takeDatagram(shard, session, ticket, sequence, false, nowNanos);
    }
    long untilNanos = nowNanos + profiles.ceilings().quietNanos(shard.shard().spec(row), millis);
    if (shard.shard().onQuiet(row, sequence, untilNanos, nowNanos)) {
      // Save the record so that the next owner honours the silence.
      claims.save(shard, shard.shard().id(row), nowNanos);
    }
    return 0;
  }

  /**
   * Handles a datagram beat or goodbye on the shard's thread.
   *
   * @return the interval for the client's next ack in milliseconds, 0 for none, or {@link #UNKNOWN}
   *     if the client must register again
   */
  int takeDatagram(
      ClientShard shard, int session, long ticket, int sequence, boolean goodbye, long nowNanos) {
    int row = rowOf(shard, session, ticket);
    if (row == Shard.NONE) {
      boolean loading = shard.isLoading(slotOwners.view());
      if (loading && !goodbye) {
        shard.earlyBeats().put(session, sequence, ticket, secrets.get());
      }
      if (loading || slotOwners.isOutdated()) {
        return 0;
      }
      return UNKNOWN;
    }
    if (goodbye) {
      shard.shard().onGoodbye(row, sequence, nowNanos);
      return 0;
    }
    shard.shard().onBeat(row, sequence, nowNanos);
    return answer(shard, row, session, sequence, nowNanos);
  }

  /**
   * Under access control, a session counts as unknown if it now belongs to another client. So does
   * that of a DEAD client without a counter here, because its datagram may be a recording.
   */
  private int rowOf(ClientShard shard, int session, long ticket) {
    Shard table = shard.shard();
    if (SessionAllocator.isForeign(table, session, ticket, secrets.get())) {
      return Shard.NONE;
    }
    int row = SessionAllocator.rowOf(table, session);
    boolean mayBeReplayed =
        ticket != Tickets.NONE
            && row != Shard.NONE
            && SessionAllocator.isDeadWithoutCounter(table, row);
    return mayBeReplayed ? Shard.NONE : row;
  }

  /** Returns the result of {@link #takeDatagram} for a known client. */
  private int answer(ClientShard shard, int row, int session, int sequence, long nowNanos) {
    if (SessionAllocator.isToRenew(session, sequence) || shard.shard().isLost(row, sequence)) {
      return UNKNOWN;
    }
    return toTellMillis(shard, row, nowNanos);
  }

  /** Returns the interval to send to a client after a beat, in milliseconds; 0 for none. */
  int toTellMillis(ClientShard shard, int row, long nowNanos) {
    IntervalAdjuster pacing = shard.shard().pacing();
    long before = pacing.changes();
    int millis = pacing.toTellMillis(row);
    if (pacing.changes() != before) {
      // Save the record so that the next owner expects the new interval.
      claims.save(shard, shard.shard().spec(row).id(), nowNanos);
    }
    return millis;
  }

  /** Queues a new interval for the ack of the client's next beat. Thread-safe. */
  void tell(int session, int sequence, int millis, long nowNanos) {
    if (millis > 0) {
      told.put(session, sequence, millis, nowNanos);
    }
  }

  @Override
  public int ackIntervalMillis(int session, int sequence) {
    return told.take(session, sequence);
  }

  /** Removes expired entries. Call periodically. */
  void sweep(long nowNanos) {
    unknown.sweep(nowNanos);
    told.sweep(nowNanos);
    claims.sentAway().sweep(nowNanos);
  }

  @Override
  public @Nullable String elsewhere(String id) {
    if (!redirects) {
      return null;
    }
    NodeInfo owner = slotOwners.ownerOf(Slots.slotOf(id));
    return owner == null || owner.id().equals(slotOwners.selfId()) ? null : owner.tcp().toString();
  }

  @Override
  public int intervalMillis(long declaredNanos) {
    return profiles.intervalMillis(declaredNanos);
  }
}
