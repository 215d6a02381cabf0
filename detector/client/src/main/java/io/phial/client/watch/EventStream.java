package io.phial.client.watch;

import static java.util.stream.Collectors.joining;

import io.phial.client.access.NodeApi;
import io.phial.protocol.ClientIds;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the cluster's events on its own thread and passes each on once, from whichever node. */
/*
 * A silent stream may mean a quiet cluster, a frozen node or a connection that a firewall dropped.
 * Reopening it after each read timeout tells these apart, and costs no more than a probe would. The
 * same node resumes at the exact position.
 *
 * A change of the prefixes reopens it too. The old connection's messages are dropped from then on,
 * so the position never passes an event that a new listener needs.
 */
final class EventStream {
  private static final int LINE_BYTES_MAX = 16_384;
  private static final int PREFIXES_MAX = 16;
  private static final int FILTER_CHARS_MAX = 3_000;
  private static final long PAUSE_MILLIS_MIN = 100;
  private static final long PAUSE_MILLIS_MAX = 3_000;
  private static final Pattern CLOCK = Pattern.compile(": now ([0-9]{1,18})");

  /** Receives the stream on its thread. */
  interface Receiver {
    /** Blocks until the receiver can take more. Meanwhile, events wait in the node's log. */
    void awaitRoom() throws InterruptedException;

    /** Called at the first connection, after a break and after a move to another node. */
    void onConnected();

    void onEvent(ResponseParser.Event event, long ageMillis);

    void onMissed(OptionalLong count);
  }

  private final NodeRequests nodes;
  private final Receiver receiver;
  private final SeenEvents seen = new SeenEvents();
  private final Thread thread = new Thread(this::run, "phial-watcher-events");
  private volatile WatcherStatus status = new WatcherStatus(false, "", "no node has answered yet");
  private volatile long clockOffsetMillis;
  private volatile String wantedFilter = "";
  private String filter = "";
  private String lastId = "";
  private String token = "";
  private long beganMillis;
  private long pauseMillis = PAUSE_MILLIS_MIN;

  EventStream(NodeRequests nodes, Receiver receiver) {
    this.nodes = nodes;
    this.receiver = receiver;
  }

  void start() {
    thread.setDaemon(true);
    thread.start();
  }

  /** Returns at once. The connection closes at the next event or read timeout. */
  void stop() {
    thread.interrupt();
  }

  /** Asks for the events of these prefixes, or for all if a request cannot hold them. */
  void select(Collection<String> prefixes) {
    String text =
        prefixes.stream()
            .sorted()
            .map(each -> "&prefix=" + NodeApi.encoded(each))
            .collect(joining());
    wantedFilter = prefixes.size() > PREFIXES_MAX || text.length() > FILTER_CHARS_MAX ? "" : text;
  }

  WatcherStatus status() {
    return status;
  }

  /** Estimates the node's wall clock, which need not agree with ours. */
  long nodeMillis() {
    return System.currentTimeMillis() + clockOffsetMillis;
  }

  private void run() {
    try {
      while (!thread.isInterrupted()) {
        try (NodeRequests.Response response = nodes.atAnyNode(this::open)) {
          if (!status.node().equals(response.node())) {
            status = new WatcherStatus(true, response.node(), "");
            receiver.onConnected();
          }
          readUntilSilent(response);
        } catch (IOException | RuntimeException e) {
          status = new WatcherStatus(false, "", String.valueOf(e.getMessage()));
          Thread.sleep(ThreadLocalRandom.current().nextLong(pauseMillis));
          pauseMillis = Math.min(PAUSE_MILLIS_MAX, 2 * pauseMillis);
        }
      }
    } catch (InterruptedException e) {
      thread.interrupt();
    }
  }

  private NodeRequests.Response open(NodeApi node) throws IOException {
    token = nodes.token();
    filter = wantedFilter;
    String query = filter + (beganMillis == 0 ? "" : "&since=" + beganMillis);
    NodeRequests.Response response =
        nodes.get(node, "/v1/events" + query.replaceFirst("&", "?"), lastId);
    try {
      // A node that is starting or has too many readers says so in a comment instead.
      String first = line(response.body());
      if (!first.startsWith("retry:")) {
        throw new IOException("sends no events" + ClientIds.printable(first));
      }
      return response;
    } catch (IOException e) {
      response.close();
      throw e;
    }
  }

  private void readUntilSilent(NodeRequests.Response response)
      throws IOException, InterruptedException {
    // Another node may replay events from before this stream began.
    long oldestMillis = beganMillis;
    try {
      do {
        // Read before waiting, because the first message holds the node's clock.
        readMessage(response.body(), oldestMillis);
        receiver.awaitRoom();
      } while (isWanted());
    } catch (SocketTimeoutException e) {
      pauseMillis = PAUSE_MILLIS_MIN;
    } catch (IOException e) {
      // A node ends a stream when its token expires. With a renewed token, that is no break.
      if (e instanceof EOFException && !nodes.token().equals(token)) {
        return;
      }
      nodes.forgetPreferred();
      throw new IOException(response.node() + ": " + e.getMessage(), e);
    }
  }

  private void readMessage(InputStream body, long oldestMillis) throws IOException {
    String id = lastId;
    String type = "";
    String data = "";
    for (String line = line(body); !line.isEmpty(); line = line(body)) {
      int colon = line.indexOf(':');
      String value = line.substring(colon + 1).strip();
      switch (line.substring(0, colon + 1)) {
        case "id:" -> id = value;
        case "event:" -> type = value;
        case "data:" -> data = value;
        default -> readClock(line);
      }
    }
    if (!isWanted()) {
      return;
    }
    // Only a whole message moves the position.
    lastId = id;
    try {
      if (type.equals("missed")) {
        receiver.onMissed(ResponseParser.missed(data));
      } else if (type.equals("verdict")) {
        ResponseParser.Event event = ResponseParser.event(data);
        if (seen.add(event.run(), event.number()) && event.atMillis() >= oldestMillis) {
          pauseMillis = PAUSE_MILLIS_MIN;
          receiver.onEvent(event, nodeMillis() - event.atMillis());
        }
      }
    } catch (IOException malformed) {
      receiver.onMissed(OptionalLong.empty());
    }
  }

  private boolean isWanted() {
    return !thread.isInterrupted() && filter.equals(wantedFilter);
  }

  private void readClock(String line) {
    Matcher clock = CLOCK.matcher(line);
    if (clock.matches()) {
      long nowMillis = Long.parseLong(clock.group(1));
      clockOffsetMillis = nowMillis - System.currentTimeMillis();
      beganMillis = beganMillis == 0 ? nowMillis : Math.min(beganMillis, nowMillis);
    }
  }

  private static String line(InputStream body) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next = body.read(); next != '\n'; next = body.read()) {
      if (next < 0) {
        throw new EOFException("the event stream ended");
      }
      if (line.size() == LINE_BYTES_MAX) {
        throw new IOException("sent a line of over " + LINE_BYTES_MAX + " bytes");
      }
      line.write(next);
    }
    return line.toString(StandardCharsets.UTF_8).stripTrailing();
  }
}
