package io.phial.node.api;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.phial.common.FairShares;
import io.phial.node.auth.Rights;
import io.phial.node.config.NodeConfig;
import io.phial.node.events.EventJournal;
import io.phial.node.ingress.BeatUrlParameters.InvalidParameterException;
import io.phial.node.sockets.ConnectionLimit;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the readers of the event stream. When all places are taken, a subject with fewer readers
 * takes one from the subject with the most. {@link RequestGuard} ends a stream when its rights end.
 */
final class EventStreams {
  private final Vertx vertx;
  private final EventJournal journal;
  private final int readersMax;
  private final long keepAliveMillis;
  private final Set<EventSubscriber> readers = ConcurrentHashMap.newKeySet();
  private final FairShares<EventSubscriber> places = new FairShares<>();
  private final ConnectionLimit room;
  private final Counter missed;
  private final Counter refused;
  private long timer = -1;

  EventStreams(
      Vertx vertx,
      NodeConfig.Http http,
      EventJournal journal,
      ConnectionLimit room,
      MeterRegistry registry) {
    this.room = room;
    this.vertx = vertx;
    this.journal = journal;
    this.readersMax = http.eventReadersMax();
    this.keepAliveMillis = http.eventKeepAlive().toMillis();
    this.missed = Counter.builder("phial.http.events.missed").register(registry);
    this.refused = Counter.builder("phial.http.event.readers.refused").register(registry);
    Gauge.builder("phial.http.event.readers", readers, Set::size).register(registry);
  }

  /** Starts the keep-alive timer. */
  void start() {
    timer = vertx.setPeriodic(keepAliveMillis, id -> readers.forEach(EventSubscriber::keepAlive));
  }

  /** Answers a request with the stream. */
  void open(HttpServerRequest request, Map<String, String> parameters, Rights rights)
      throws InvalidParameterException {
    EventFilter eventFilter = EventFilter.of(parameters, rights);
    Supplier<EventJournal.Start> start = start(request, parameters.get("after"), eventFilter);
    HttpServerResponse response = request.response();
    response.putHeader("content-type", "text/event-stream");
    response.putHeader("cache-control", "no-store");
    // Proxies that buffer would hold events back.
    response.putHeader("x-accel-buffering", "no");
    if (request.method().equals(HttpMethod.HEAD)) {
      response.end().onFailure(cause -> response.reset());
      return;
    }
    if (readers.size() >= readersMax && !makeRoomFor(rights.holder())) {
      refused.increment();
      // A browser gives up for good after any status but 200. It retries a stream that ends.
      response
          .end(": refused: too many event readers (limit " + readersMax + ")\nretry: 5000\n\n")
          .onFailure(cause -> response.reset());
      return;
    }
    response.setChunked(true);
    EventSubscriber reader =
        new EventSubscriber(
            vertx.getOrCreateContext(), response, journal, start, eventFilter, missed::increment);
    readers.add(reader);
    places.add(reader, rights.holder());
    // If the hold fails, the stream still works but may be evicted at the connection limit.
    room.hold(request.connection());
    Runnable remove =
        () -> {
          if (readers.remove(reader)) {
            reader.close();
            places.remove(reader);
            room.release(request.connection());
          }
        };
    response.endHandler(nothing -> remove.run());
    response.closeHandler(nothing -> remove.run());
    response.exceptionHandler(cause -> remove.run());
    reader.start();
  }

  private boolean makeRoomFor(String subject) {
    EventSubscriber surplus = places.oldestOfLargest(places.placesOf(subject) + 1);
    if (surplus != null) {
      refused.increment();
      surplus.end();
    }
    return surplus != null;
  }

  /**
   * Finds where a reader resumes. The header takes precedence over the parameter, because a
   * reconnecting browser sends the header along with the original URL.
   */
  private Supplier<EventJournal.Start> start(
      HttpServerRequest request, @Nullable String after, EventFilter eventFilter)
      throws InvalidParameterException {
    String lastId = request.getHeader("last-event-id");
    if (lastId != null && !lastId.isEmpty()) {
      return () -> eventFilter.resume(journal, lastId);
    }
    if (after == null) {
      return () -> eventFilter.start(journal);
    }
    if (!journal.isId(after)) {
      throw new InvalidParameterException(
          "after", "an id of this stream, or 0 for all retained events", after);
    }
    return () -> eventFilter.resume(journal, after);
  }

  /** Ends every stream. */
  void stop() {
    vertx.cancelTimer(timer);
    for (EventSubscriber reader : Set.copyOf(readers)) {
      reader.end();
    }
  }
}
