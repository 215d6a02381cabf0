package io.phial.agent;

import com.sun.net.httpserver.HttpExchange;
import io.phial.client.watch.ClientChange;
import io.phial.client.watch.GroupListener;
import io.phial.client.watch.GroupState;
import io.phial.client.watch.PhialWatcher;
import io.phial.client.watch.WatcherStatus;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/** Sends a group's state and changes to one local reader as server-sent events. */
final class PeerEventStream implements GroupListener {
  private static final int WAITING_MAX = 256;

  /** Only a write reveals that a reader has gone. */
  private static final long KEEP_ALIVE_SECONDS = 2;

  private final PhialWatcher watcher;
  private final String group;
  private final BlockingQueue<String> waiting = new ArrayBlockingQueue<>(WAITING_MAX);
  private volatile boolean isOverrun;

  PeerEventStream(PhialWatcher watcher, String group) {
    this.watcher = watcher;
    this.group = group;
  }

  /** Blocks until the reader leaves or falls behind. */
  void serve(HttpExchange exchange) throws IOException {
    PhialWatcher.Subscription subscription = watcher.watch(OwnVerdictCache.prefixOf(group), this);
    try (subscription) {
      exchange.getResponseHeaders().set("content-type", "text/event-stream");
      exchange.sendResponseHeaders(200, 0);
      WatcherStatus sent = null;
      while (!isOverrun) {
        String next = waiting.poll(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
        WatcherStatus status = watcher.status();
        if (sent == null || !sent.node().equals(status.node())) {
          sent = status;
          write(exchange, event("status", LocalJson.status(status)));
        }
        write(exchange, next == null ? ": keep-alive\n\n" : next);
      }
      write(exchange, missed(OptionalLong.empty()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void write(HttpExchange exchange, String text) throws IOException {
    exchange.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
    exchange.getResponseBody().flush();
  }

  @Override
  public void onState(GroupState state) {
    queue(event("state", LocalJson.peers(group, state, state.clients())));
  }

  @Override
  public void onChange(ClientChange change) {
    queue(event("change", LocalJson.change(change)));
  }

  @Override
  public void onMissed(OptionalLong count) {
    queue(missed(count));
  }

  // All readers share the watcher's thread. One that stops reading holds up the others only once.
  private void queue(String event) {
    try {
      if (!isOverrun && !waiting.offer(event, 1, TimeUnit.SECONDS)) {
        isOverrun = true;
      }
    } catch (InterruptedException e) {
      isOverrun = true;
      Thread.currentThread().interrupt();
    }
  }

  private static String missed(OptionalLong count) {
    Long number = count.isPresent() ? count.getAsLong() : null;
    return event("missed", json -> json.writeObjectField("missed", number));
  }

  private static String event(String type, LocalJson.Fields data) {
    return "event: " + type + "\ndata: " + LocalJson.object(data) + "\n\n";
  }
}
