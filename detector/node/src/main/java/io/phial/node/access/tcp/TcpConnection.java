package io.phial.node.access.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.phial.core.registry.ClientSpec;
import io.phial.core.registry.Transport;
import io.phial.core.wire.BeatLine;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.IntervalLine;
import io.phial.core.wire.LineParser;
import io.phial.core.wire.LineParserListener;
import io.phial.node.access.AlternativeEndpoints;
import io.phial.node.access.BeatSink.Connected;
import io.phial.node.access.BeatSink.Registration.Refused;
import io.phial.node.access.ClientConnection;
import io.phial.node.access.ConnectionTimingWheel;
import io.phial.node.access.IngressCounters;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One connection of the plain protocol; belongs to its event loop.
 *
 * <p>All beats of one chunk count as one, since they waited together; the first beat of a stranger
 * makes it an anonymous client when its chunk is read, so a chunk that goes on to name the client
 * never makes an anonymous one.
 */
final class TcpConnection extends ClientConnection
    implements LineParserListener, ConnectionTimingWheel.Movable {
  // A client that was sent elsewhere goes within this time; a later end of the connection has
  // another reason.
  private static final long MOVING_NANOS_MAX = 10_000_000_000L;

  private final TcpIngress ingress;
  // Only in the middle of a message, and of a stream that has not beaten or made errors.
  private @Nullable LineParser parser;
  private @Nullable ClientSpec spec;
  private ClientTraits usage = ClientTraits.NONE;
  // Only while there is something to say: most connections are silent most of the time.
  private @Nullable StringBuilder answer;
  private boolean beaten;
  private long beatNanos;
  private boolean ended;
  // What the client understands.
  private boolean canPing;
  private boolean canMove;
  private boolean watched;
  // It announced a silence, and no beat came since.
  private boolean silent;
  // When it was told to go elsewhere: most never are.
  private @Nullable Long movedNanos;
  private long heardNanos;
  private long dueNanos;
  private int tick;

  TcpConnection(Channel channel, TcpIngress ingress, long nowNanos) {
    super(channel);
    this.ingress = ingress;
    this.parser = new LineParser(ingress.options().errorsMax());
    this.heardNanos = nowNanos;
    this.dueNanos = nowNanos + idleNanosMax();
  }

  @Override
  protected IngressCounters counters() {
    return ingress.counters();
  }

  @Override
  protected void onMessage(Object message) {
    ByteBuf chunk = (ByteBuf) message;
    byte[] bytes = ByteBufUtil.getBytes(chunk);
    chunk.release();
    if (ended) {
      return;
    }
    try {
      heardNanos = System.nanoTime();
      boolean goesOn = read(bytes);
      if (beaten) {
        beaten = false;
        passBeatOn(heardNanos);
      }
      send(goesOn);
    } catch (RuntimeException e) {
      // A defect on our side: this connection ends, all others go on.
      counters().defect(e);
      expel();
    }
  }

  private boolean read(byte[] bytes) {
    LineParser current =
        parser == null ? LineParser.resumed(ingress.options().errorsMax()) : parser;
    boolean goesOn = current.accept(bytes, 0, bytes.length, this);
    parser = current.isAtRest() ? null : current;
    if (current.hasFailed()) {
      counters().connectionsExpelled.increment();
    }
    return goesOn;
  }

  private void passBeatOn(long nowNanos) {
    if (client == null) {
      identify(new BeatLine("", 0, 0), nowNanos);
    } else if (nowNanos - beatNanos < ingress.options().beatGapNanosMin()) {
      counters().coalesced.increment();
    } else {
      beatNanos = nowNanos;
      client.beat();
    }
  }

  private void say(String text) {
    if (answer == null) {
      answer = new StringBuilder();
    }
    answer.append(text);
  }

  private void send(boolean goesOn) {
    StringBuilder words = answer;
    answer = null;
    if (words != null) {
      write(ByteBufUtil.writeUtf8(alloc(), words));
    }
    if (!goesOn) {
      close();
    } else if (!isWritable()) {
      expel();
    }
  }

  @Override
  public void onBeat() {
    endSilence();
    counters().beats.increment();
    beaten = true;
    say("ACK");
  }

  @Override
  public void onShortBeat() {
    endSilence();
    counters().beats.increment();
    beaten = true;
    say(".");
  }

  @Override
  public void onPong() {
    counters().beats.increment();
    // The answer to what was asked before an announced silence does not end it.
    beaten |= !silent;
  }

  @Override
  public void onLineEnd() {
    say("\n");
  }

  @Override
  public void onBeatLine(BeatLine line, boolean acked) {
    ClientSpec current = spec;
    boolean named = current != null && !current.anonymous();
    if (named && !line.id().isEmpty() && !line.id().equals(current.id())) {
      onError("this connection speaks for " + current.id(), false);
      return;
    }
    silent = false;
    if (!acked) {
      counters().beats.increment();
      say("ACK");
    }
    say("\n");
    canPing |= line.canPing();
    canMove |= line.canMove();
    if (current == null || DeclaredParameters.differs(line, current, usage)) {
      identify(line, heardNanos);
      beaten = false;
      nameInterval(line, current);
      nameOwner();
    } else if (!acked) {
      beaten = true;
    }
    watch();
    if (client != null && !line.payload().isEmpty()) {
      client.payload(line.payload());
    }
    if (client != null && line.silenceMillis() > 0) {
      beaten = false;
      beatNanos = heardNanos;
      silent = true;
      if (watched) {
        // Nor is it asked meanwhile whether it is there: its answer would end the silence.
        dueNanos += line.silenceMillis() * 1_000_000L;
      }
      client.silent(line.silenceMillis());
    }
  }

  /** Tells it what it is judged by from now on, unless it just said so and kept it before. */
  private void nameInterval(BeatLine line, @Nullable ClientSpec before) {
    if (spec != null && spec.terms().follows() && spec.intervalNanos() > 0) {
      long nanos = spec.intervalNanos();
      if (nanos != DeclaredParameters.nanos(line)
          || (before != null && nanos != before.intervalNanos())) {
        say(IntervalLine.encode((int) (nanos / 1_000_000)) + "\n");
      }
    }
  }

  @Override
  public void interval(ClientSpec told, int millis) {
    later(() -> follow(told, millis));
  }

  private void follow(ClientSpec told, int millis) {
    LineParser current = parser;
    // In the middle of a message it would be read as part of the answer; it is told again.
    if (!ended && isLatest(told) && (current == null || current.isBetweenMessages())) {
      long nanos = millis * 1_000_000L;
      spec = told.withProfile(told.profile(), nanos);
      // Asked at the time that held before, it might just have beaten, and be asked too late next.
      dueNanos = watched ? Math.max(dueNanos, heardNanos + nanos) : dueNanos;
      watch();
      say(IntervalLine.encode(millis) + "\n");
      send(true);
    }
  }

  /** False when it has declared something else since; what it was told meanwhile is no matter. */
  private boolean isLatest(ClientSpec registered) {
    return spec != null
        && spec.equals(registered.withProfile(registered.profile(), spec.intervalNanos()));
  }

  // The owner of its slot judges it best: nobody has to be asked when its connection ends. Not
  // inside TLS, since only the owner's plain port is known here.
  private void nameOwner() {
    if (canMove && movedNanos == null && spec != null && !spec.anonymous() && !isSsl()) {
      String owner = ingress.sink().elsewhere(spec.id());
      if (owner != null) {
        sendElsewhere(owner);
      }
    }
  }

  private void sendElsewhere(String where) {
    movedNanos = System.nanoTime();
    say("MOVED " + where + "\n");
  }

  /** This node leaves; others are taken in turn. */
  void move(AlternativeEndpoints others, int turn) {
    List<String> choice = others.of(isSsl(), turn);
    if (!ended && canMove && !choice.isEmpty()) {
      sendElsewhere(choice.get(0));
      send(true);
    }
  }

  private void endSilence() {
    if (silent) {
      silent = false;
      watch();
    }
  }

  // Also when it declares a shorter interval, or ends a silence early: it relies on being asked.
  private void watch() {
    if (canPing && spec != null && spec.intervalNanos() > 0) {
      long next = heardNanos + (watched ? spec.intervalNanos() : firstNanos(spec));
      if (!watched || next - dueNanos < 0) {
        watched = true;
        dueNanos = next;
        ingress.watch(this);
      }
    }
  }

  /**
   * Those that come together are not asked together from then on. In the second half of the
   * interval: before that, who has just beaten is not asked.
   */
  private long firstNanos(ClientSpec named) {
    int phaseMillis = ingress.sink().firstBeatMillis((int) (named.intervalNanos() / 1_000_000));
    return (named.intervalNanos() + phaseMillis * 1_000_000L) / 2 + 1;
  }

  @Override
  public int tick() {
    return tick;
  }

  @Override
  public void tick(int next) {
    tick = next;
  }

  @Override
  public long dueNanos() {
    return dueNanos;
  }

  @Override
  public void onDue(long nowNanos) {
    if (nowNanos - heardNanos >= idleNanosMax()) {
      counters().connectionsExpelled.increment();
      close();
      return;
    }
    if (!watched || spec == null) {
      dueNanos = heardNanos + idleNanosMax();
      return;
    }
    long intervalNanos = spec.intervalNanos();
    dueNanos = nowNanos + intervalNanos;
    // Who beats by itself need not be asked.
    if (nowNanos - heardNanos > intervalNanos / 2) {
      silent = false;
      say("PING\n");
      send(true);
    }
  }

  private long idleNanosMax() {
    return ingress.options().idleMillisMax() * 1_000_000L;
  }

  @Override
  public boolean isOver() {
    return ended;
  }

  /** Registers the connection under the identity of a line, which counts as a beat. */
  private void identify(BeatLine line, long nowNanos) {
    ClientSpec current = spec;
    boolean anonymous = line.id().isEmpty() && (current == null || current.anonymous());
    String id = line.id();
    if (id.isEmpty()) {
      id = current == null ? anonymousId() : current.id();
    }
    if (current != null && !current.id().equals(id)) {
      release(Connected::dropped);
    }
    long intervalNanos = DeclaredParameters.nanos(line);
    long incarnation = line.incarnation();
    if (current != null && current.id().equals(id)) {
      intervalNanos = intervalNanos > 0 ? intervalNanos : DeclaredParameters.nanos(current);
      incarnation = incarnation > 0 ? incarnation : current.incarnation();
    }
    usage = line.usage().after(usage);
    ClientSpec declared =
        new ClientSpec(id, 0, incarnation, Transport.TCP, intervalNanos, anonymous);
    // Plain programs are not told what to do: they keep what they declare. So does who declares an
    // interval in the background: it alone knows how long its connection lasts in silence.
    boolean follows = line.canFollow() || (current != null && current.terms().follows());
    boolean keeps = usage.mode() == ClientTraits.Mode.BACKGROUND && line.intervalMillis() > 0;
    ClientSpec profiled = ingress.sink().profiled(declared, usage, follows && !keeps);
    ClientSpec next = follows ? profiled.withTerms(profiled.terms().following()) : profiled;
    spec = next;
    beatNanos = nowNanos;
    client = ingress.sink().connect(next, this);
    counters().registrations.increment();
    ingress.identified(this);
    suit(ingress.sockets(), ingress.sink().longestIntervalNanos(next));
  }

  @Override
  public boolean isKnown() {
    return client != null;
  }

  @Override
  public void refused(ClientSpec refused, Refused refusal) {
    later(() -> refuse(refused, refusal));
  }

  private void refuse(ClientSpec refused, Refused refusal) {
    if (!isLatest(refused) || ended) {
      return;
    }
    counters().refused.increment();
    client = null;
    say("ERR " + refusal.reason() + ", retry after " + refusal.retryAfterMillis() + " ms\n");
    send(false);
  }

  @Override
  public void onPing() {
    say("PONG\n");
  }

  @Override
  public void onGoodbye() {
    counters().goodbyes.increment();
    beaten = false;
    release(Connected::goodbye);
  }

  @Override
  public void onGone(String how) {
    counters().gone.increment();
    beaten = false;
    release(last -> last.gone(how));
  }

  @Override
  public void onError(String reason, boolean oversized) {
    (oversized ? counters().oversized : counters().malformed).increment();
    say("ERR " + reason + "\n");
  }

  /**
   * Ends the connection because of what its client does or does not. At once: an orderly end would
   * wait until the client has read what waits, and it may be expelled for just that.
   */
  void expel() {
    if (!ended) {
      counters().connectionsExpelled.increment();
      onEnd();
      reset();
    }
  }

  /** Ends the connection because the ingress stops. */
  void drop() {
    releaseQuietly(Connected::dropped);
    close();
  }

  @Override
  protected void onClosed() {
    ingress.ended(this);
    onEnd();
  }

  private void onEnd() {
    ended = true;
    // Who goes where it was sent has not gone away; silence tells if it never arrives.
    boolean moving = movedNanos != null && System.nanoTime() - movedNanos < MOVING_NANOS_MAX;
    releaseQuietly(moving ? Connected::moving : Connected::closed);
  }

  private void close() {
    onEnd();
    closeInOrder();
  }
}
