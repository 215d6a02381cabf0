package io.phial.client;

import java.nio.channels.SelectionKey;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client's sockets. All state except {@code ended}, {@code closed} and {@code status} is confined
 * to the loop thread.
 */
abstract class ClientChannel {
  private final BeatLoop loop;
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private volatile boolean closed;
  private volatile ConnectionStatus status;
  private @Nullable HttpProtocol replacement;
  private long timerNanos;
  private boolean timed;

  ClientChannel(BeatLoop loop, ProtocolOptions options, ConnectionStatusListener listener) {
    this.loop = loop;
    this.status =
        new ConnectionStatusTracker(options.nodes(), listener).status(options.intervalNanos());
  }

  /** The state machine that uses this channel's sockets. */
  abstract ClientProtocol ownProtocol();

  /** The state machine in use. */
  final ClientProtocol protocol() {
    return replacement == null ? ownProtocol() : replacement;
  }

  /** Closes the sockets and continues over HTTP, unless the client is registered. */
  final void fallBackTo(HttpProtocol http) {
    guarded(() -> {
      if (replacement == null && !ownProtocol().status().registered()) {
        release();
        replacement = http;
        http.takeOverFrom(ownProtocol(), System.nanoTime());
      }
    });
  }

  /** Opens any sockets needed and starts the state machine. */
  abstract void open(long nowNanos);

  /** A socket of this client is ready. */
  abstract void onReady(SelectionKey key, long nowNanos);

  /** Closes the sockets without notifying the state machine. */
  abstract void release();

  BeatLoop loop() {
    return loop;
  }

  ConnectionStatus status() {
    // A listener runs before the status is published.
    return loop.isLoopThread() ? protocol().status() : status;
  }

  /** Waits until the published status is registered. Returns false on timeout or when closed. */
  final synchronized boolean awaitRegistered(long limitNanos) throws InterruptedException {
    long begunNanos = System.nanoTime();
    while (!closed && !status().registered()) {
      long waitedNanos = System.nanoTime() - begunNanos;
      if (waitedNanos >= limitNanos || loop.isLoopThread()) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, limitNanos - waitedNanos);
    }
    return !closed;
  }

  private synchronized void publish(ConnectionStatus next) {
    status = next;
    notifyAll();
  }

  /** Completes when the client is gone. */
  CompletableFuture<Boolean> ended() {
    return ended;
  }

  boolean isClosed() {
    return closed;
  }

  long timerNanos() {
    return timerNanos;
  }

  void timerNanos(long atNanos) {
    timerNanos = atNanos;
    timed = true;
  }

  final void start(long nowNanos) {
    guarded(() -> open(nowNanos));
  }

  final void ready(SelectionKey key, long nowNanos) {
    guarded(() -> onReady(key, nowNanos));
  }

  final void wake(long nowNanos) {
    timed = false;
    guarded(() -> protocol().onWake(nowNanos));
  }

  /** Runs an input on the loop, through {@link #guarded}. Any thread may call this. */
  final void submit(Runnable input) {
    loop.execute(() -> guarded(input));
  }

  /** Stops immediately, as a crash would. */
  final void abandon() {
    if (!closed) {
      closed = true;
      publish(status);
      release();
      loop.ended();
      ended.complete(true);
    }
  }

  /** Runs a state machine input, then publishes the status and updates the timer. */
  final void guarded(Runnable input) {
    if (closed) {
      return;
    }
    try {
      input.run();
    } catch (Throwable e) {
      // Continue after any failure, or the client would never be scheduled again.
      BeatLoop.report(e);
    }
    publish(protocol().status());
    if (protocol().isDone()) {
      abandon();
      return;
    }
    long wakeAt = protocol().wakeAtNanos();
    // Keep an earlier timer. It is rescheduled when it fires.
    if (!timed || wakeAt - timerNanos < 0) {
      loop.wakeAt(this, wakeAt);
    }
  }
}
