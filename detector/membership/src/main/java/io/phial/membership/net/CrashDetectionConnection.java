package io.phial.membership.net;

import io.phial.Endpoint;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A persistent connection to an observed node, used to notice immediately when its process exits.
 * Sends an identifying frame on connect and periodically afterwards, so that the peer keeps it
 * open. Runs on the gossip event loop.
 */
final class CrashDetectionConnection {
  private static final long RETRY_MILLIS = 500;
  private static final int FAILURES_MAX = 20;

  private final Vertx vertx;
  private final NetClient client;
  private final Endpoint to;
  private final Supplier<Buffer> keepAlive;
  private final long keepAliveMillis;
  private final Consumer<Boolean> onLost;
  private @Nullable NetSocket connection;
  private int failures;
  private boolean broken;
  private boolean ended;

  /**
   * Creates the connection without opening it.
   *
   * @param keepAlive builds a new identifying frame on each call
   * @param onLost called when an open connection ends, with true if the peer closed it cleanly
   */
  CrashDetectionConnection(
      Vertx vertx,
      NetClient client,
      Endpoint to,
      Supplier<Buffer> keepAlive,
      long keepAliveMillis,
      Consumer<Boolean> onLost) {
    this.vertx = vertx;
    this.client = client;
    this.to = to;
    this.keepAlive = keepAlive;
    this.keepAliveMillis = keepAliveMillis;
    this.onLost = onLost;
  }

  Endpoint to() {
    return to;
  }

  void connect() {
    client.connect(to.port(), to.host()).onSuccess(this::onConnected).onFailure(e -> retry());
  }

  private void onConnected(NetSocket opened) {
    if (ended) {
      opened.close().otherwiseEmpty();
      return;
    }
    connection = opened;
    broken = false;
    forgetFailures();
    opened.exceptionHandler(e -> broken = true);
    opened.closeHandler(v -> {
      connection = null;
      if (!ended) {
        onLost.accept(!broken);
        retry();
      }
    });
    speak(opened);
  }

  // A full write queue means the peer is paused or gone, so do not add to it.
  @SuppressWarnings("ReferenceEquality") // A connection is known by its identity.
  private void speak(NetSocket opened) {
    if (connection == opened) {
      if (!opened.writeQueueFull()) {
        opened.write(keepAlive.get()).otherwiseEmpty();
      }
      vertx.setTimer(keepAliveMillis, id -> speak(opened));
    }
  }

  boolean keepsFailing() {
    return failures == FAILURES_MAX;
  }

  void forgetFailures() {
    failures = 0;
  }

  private void retry() {
    failures = Math.min(failures + 1, FAILURES_MAX);
    if (!ended) {
      vertx.setTimer(
          RETRY_MILLIS,
          id -> {
            if (!ended && connection == null) {
              connect();
            }
          });
    }
  }

  void end() {
    ended = true;
    if (connection != null) {
      connection.close().otherwiseEmpty();
    }
  }
}
