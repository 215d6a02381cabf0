package io.phial.membership.net;

import io.phial.Endpoint;
import io.phial.membership.gossip.PeerState;
import io.phial.membership.net.MisconfigurationReport.Cause;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Reports a member that stays alone although it has seeds. Confined to one event loop. */
public final class IsolationCheck {
  private static final long STEP_MILLIS = 5_000;
  private static final long ALONE_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final String selfId;
  private final MisconfigurationReport problems;
  private long metNanos;

  /** Creates the check without starting it. */
  public IsolationCheck(String selfId, MisconfigurationReport problems, long nowNanos) {
    this.selfId = selfId;
    this.problems = problems;
    this.metNanos = nowNanos;
  }

  /** Looks every few seconds, until this Vert.x is closed. */
  public void start(Vertx vertx, GossipLoop loop, SeedResolver names) {
    vertx.setPeriodic(
        STEP_MILLIS,
        timer -> {
          List<Endpoint> seeds =
              Stream.concat(loop.otherSeeds().stream(), names.unresolved().stream()).toList();
          look(loop.snapshot(), seeds, System.nanoTime());
        });
  }

  void look(GossipLoop.Snapshot now, Collection<Endpoint> otherSeeds, long nowNanos) {
    boolean hasPeer = now.ids(PeerState.ALIVE).stream().anyMatch(id -> !id.equals(selfId));
    if (hasPeer || otherSeeds.isEmpty() || now.shutOut()) {
      metNanos = nowNanos;
    }
    // Sort, because DNS shuffles its answers and a different text would be logged as a new problem.
    List<String> wanted = otherSeeds.stream().map(Endpoint::toString).sorted().toList();
    MisconfigurationReport.Names names = problems.names();
    problems.replace(
        Cause.JOIN,
        nowNanos - metNanos < ALONE_NANOS
            ? ""
            : "no other node answers at "
                + wanted
                + ": check "
                + names.seeds()
                + ", and that "
                + names.port()
                + " is open there for UDP and TCP",
        nowNanos);
  }
}
