package io.phial.node.ingress.websocket;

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
import io.phial.core.report.Reply.Refused;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Closed.Cause;
import io.phial.core.spec.ClientSpec;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.ClientConnection;
import io.phial.node.ingress.IngressCounters;
import io.phial.protocol.LineParser;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** One client's WebSocket. Confined to its event loop. */
final class WebSocketConnection extends ClientConnection {
  private static final int NORMAL = 1000;
  private static final int GOING_AWAY = 1001;
  private static final int NOT_TEXT = 1007;
  private static final int TOO_BIG = 1009;
  private static final int TRY_LATER = 1013;
  // Codes from 4000 up are application-defined (RFC 6455, section 7.4.2).
  private static final int TAKEN_OVER = 4001;
  private static final int SILENT = 4002;
  private static final int IS_JOB = 4003;
  private static final int REASON_BYTES_MAX = 123;
  private static final int SILENT_INTERVALS = 10;
  private static final long SILENT_NANOS_MIN = 30_000_000_000L;
  private static final String QUIET = "QUIET ";
  private static final String GONE = "GONE";

  private final WebSocketIngress ingress;
  private final Claim claim;
  private long intervalNanos;
  private long heardNanos;

  // The end of the announced quiet period. In the past if there is none.
  private long silentNanos;

  /**
   * The parameters of a client's upgrade request.
   *
   * @param spec with a positive interval
   * @param messagesOnly true if pings and pongs do not count as beats, because the browser sends
   *     them even when the page is frozen
   */
  record Claim(ClientSpec spec, boolean messagesOnly) {}

  WebSocketConnection(UpgradeHandler opened, Claim claim, WebSocketIngress ingress, long nowNanos) {
    super(opened);
    this.ingress = ingress;
    this.claim = claim;
    this.heardNanos = nowNanos;

    this.silentNanos = nowNanos;
    this.intervalNanos = claim.spec().intervalNanos();
    staggerPings(nowNanos);
  }

  void open() {
    if (declare(ingress.sink(), ingress.profiles(), claim.spec())) {
      suit(ingress.sockets(), ingress.profiles().longestIntervalNanos(claim.spec()));
      counters().registrations.increment();
    }
  }

  /** Staggers the pings of clients that connect or change their interval at the same time. */
  private void staggerPings(long nowNanos) {
    int intervalMillis = (int) (intervalNanos / 1_000_000);
    dueNanos = nowNanos + ingress.profiles().firstBeatMillis(intervalMillis) * 1_000_000L;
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
      // A bug here or in the sink must affect only this message.
      counters().defect(e);
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void take(Object message) {
    if (message instanceof PingWebSocketFrame ping) {
      signal();
      answer(new PongWebSocketFrame(ping.content().retain()));
    } else if (message instanceof PongWebSocketFrame) {
      // A reply to a ping that was already in flight does not end the quiet period.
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
      beat(NO_PAYLOAD);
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
    if (text.strip().equals(GONE) || text.startsWith(GONE + " ")) {
      counters().gone.increment();
      String reason = LineParser.reason(text.strip().substring(GONE.length()));
      reportLast(from -> new Report.Failure(from, reason));
      close(NORMAL, "gone");
      return;
    }
    switch (text.strip()) {
      case "", "HEARTBEAT" -> {
        beat(NO_PAYLOAD);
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
      int millis = ingress.profiles().quietMillis(claim.spec().profile(), duration);
      counters().beats.increment();
      heardNanos = System.nanoTime();
      // Do not ping during the quiet period, because the browser's reply would end it.
      silentNanos = heardNanos + millis * 1_000_000L;
      reportQuiet(millis);
      answer("ACK");
    } catch (BeatUrlParameters.InvalidParameterException e) {
      counters().malformed.increment();
      beat(NO_PAYLOAD);
      answer("ERR " + e.getMessage());
    }
  }

  private boolean isSilent(long nowNanos) {
    return silentNanos - nowNanos > 0;
  }

  private void onPayload(byte[] payload) {
    int ofProfile = ingress.profiles().payloadBytesMax(claim.spec().profile());
    beat(counters().shortened(payload, Math.min(ingress.options().payloadBytesMax(), ofProfile)));
    answer("ACK");
  }

  private void beat(byte[] payload) {
    long nowNanos = System.nanoTime();
    heardNanos = nowNanos;
    silentNanos = nowNanos;
    counters().beats.increment();
    reportBeat(payload, nowNanos, ingress.options().beatGapNanosMin());
  }

  private void answer(String text) {
    answer(new TextWebSocketFrame(text));
  }

  /**
   * Sends a reply. Resets the connection, without a close frame, if the client has stopped reading.
   */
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
    // A client in a quiet period intends to reconnect.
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
      // Each fragment passed the decoder's limit, but the whole message is too long.
      counters().oversized.increment();
      close(TOO_BIG, "message must be shorter");
      flush();
    } else if (cause instanceof DecoderException) {
      counters().malformed.increment();
    }
  }

  @Override
  public void onDue(long nowNanos) {
    long interval = intervalNanos;
    if (isSilent(nowNanos)) {
      // Keep checking: the client may end its quiet period early and then relies on pings.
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

  /** Changes the ping interval. The client follows automatically by replying. */
  @Override
  public void interval(ClientSpec declared, int millis) {
    later(() -> follow(millis * 1_000_000L));
  }

  // The node repeats the request after each beat, so ignore repeats. The next ping is never sent
  // earlier than already scheduled.
  private void follow(long nanos) {
    if (nanos != intervalNanos) {
      intervalNanos = nanos;
      staggerPings(System.nanoTime());
    }
  }

  /** The client answers one ping per interval and may send messages in between. */
  @Override
  public boolean isKeepAlive() {
    return !claim.messagesOnly();
  }

  @Override
  public String protocol() {
    return "websocket";
  }

  @Override
  protected void onRefused(Refused refusal) {
    // After a goodbye, this frame replaces the closing frame that was held back.
    boolean wasClosing = ended;
    ended = false;
    close(refusal.cause() == Refused.Cause.KIND ? IS_JOB : TRY_LATER, text(refusal));
    if (wasClosing) {
      closeInOrder();
    }
  }

  @Override
  protected void onDismissed(String why) {
    close(TRY_LATER, why);
  }

  @Override
  public void replaced() {
    later(() -> {
      reportClosed(Cause.REDIRECTED);
      close(TAKEN_OVER, "another connection has the id " + claim.spec().id());
    });
  }

  /**
   * Redirects the client without a verdict because this node is leaving. The turn rotates the
   * targets.
   */
  void leave(AlternativeEndpoints others, int turn) {
    List<String> choice = others.of(isSsl(), turn);
    reportClosed(Cause.RELEASED);
    close(GOING_AWAY, use(choice));
  }

  /** Builds a close reason with as many complete addresses as fit. */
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

    ingress.ended(this);
    reportClosed(Cause.LOST);
  }

  private void goodbye() {
    if (hasClient()) {
      counters().goodbyes.increment();
      reportLast(from -> new Report.Goodbye(from, ""));
    }
  }

  private void close(int code, String reason) {
    if (!ended) {
      ended = true;
      // The limit is in bytes. The encoder stops before a character that does not fit.
      CharBuffer text = CharBuffer.wrap(reason);
      StandardCharsets.UTF_8.newEncoder().encode(text, ByteBuffer.allocate(REASON_BYTES_MAX), true);
      write(new CloseWebSocketFrame(code, reason.substring(0, text.position())));
      closeSoon();
    }
  }
}
