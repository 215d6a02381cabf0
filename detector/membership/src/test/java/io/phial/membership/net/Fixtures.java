package io.phial.membership.net;

import io.phial.Endpoint;
import io.phial.membership.wire.NodeInfo;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** What the tests of this module share. */
public final class Fixtures {
  static final MisconfigurationReport.Names NAMES =
      new MisconfigurationReport.Names(
          "gossip.keys", "cluster.name", "gossip.seal", "node.id", "join", "gossip.port");

  private static final long LIMIT_SECONDS = 60;

  private Fixtures() {}

  static NodeInfo node(String id) {
    Endpoint at = new Endpoint("10.0.0." + id.substring(1), 7946);
    return new NodeInfo(id, "", at, at, at, at, 1);
  }

  /** Waits for a result. */
  public static <T> T await(Future<T> future) throws Exception {
    return future.await(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  /** Waits for a condition. */
  public static void until(String what, BooleanSupplier condition) throws InterruptedException {
    long begun = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - begun > TimeUnit.SECONDS.toNanos(LIMIT_SECONDS)) {
        throw new AssertionError("waited in vain for " + what);
      }
      Thread.sleep(10);
    }
  }
}
