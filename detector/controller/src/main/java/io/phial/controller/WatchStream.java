package io.phial.controller;

import java.io.IOException;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection of a watch. A quiet one looks like a dead one, so it is pinged, as client-go pings
 * its connection. Bookmarks would not do: a server without a watch cache sends none.
 */
final class WatchStream implements WebSocket.Listener {
  /** How a connection has ended. */
  enum End {
    CLOSED,
    FELL_SILENT,
    /** Nothing has ever come, so something on the way may swallow all events. */
    NEVER_HEARD
  }

  private static final int PINGS_PER_TIMEOUT = 4;

  private final Consumer<JsonView> events;
  private final Runnable onHeard;
  private final CompletableFuture<End> end = new CompletableFuture<>();
  private StringBuilder message = new StringBuilder();
  private volatile long heardNanos;
  private volatile boolean wasHeard;

  /** Takes an action for each event, and one that follows each event or pong. */
  WatchStream(Consumer<JsonView> events, Runnable onHeard) {
    this.events = events;
    this.onHeard = onHeard;
  }

  /** Blocks until the connection ends, or has been silent for a time. No event follows. */
  End await(WebSocket socket, Duration timeout) throws IOException, InterruptedException {
    heardNanos = System.nanoTime();
    try {
      while (System.nanoTime() - heardNanos < timeout.toNanos()) {
        // A ping that cannot be sent gets no pong.
        var _ = socket.sendPing(ByteBuffer.allocate(0));
        try {
          return end.get(timeout.toNanos() / PINGS_PER_TIMEOUT, TimeUnit.NANOSECONDS);
        } catch (TimeoutException _) {
          // It is still open.
        }
      }
      return wasHeard ? End.FELL_SILENT : End.NEVER_HEARD;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException ofEvent) {
        throw ofEvent;
      }
      throw new IOException(e);
    } finally {
      synchronized (this) {
        end.complete(End.CLOSED);
      }
      socket.abort();
    }
  }

  @Override
  public synchronized @Nullable CompletionStage<?> onText(
      WebSocket socket, CharSequence part, boolean isLast) {
    message.append(part);
    if (isLast && !end.isDone()) {
      String text = message.toString();
      message = new StringBuilder();
      try {
        ObjectParser.readEvent(text, events);
      } catch (RuntimeException e) {
        end.completeExceptionally(e);
      }
    }
    hear(socket);
    return null;
  }

  @Override
  public synchronized @Nullable CompletionStage<?> onPong(WebSocket socket, ByteBuffer data) {
    hear(socket);
    return null;
  }

  private void hear(WebSocket socket) {
    if (!end.isDone()) {
      heardNanos = System.nanoTime();
      wasHeard = true;
      onHeard.run();
      socket.request(1);
    }
  }

  @Override
  public @Nullable CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
    end.complete(End.CLOSED);
    return null;
  }

  @Override
  public void onError(WebSocket socket, Throwable error) {
    end.completeExceptionally(new IOException(error));
  }
}
