package io.phial.node.ingress.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.phial.Transport;
import io.phial.core.report.Reply.Refused;
import io.phial.core.report.Report;
import io.phial.core.report.Report.Closed.Cause;
import io.phial.core.report.Sender;
import io.phial.core.spec.ClientSpec;
import io.phial.membership.wire.NodeInfo;
import io.phial.node.ingress.AlternativeEndpoints;
import io.phial.node.ingress.BeatUrlParameters;
import io.phial.node.ingress.ClientConnection;
import io.phial.node.ingress.ClientProfiles;
import io.phial.node.ingress.ConnectionTimingWheel;
import io.phial.node.ingress.Denial;
import io.phial.node.ingress.IngressCounters;
import io.phial.protocol.BeatLine;
import io.phial.protocol.CheckResults;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.FailedCheck;
import io.phial.protocol.IntervalLine;
import io.phial.protocol.LineParser;
import io.phial.protocol.LineParserListener;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One connection of the TCP text protocol. Confined to its event loop.
 *
 * <p>All beats in one chunk count as one, because they were buffered together. An anonymous client
 * is registered only at the end of a chunk, and only if the chunk declared no id.
 */
final class TcpConnection extends ClientConnection
    implements LineParserListener, ConnectionTimingWheel.Movable {
  // A redirected client disconnects within this time. A later close has another cause.
  private static final long MOVING_NANOS_MAX = 10_000_000_000L;

  // The timing wheel may keep a closed connection until it is due, so check new ones often.
  private static final long UNREGISTERED_NANOS = 200_000_000L;

  private final TcpIngress ingress;
  // Kept only mid-message, before the first beat, or after an error.
  private @Nullable LineParser parser;
  private @Nullable ClientSpec spec;
  private ClientTraits traits = ClientTraits.NONE;
  // Allocated only while a reply is pending, because most connections are idle.
  private @Nullable StringBuilder answer;
  // True if the current chunk had a beat.
  private boolean beaten;

  // The latest results in the current chunk.
  private @Nullable CheckResults results;

  // The client's capabilities.
  private boolean canPing;
  private boolean canMove;
  private boolean watched;
  // True from a quiet announcement until the next beat.
  private boolean silent;
  // When the client was redirected. Null for most clients.
  private @Nullable Long movedNanos;
  private boolean isNodeLeaving;
  private long heardNanos;
  private int tick;

  TcpConnection(Channel channel, TcpIngress ingress, long nowNanos) {
    super(channel);
    this.ingress = ingress;
    this.parser = new LineParser(ingress.options().errorsMax());
    this.heardNanos = nowNanos;
    this.dueNanos = nowNanos + UNREGISTERED_NANOS;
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
      long beforeNanos = heardNanos;
      heardNanos = System.nanoTime();
      boolean goesOn = read(bytes);
      if (beaten && !ended) {
        beaten = false;
        passBeatOn();
      } else if (results != null) {
        heardNanos = beforeNanos; // Results are no beat, so they must not replace a ping.
      }
      passResultsOn();
      send(goesOn);
    } catch (RuntimeException e) {
      // A bug in the node must affect only this connection.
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

  private void passBeatOn() {
    if (!hasClient()) {
      if (mayRegister("")) {
        identify(new BeatLine("", 0, 0));
      }
    } else {
      reportBeat(NO_PAYLOAD, heardNanos, ingress.options().beatGapNanosMin());
    }
  }

  private void passResultsOn() {
    CheckResults latest = results;
    results = null;
    if (latest != null) {
      report(from -> new Report.Checks(from, latest));
    }
  }

  private void say(String text) {
    if (answer == null) {
      answer = new StringBuilder();
    }
    answer.append(text);
  }

  /** Writes the replies so far. Call it before a durable report, which holds back later output. */
  private void writeAnswer() {
    StringBuilder text = answer;
    answer = null;
    if (text != null && !ended) {
      write(ByteBufUtil.writeUtf8(alloc(), text));
    }
  }

  private void send(boolean goesOn) {
    writeAnswer();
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
    // A reply to a ping sent before the quiet period does not end that period.
    if (!silent) {
      beaten = true;
    }
  }

  @Override
  public void onLineEnd() {
    say("\n");
  }

  @Override
  public void onBeatLine(BeatLine sent, boolean acked) {
    ClientSpec current = spec;
    boolean named = current != null && !current.anonymous();
    boolean isFree = named || !sent.id().isEmpty() || ingress.guard().isOpen();
    BeatLine line = isFree ? sent : DeclaredParameters.restricted(sent);
    if (named && !line.id().isEmpty() && !line.id().equals(Objects.requireNonNull(current).id())) {
      onError("this connection belongs to " + current.id(), false);
      return;
    }
    boolean registers = current == null || DeclaredParameters.differs(line, current, traits);
    if (ended || !chargeMessage() || (registers && !named && !mayRegister(line.id()))) {
      return;
    }
    silent = false;
    canPing |= line.canPing();
    canMove |= line.canMove();
    if (!acked) {
      counters().beats.increment();
    }
    if (registers) {
      identify(line);
    }
    ClientSpec declared = spec;
    if (ended || declared == null) {
      return;
    }
    watch();
    int quietMillis = line.silenceMillis();
    String tooLong = ingress.profiles().quietProblem(declared.profile(), quietMillis);
    if (!line.payload().isEmpty()) {
      report(from -> new Report.Payload(from, line.payload().getBytes(StandardCharsets.UTF_8)));
    }
    if (quietMillis > 0 && tooLong == null) {
      startSilence(quietMillis);
    } else if (!registers && !acked) {
      beaten = true;
    }
    if (tooLong == null) {
      say(acked ? "\n" : "ACK\n");
    } else {
      onError(tooLong, false);
    }
    if (registers) {
      nameInterval(line, current);
      nameOwner();
    }
  }

  private void startSilence(int millis) {
    beaten = false;
    silent = true;
    if (watched) {
      // Do not ping during the quiet period, because the reply would end it.
      dueNanos += millis * 1_000_000L;
    }
    writeAnswer();
    reportQuiet(millis);
  }

  /**
   * Checks the right to an id, or the credentials and the quota for an empty one. Closes the
   * connection if denied.
   */
  private boolean mayRegister(String id) {
    Denial denial = admit(ingress.guard(), id.isEmpty() ? null : id);
    if (denial == null && id.isEmpty()) {
      denial = ingress.chargeAnonymous(channel());
    }
    if (denial != null) {
      deny(id, denial);
    } else if (!id.isEmpty()) {
      ingress.releaseAnonymous(channel());
    }
    return denial == null;
  }

  void deny(String id, Denial denial) {
    counters().denied(id, address(), denial);
    if (denial.kind() == Denial.Kind.MISSING) {
      answer = null; // A client that reads only three bytes must not get its ACK.
    }
    say("ERR " + denial.text() + "\n");
    send(false);
  }

  @Override
  public void recovered() {
    later(() -> {
      if (!ended && spec != null && spec.anonymous()) {
        mayRegister("");
      }
    });
  }

  /** Sends the effective interval, unless it is unchanged and the client just declared it. */
  private void nameInterval(BeatLine line, @Nullable ClientSpec before) {
    if (spec != null && spec.preferences().follows() && DeclaredParameters.hasShortInterval(spec)) {
      long nanos = spec.intervalNanos();
      if (nanos != DeclaredParameters.nanos(line)
          || (before != null && nanos != before.intervalNanos())) {
        say(IntervalLine.encode((int) (nanos / 1_000_000)) + "\n");
      }
    }
  }

  @Override
  public void interval(ClientSpec declared, int millis) {
    later(() -> follow(declared, millis));
  }

  private void follow(ClientSpec declared, int millis) {
    LineParser current = parser;
    // Mid-message, the line would look like part of the reply. The node will repeat the request.
    if (!ended && isLatest(declared) && (current == null || current.isBetweenMessages())) {
      long nanos = millis * 1_000_000L;
      spec = declared.withProfile(declared.profile(), nanos);
      // On the old schedule, the ping could be skipped after a recent beat and the next would be
      // too late.
      dueNanos = watched ? Math.max(dueNanos, heardNanos + nanos) : dueNanos;
      watch();
      say(IntervalLine.encode(millis) + "\n");
      send(true);
    }
  }

  /** False if the client has declared other values since. Ignores intervals set by the node. */
  private boolean isLatest(ClientSpec registered) {
    return spec != null
        && spec.equals(registered.withProfile(registered.profile(), spec.intervalNanos()));
  }

  // Redirect to the slot's owner, so that the client's reports need not cross to another node.
  // TLS clients stay, because only the owner's plain port is known here.
  private void nameOwner() {
    if (canMove
        && ingress.options().redirects()
        && movedNanos == null
        && spec != null
        && !spec.anonymous()
        && !isSsl()) {
      NodeInfo owner = ingress.sink().otherOwner(spec.id());
      if (owner != null && owner.tcp() != null) {
        redirect(owner.tcp().toString());
      }
    }
  }

  private void redirect(String where) {
    movedNanos = System.nanoTime();
    say("MOVED " + where + "\n");
  }

  /** Redirects the client because this node is leaving. The turn selects the target. */
  void move(AlternativeEndpoints others, int turn) {
    List<String> choice = others.of(isSsl(), turn);
    if (!ended && canMove && !choice.isEmpty()) {
      isNodeLeaving = true;
      redirect(choice.get(0));
      send(true);
    }
  }

  private void endSilence() {
    if (silent) {
      silent = false;
      watch();
    }
  }

  // Schedules the next ping. The client relies on pings, so a shorter interval or an early end of a
  // quiet period moves it up.
  private void watch() {
    if (canPing && spec != null && DeclaredParameters.hasShortInterval(spec)) {
      long next = heardNanos + (watched ? spec.intervalNanos() : firstNanos(spec));
      if (!watched || next - dueNanos < 0) {
        watched = true;
        dueNanos = next;
        ingress.watch(this);
      }
    }
  }

  /**
   * Staggers the first pings of clients that connect together. The ping falls in the second half of
   * the interval, because an earlier one would be skipped after the recent beat.
   */
  private long firstNanos(ClientSpec named) {
    int phaseMillis = ingress.profiles().firstBeatMillis((int) (named.intervalNanos() / 1_000_000));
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
  public void onDue(long nowNanos) {
    if (nowNanos - heardNanos >= idleNanosMax()) {
      counters().connectionsExpelled.increment();
      close();
      return;
    }
    if (!watched || spec == null) {
      dueNanos = spec == null ? nowNanos + UNREGISTERED_NANOS : heardNanos + idleNanosMax();
      return;
    }
    long intervalNanos = spec.intervalNanos();
    dueNanos = nowNanos + intervalNanos;
    // Skip the ping if the client sent something recently.
    if (nowNanos - heardNanos > intervalNanos / 2) {
      silent = false;
      say("PING\n");
      send(true);
    }
  }

  private long idleNanosMax() {
    boolean isSlow = spec != null && !DeclaredParameters.hasShortInterval(spec);
    return ingress.options().idleMillisMax() * 1_000_000L
        + (isSlow ? Objects.requireNonNull(spec).intervalNanos() : 0);
  }

  /** Registers the connection under the identity of a line, which counts as a beat. */
  private void identify(BeatLine line) {
    ClientSpec current = spec;
    String id = line.id();
    if (id.isEmpty()) {
      id = current == null ? anonymousId() : current.id();
    }
    if (current != null && !current.id().equals(id)) {
      reportClosed(Cause.RELEASED);
    }
    traits = line.traits().after(traits);
    ClientSpec next = DeclaredParameters.spec(id, line, current, traits, ingress.profiles());
    spec = next;
    beaten = false;
    writeAnswer();
    if (declare(ingress.sink(), ingress.profiles(), next)) {
      counters().registrations.increment();
      ingress.removeStranger(this);
      suit(ingress.sockets(), ingress.profiles().longestIntervalNanos(next));
    }
  }

  @Override
  public String protocol() {
    return "tcp";
  }

  @Override
  public boolean isKeepAlive() {
    return false;
  }

  @Override
  protected void onRefused(Refused refusal) {
    write(ByteBufUtil.writeUtf8(alloc(), "ERR " + text(refusal) + "\n"));
    close();
  }

  /** Sends no ERR, because clients wait for seconds after one. */
  @Override
  protected void onDismissed(String why) {
    close();
  }

  @Override
  public void onPing() {
    say("PONG\n");
  }

  @Override
  public void onGoodbye(String reason) {
    counters().goodbyes.increment();
    finish(from -> new Report.Goodbye(from, reason));
  }

  @Override
  public void onGone(String reason) {
    counters().gone.increment();
    finish(from -> new Report.Failure(from, reason));
  }

  @Override
  public void onDown(BeatLine line, FailedCheck check) {
    beaten = false;
    if (spec != null) {
      onError("DOWN needs a connection of its own", false);
    } else if (!ended && chargeMessage() && mayRegister(line.id())) {
      ClientProfiles profiles = ingress.profiles();
      ClientSpec client = DeclaredParameters.spec(line.id(), line, null, line.traits(), profiles);
      writeAnswer();
      reportDown(ingress.sink(), profiles, client, check);
      say("OK\n");
    }
  }

  @Override
  public void onChecks(CheckResults latest) {
    if (spec != null && !spec.anonymous()) {
      results = latest;
    } else if (!ended) {
      onError("CHECKS must follow a HEARTBEAT with an id", false);
    }
  }

  @Override
  public void onRun(String id, String query) {
    beaten = false;
    if (spec != null) {
      onError("RUN needs a connection of its own", false);
    } else if (!ended && chargeMessage() && mayRegister(id)) {
      try {
        var parameters = BeatUrlParameters.parameters(query, BeatUrlParameters.RUN);
        ClientSpec job = BeatUrlParameters.spec(id, Transport.TCP, parameters);
        Report.Run run = BeatUrlParameters.run(job, parameters, caller(), ingress.profiles());
        counters().beats.increment();
        writeAnswer();
        reportAlone(ingress.sink(), run);
        say("OK\n");
      } catch (BeatUrlParameters.InvalidParameterException e) {
        counters().logRefused(id, address(), String.valueOf(e.getMessage()));
        onError(String.valueOf(e.getMessage()), false);
      }
    }
  }

  private void finish(Function<Sender, Report> last) {
    beaten = false;
    passResultsOn();
    writeAnswer();
    reportLast(last);
    say("OK\n");
  }

  @Override
  public void onInvalidId(String id, String reason) {
    counters().logRefused(id, address(), reason);
  }

  @Override
  public void onError(String reason, boolean oversized) {
    (oversized ? counters().oversized : counters().malformed).increment();
    say("ERR " + reason + "\n");
  }

  /**
   * Resets the connection of a misbehaving client. A graceful close would wait for the client to
   * read, and it may have stopped reading.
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
    reportClosed(Cause.RELEASED);
    close();
  }

  @Override
  protected void onClosed() {
    ingress.ended(this);
    ingress.releaseAnonymous(channel());
    onEnd();
  }

  private void onEnd() {
    ended = true;
    // A close after a redirect is not a failure. If the client never reconnects, its silence shows
    // that.
    boolean moving = movedNanos != null && System.nanoTime() - movedNanos < MOVING_NANOS_MAX;
    // All clients of a leaving node reconnect together, so they get the grace of a takeover.
    Cause move = isNodeLeaving ? Cause.RELEASED : Cause.REDIRECTED;
    reportClosed(moving ? move : Cause.LOST);
  }

  private void close() {
    onEnd();
    closeInOrder();
  }
}
