package io.phial.node.access.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import io.phial.core.registry.ClientSpec;
import io.phial.node.access.AlternativeEndpoints;
import io.phial.node.access.BeatSink;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.access.BeatSink.Registration.Refused;
import io.phial.node.access.BeatUrlParameters;
import io.phial.node.access.ClientConnection;
import io.phial.node.access.ConnectionTimingWheel;
import io.phial.node.access.IngressCounters;
import io.phial.node.sockets.ServerSocketSetup;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One client's WebSocket; belongs to its event loop. */
final class WebSocketConnection extends ClientConnection implements ConnectionTimingWheel.Item {
  private static final int NORMAL = 1000;
  private static final int GOING_AWAY = 1001;
  private static final int NOT_TEXT = 1007;
  private static final int TOO_BIG = 1009;
  private static final int TRY_LATER = 1013;
  // Codes from 4000 on are the application's own (RFC 6455, section 7.4.2).
  private static final int TAKEN_OVER = 4001;
  private static final int SILENT = 4002;
  private static final int REASON_BYTES_MAX = 123;
  private static final int SILENT_INTERVALS = 10;
  private static final long SILENT_NANOS_MIN = 30_000_000_000L;
  private static final String QUIET = "QUIET ";

  private final WebSocketIngress ingress;
  private final Claim claim;
  private long intervalNanos;
  private long dueNanos;
  private long heardNanos;
  private long beatNanos;
  // Until when it announced to be silent; in the past when it did not.
  private long silentNanos;
  // Either side said goodbye, or the connection is gone: nothing counts any more.
  private boolean ended;

  /**
   * What a client asked for.
   *
   * @param spec with a positive interval
   * @param messagesOnly true when neither pings nor pongs are beats: they come from a browser, and
   *     say nothing about the page in it
   */
  record Claim(ClientSpec spec, boolean messagesOnly) {}

  WebSocketConnection(UpgradeHandler opened, Claim claim, WebSocketIngress ingress, long nowNanos) {
    super(opened);
    this.ingress = ingress;
    this.claim = claim;
    this.heardNanos = nowNanos;
    this.beatNanos = nowNanos;
    this.silentNanos = nowNanos;
    this.intervalNanos = claim.spec().intervalNanos();
  }

  void open(BeatSink sink, ServerSocketSetup sockets) {
    startSomewhere(sink, heardNanos);
    client = sink.connect(claim.spec(), this);
    suit(sockets, sink.longestIntervalNanos(claim.spec()));
    counters().registrations.increment();
  }

  /** Who comes, or is told another interval, together is not pinged together from then on. */
  private void startSomewhere(BeatSink sink, long nowNanos) {
    int intervalMillis = (int) (intervalNanos / 1_000_000);
    dueNanos = nowNanos + sink.firstBeatMillis(intervalMillis) * 1_000_000L;
  }

  @Override
  protected IngressCounters counters() {
    return ingress.counters();
  }

  @Override
  protected void onMessage(Object message) {
    try {
      if (!ended) {
        take(message);
      } else if (message instanceof CloseWebSocketFrame) {
        closeInOrder();
      }
    } catch (RuntimeException e) {
      // A defect on our side, or an exception of the desk, ends nothing but this turn.
      counters().defect(e);
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void take(Object message) {
    if (message instanceof PingWebSocketFrame ping) {
      answer(new PongWebSocketFrame(ping.content().retain()));
      signal();
    } else if (message instanceof PongWebSocketFrame) {
      // The answer to a ping that was under way does not end a silence.
      if (!isSilent(System.nanoTime())) {
        signal();
      }
    } else if (message instanceof TextWebSocketFrame text) {
      onText(text.content());
    } else if (message instanceof BinaryWebSocketFrame bytes) {
      onPayload(ByteBufUtil.getBytes(bytes.content()));
    } else if (message instanceof CloseWebSocketFrame close) {
      onClose(close);
    }
  }

  private void signal() {
    heardNanos = System.nanoTime();
    if (!claim.messagesOnly()) {
      beat(null);
    }
  }

  private void onText(ByteBuf content) {
    if (!ByteBufUtil.isText(content, StandardCharsets.UTF_8)) {
      counters().malformed.increment();
      close(NOT_TEXT, "text must be UTF-8");
      return;
    }
    String text = content.toString(StandardCharsets.UTF_8);
    if (text.startsWith(QUIET)) {
      onSilence(text.substring(QUIET.length()).strip());
      return;
    }
    switch (text.strip()) {
      case "", "HEARTBEAT" -> {
        beat(null);
        answer("ACK");
      }
      case "BYE" -> {
        goodbye();
        close(NORMAL, "bye");
      }
      default -> onPayload(ByteBufUtil.getBytes(content));
    }
  }

  private void onSilence(String duration) {
    try {
      int millis = BeatUrlParameters.silenceMillis(duration);
      counters().beats.increment();
      heardNanos = System.nanoTime();
      beatNanos = heardNanos;
      // No ping before it is over: a browser would answer, and that would end it.
      silentNanos = heardNanos + millis * 1_000_000L;
      if (client != null) {
        client.silent(millis);
      }
      answer("ACK");
    } catch (BeatUrlParameters.Unreadable e) {
      counters().malformed.increment();
      beat(null);
      answer("ERR " + e.getMessage());
    }
  }

  private boolean isSilent(long nowNanos) {
    return silentNanos - nowNanos > 0;
  }

  private void onPayload(byte[] payload) {
    int most = ingress.options().payloadBytesMax();
    if (payload.length > most) {
      counters().oversized.increment();
      beat(null);
      answer("ERR payload must be at most " + most + " bytes");
    } else {
      beat(payload.length == 0 ? null : payload);
      answer("ACK");
    }
  }

  private void beat(byte @Nullable [] payload) {
    long nowNanos = System.nanoTime();
    heardNanos = nowNanos;
    silentNanos = nowNanos;
    counters().beats.increment();
    if (client == null) {
      return;
    }
    if (payload != null) {
      beatNanos = nowNanos;
      client.beat(payload);
    } else if (nowNanos - beatNanos < ingress.options().beatGapNanosMin()) {
      counters().coalesced.increment();
    } else {
      beatNanos = nowNanos;
      client.beat();
    }
  }

  private void answer(String text) {
    answer(new TextWebSocketFrame(text));
  }

  /** Ends the connection when its client sends, but does not read: so it gets no close either. */
  private void answer(WebSocketFrame frame) {
    write(frame);
    if (!isWritable()) {
      flush();
      if (!isWritable()) {
        counters().connectionsExpelled.increment();
        ended = true;
        reset();
      }
    }
  }

  private void onClose(CloseWebSocketFrame close) {
    ended = true;
    int code = close.statusCode();
    boolean orderly = code < 0 || code == NORMAL || code == GOING_AWAY;
    // Who announced a silence means to come back after it.
    if (orderly && !isSilent(System.nanoTime())) {
      goodbye();
    }
    write(new CloseWebSocketFrame(true, 0, close.content().retain()));
    closeInOrder();
  }

  @Override
  protected void onFailure(Throwable cause) {
    boolean tooBig =
        cause instanceof CorruptedWebSocketFrameException corrupted
            && corrupted.closeStatus().code() == TOO_BIG;
    if (tooBig) {
      counters().oversized.increment();
    } else if (cause instanceof TooLongFrameException) {
      // Its parts were within the bound, and the decoder content.
      counters().oversized.increment();
      close(TOO_BIG, "message must be shorter");
      flush();
    } else if (cause instanceof DecoderException) {
      counters().malformed.increment();
    }
  }

  @Override
  public long dueNanos() {
    return dueNanos;
  }

  @Override
  public void onDue(long nowNanos) {
    long interval = intervalNanos;
    if (isSilent(nowNanos)) {
      // It may end its silence early, and relies on pings then.
      dueNanos = nowNanos + Math.min(interval, silentNanos - nowNanos);
      heardNanos = silentNanos;
      return;
    }
    dueNanos = nowNanos + interval;
    if (nowNanos - heardNanos > Math.max(SILENT_NANOS_MIN, SILENT_INTERVALS * interval)) {
      counters().connectionsExpelled.increment();
      close(SILENT, "silent");
    } else if (isWritable()) {
      write(new PingWebSocketFrame(Unpooled.EMPTY_BUFFER));
    }
  }

  @Override
  public boolean isOver() {
    return ended;
  }

  /** This node pings, so the client follows by itself. */
  @Override
  public void interval(ClientSpec told, int millis) {
    later(() -> follow(millis * 1_000_000L));
  }

  // It is told after each beat until it follows: only the first time is new. The next ping comes no
  // sooner than it was due, whatever the phase.
  private void follow(long nanos) {
    if (nanos != intervalNanos) {
      intervalNanos = nanos;
      startSomewhere(ingress.sink(), System.nanoTime());
    }
  }

  /** It answers a ping in each interval, and may say more in between. */
  @Override
  public boolean isKeepAlive() {
    return !claim.messagesOnly();
  }

  @Override
  public String protocol() {
    return "websocket";
  }

  @Override
  public void refused(ClientSpec refused, Refused refusal) {
    later(
        () -> {
          counters().refused.increment();
          client = null;
          close(
              TRY_LATER, refusal.reason() + ", retry after " + refusal.retryAfterMillis() + " ms");
        });
  }

  @Override
  public void takenOver() {
    later(
        () -> {
          client = null;
          close(TAKEN_OVER, "another connection speaks for " + claim.spec().id());
        });
  }

  /** The node leaves: its client shall go elsewhere, without a verdict; others come in turn. */
  void leave(AlternativeEndpoints others, int turn) {
    List<String> choice = others.of(isSsl(), turn);
    releaseQuietly(Connected::dropped);
    close(GOING_AWAY, use(choice));
  }

  /** As many whole addresses as there is room for: half of one would lead nowhere. */
  private static String use(List<String> choice) {
    StringBuilder reason = new StringBuilder("use");
    for (String address : choice) {
      if (reason.length() + 1 + address.length() > REASON_BYTES_MAX) {
        break;
      }
      reason.append(' ').append(address);
    }
    return reason.indexOf(" ") < 0 ? "leaving" : reason.toString();
  }

  @Override
  protected void onClosed() {
    ended = true;
    counters().connectionsClosed.increment();
    ingress.ended(this);
    releaseQuietly(Connected::closed);
  }

  private void goodbye() {
    if (client != null) {
      counters().goodbyes.increment();
      release(Connected::goodbye);
    }
  }

  private void close(int code, String reason) {
    if (!ended) {
      ended = true;
      String fitting =
          reason.length() > REASON_BYTES_MAX ? reason.substring(0, REASON_BYTES_MAX) : reason;
      write(new CloseWebSocketFrame(code, fitting));
      closeSoon();
    }
  }
}
