package io.phial.protocol;

import static io.phial.common.Bounds.check;

import io.phial.common.PrintableText;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the plain TCP protocol from arbitrarily chunked input. Buffers at most {@value
 * #LINE_BYTES_MAX} bytes and never throws on invalid input. Not thread-safe.
 *
 * <p>A simple client sends {@code HEARTBEAT} without a newline and waits for the reply. These nine
 * bytes therefore count as a message if the chunk ends there or anything but a space follows. A
 * later newline only completes the reply. A later space continues the message as a line with
 * arguments. Replies to valid input never depend on chunking, but the listener may get an extra
 * {@link LineParserListener#onBeat} before {@link LineParserListener#onBeatLine}.
 *
 * <p>After the first beat, a dot at the start of a message is a complete beat.
 */
public final class LineParser {
  /** Maximum line length, excluding the newline: {@value}. */
  public static final int LINE_BYTES_MAX = 1024;

  /** Maximum length of the reason after {@code GONE}: {@value}. */
  public static final int GONE_CHARACTERS_MAX = 100;

  private static final Pattern DOWN =
      Pattern.compile(
          "(?s)DOWN (.+?) state=(starting|silent|failed|cancelled)(?: wait=(\\S+))? reason=(.{1,100})");

  private static final byte[] BEAT = "HEARTBEAT".getBytes(StandardCharsets.US_ASCII);

  /** The one-byte beat, valid after a full beat. */
  private static final byte SHORT_BEAT = '.';

  // The look-behind keeps the search linear in a line full of blanks.
  private static final Pattern OUTER_BLANKS = Pattern.compile("^ +|(?<! ) ++\\z");

  private static final int LINE_BYTES_MIN = 16;
  private static final String PAYLOAD_KEY = " payload=";

  /** Three bytes more than a payload has, because the cut may split a character. */
  private static final int PAYLOAD_BYTES_KEPT = BeatLine.PAYLOAD_BYTES_MAX + 3;

  /** A payload that never ends must not keep its connection open. */
  private static final int DROPPED_BYTES_MAX = 65_536;

  private static final byte[] NOTHING = {};

  private final int errorsMax;
  // Grown on demand and released after each line, because connections are mostly idle.
  private byte[] line = NOTHING;
  private int length;
  private boolean acked;
  private boolean lineEndOwed;
  private boolean discarding;
  private int discarded;
  private int errors;
  private boolean greeted;
  private boolean ended;

  /**
   * Creates a parser at the start of a stream.
   *
   * @param errorsMax the number of errors that ends the stream, at least 1
   */
  public LineParser(int errorsMax) {
    check(errorsMax >= 1, "errorsMax", "1 or more", errorsMax);
    this.errorsMax = errorsMax;
  }

  /** A parser for the rest of a stream whose last parser was {@link #isAtRest}. */
  public static LineParser resumed(int errorsMax) {
    LineParser parser = new LineParser(errorsMax);
    parser.greeted = true;
    return parser;
  }

  /**
   * True between messages, after at least one beat and no errors. The parser can then be discarded
   * and replaced with {@link #resumed}.
   */
  public boolean isAtRest() {
    return greeted && errors == 0 && isBetweenMessages() && !ended;
  }

  /**
   * True if no partial message is pending, so that the node can start a new line. False after a
   * bare {@code HEARTBEAT}, whose newline may still arrive.
   */
  public boolean isBetweenMessages() {
    return length == 0 && !lineEndOwed && !discarding;
  }

  /** True if the stream reached the error limit. */
  public boolean hasFailed() {
    return errors >= errorsMax;
  }

  /**
   * Reads a chunk.
   *
   * @return false when nothing more is read from this stream: after a goodbye, GONE, or too many
   *     errors
   */
  public boolean accept(byte[] chunk, int from, int chunkLength, LineParserListener sink) {
    for (int i = from; i < from + chunkLength && !ended; i++) {
      take(chunk[i], sink);
    }
    if (!ended && !acked && isBeat()) {
      acked = true;
      greeted = true;
      sink.onBeat();
    }
    return !ended;
  }

  private void take(byte b, LineParserListener sink) {
    if (discarding) {
      discard(b, sink);
    } else if (b == '\n') {
      endLine(sink);
    } else if (isBeat() && b != ' ') {
      endBeat(sink);
      if (b == '\r') {
        lineEndOwed = true;
      } else {
        take(b, sink);
      }
    } else if (b == SHORT_BEAT && length == 0 && greeted) {
      lineEndOwed = false;
      sink.onShortBeat();
    } else {
      append(b, sink);
    }
  }

  /**
   * Discards the rest of an oversized line, counting an error for each further maximum line length.
   */
  private void discard(byte b, LineParserListener sink) {
    if (b == '\n') {
      discarding = false;
      discarded = 0;
    } else if (++discarded % LINE_BYTES_MAX == 0) {
      fail("the line is still too long", true, sink);
    }
  }

  private void append(byte b, LineParserListener sink) {
    lineEndOwed = false;
    if (length == LINE_BYTES_MAX && !shortenPayload()) {
      startMessage();
      discarding = true;
      fail("a line must be at most " + LINE_BYTES_MAX + " bytes", true, sink);
      return;
    }
    if (length == line.length) {
      line = Arrays.copyOf(line, Math.max(LINE_BYTES_MIN, Math.min(2 * length, LINE_BYTES_MAX)));
    }
    line[length++] = b;
  }

  /** Makes room in a full line by dropping all but the end of its payload, if that is long. */
  private boolean shortenPayload() {
    String text = new String(line, StandardCharsets.ISO_8859_1) + " ";
    int from = text.indexOf(PAYLOAD_KEY) + PAYLOAD_KEY.length();
    int to = text.indexOf(' ', from) - PAYLOAD_BYTES_KEPT;
    discarded += to - from;
    boolean isLong = from > PAYLOAD_KEY.length() && to - from >= BeatLine.PAYLOAD_BYTES_MAX;
    if (!isLong || !text.startsWith("HEARTBEAT ") || discarded > DROPPED_BYTES_MAX) {
      return false;
    }
    System.arraycopy(line, to, line, from, length - to);
    length -= to - from;
    return true;
  }

  private void endBeat(LineParserListener sink) {
    greeted = true;
    if (!acked) {
      sink.onBeat();
    }
    startMessage();
  }

  private void endLine(LineParserListener sink) {
    if (lineEndOwed || isBeat()) {
      if (!lineEndOwed) {
        endBeat(sink);
      }
      lineEndOwed = false;
      sink.onLineEnd();
      return;
    }
    int end = length > 0 && line[length - 1] == '\r' ? length - 1 : length;
    String text = new String(line, 0, end, StandardCharsets.UTF_8);
    boolean wasAcked = acked;
    startMessage();
    if (text.startsWith("HEARTBEAT ")) {
      beatLine(OUTER_BLANKS.matcher(text.substring(BEAT.length)).replaceAll(""), wasAcked, sink);
    } else if (text.equals("PING")) {
      sink.onPing();
    } else if (text.equals("PONG") && greeted) {
      sink.onPong();
    } else if (text.equals("BYE")) {
      ended = true;
      sink.onGoodbye("");
    } else if (text.equals("GONE") || text.startsWith("GONE ")) {
      endWithReason("GONE", text, sink, sink::onGone);
    } else if (text.startsWith("BYE ")) {
      endWithReason("BYE", text, sink, sink::onGoodbye);
    } else if (text.startsWith("RUN ")) {
      run(text.split(" ", -1), sink);
    } else if (text.startsWith("DOWN ")) {
      down(text, sink);
    } else if (text.startsWith("CHECKS ")) {
      checks(text, sink);
    } else if (text.regionMatches(true, 0, "Host:", 0, 5)) {
      // Any web page can make a browser post lines to this port. Browsers send this header first.
      errors = errorsMax - 1;
      fail("this port does not serve HTTP", false, sink);
    } else if (!text.isEmpty()) {
      fail("expected HEARTBEAT, PING, BYE or GONE", false, sink);
    }
  }

  private void beatLine(String arguments, boolean wasAcked, LineParserListener sink) {
    if (arguments.isEmpty()) {
      greeted = true;
      if (!wasAcked) {
        sink.onBeat();
      }
      sink.onLineEnd();
      return;
    }
    BeatLine.Parsed parsed = BeatLine.parse(arguments);
    if (parsed.line() != null) {
      greeted = true;
      sink.onBeatLine(parsed.line(), wasAcked);
    } else {
      if (parsed.error().equals(BeatLine.BAD_ID)) {
        sink.onInvalidId(arguments.replaceAll("(^| )[^ =]*=[^ ]*", ""), parsed.error());
      }
      fail(parsed.error(), false, sink);
    }
  }

  /** Cuts any text down to a valid reason of a goodbye or failure. */
  public static String reason(String text) {
    return PrintableText.line(text, GONE_CHARACTERS_MAX);
  }

  private void down(String text, LineParserListener sink) {
    Matcher parts = DOWN.matcher(text);
    BeatLine line = parts.matches() ? BeatLine.parse(parts.group(1)).line() : null;
    long waitMillis = line == null || parts.group(3) == null ? 0 : BeatLine.millis(parts.group(3));
    if (line == null
        || line.id().isEmpty()
        || line.intervalMillis() == 0
        || !PrintableText.isPrintable(parts.group(4))
        || waitMillis < 0
        || waitMillis > BeatCodec.SILENCE_MILLIS_MAX) {
      fail("expected DOWN id interval=TIME state=STATE [wait=TIME] reason=TEXT", false, sink);
    } else {
      ended = true;
      var state = FailedCheck.State.valueOf(parts.group(2).toUpperCase(Locale.ROOT));
      sink.onDown(line, new FailedCheck(state, (int) waitMillis, parts.group(4)));
    }
  }

  private void checks(String text, LineParserListener sink) {
    CheckResults results = ChecksLine.decode(text);
    if (results == null) {
      fail("expected CHECKS count=NUMBER failed=HEX period=TIME [reason=TEXT]", false, sink);
    } else {
      sink.onChecks(results);
    }
  }

  private void run(String[] words, LineParserListener sink) {
    boolean isEncoded = words.length == 4 && words[1].equals(LineIds.MARK);
    String id = isEncoded ? LineIds.decode(words[2]) : words.length == 3 ? words[1] : null;
    if (id == null || !ClientIds.isValid(id)) {
      fail("expected RUN id PARAMETERS, as in RUN backup interval=24h&exit=0", false, sink);
    } else {
      ended = true;
      sink.onRun(id, words[words.length - 1]);
    }
  }

  private void endWithReason(
      String word, String text, LineParserListener sink, Consumer<String> end) {
    String how = text.substring(word.length()).strip();
    if (how.codePointCount(0, how.length()) > GONE_CHARACTERS_MAX
        || !PrintableText.isPrintable(how)) {
      fail(
          word
              + " must be followed by at most "
              + GONE_CHARACTERS_MAX
              + " printable characters in UTF-8",
          false,
          sink);
    } else {
      ended = true;
      end.accept(how);
    }
  }

  private void fail(String reason, boolean oversized, LineParserListener sink) {
    ended = ++errors >= errorsMax;
    sink.onError(reason, oversized);
  }

  private void startMessage() {
    line = NOTHING;
    length = 0;
    discarded = 0;
    acked = false;
  }

  private boolean isBeat() {
    return length == BEAT.length && Arrays.equals(line, 0, length, BEAT, 0, length);
  }
}
