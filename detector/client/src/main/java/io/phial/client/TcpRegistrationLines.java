package io.phial.client;

import static io.phial.common.Nanos.MILLI;

import io.phial.common.PrintableText;
import io.phial.protocol.BeatLine;
import io.phial.protocol.ClientTraits;
import io.phial.protocol.LineIds;
import java.util.regex.Pattern;

/**
 * Builds the lines in which a TCP client declares its id, interval and NAT timeout. Not
 * thread-safe.
 */
final class TcpRegistrationLines {
  /** What every node takes, also one of 0.3.0. The escapes in an id come on top. */
  private static final int LINE_BYTES_MAX = 640;

  /** An escape that is cut, or the escapes of a character of UTF-8 that lacks its last byte. */
  private static final Pattern CUT_CHARACTER =
      Pattern.compile("(?:%[CD].|%E.(?:%[89AB].)?|%F.(?:%[89AB].){0,2})?(?:%.?)?$");

  private final ProtocolOptions options;
  private final IntervalPolicy pace;
  private int toldLimitSeconds;
  private boolean due;

  TcpRegistrationLines(ProtocolOptions options, IntervalPolicy pace) {
    this.options = options;
    this.pace = pace;
  }

  /** Makes the next line declare the changed interval. */
  void due() {
    due = true;
  }

  boolean isDue() {
    return due;
  }

  /**
   * The first line of a connection.
   *
   * @param payload empty for none
   * @param silenceMillis to announce, 0 for none
   */
  byte[] first(String payload, int silenceMillis) {
    return TcpLineEncoder.of(declaration(payload, silenceMillis));
  }

  private String declaration(String payload, int silenceMillis) {
    due = false;
    int limitSeconds = pace.limitSeconds();
    toldLimitSeconds = limitSeconds;
    ClientTraits.Mode mode =
        pace.isSlower() ? ClientTraits.Mode.BACKGROUND : ClientTraits.Mode.UNSAID;
    ClientTraits known =
        new ClientTraits("", mode, limitSeconds == 0 ? ClientTraits.UNSAID : limitSeconds);
    BeatLine line =
        new BeatLine(
            options.id(),
            pace.isLeft() ? 0 : pace.intervalNanos() / MILLI,
            options.incarnation(),
            payload,
            false,
            true,
            pace.follows(),
            known.after(options.traits()),
            silenceMillis);
    return line.encode();
  }

  /** The only line of a connection that reports a failed check. A long cause loses its end. */
  byte[] down(String check) {
    String client = declaration("", 0).replaceFirst("HEARTBEAT", "DOWN");
    String interval = pace.isLeft() ? " interval=" + pace.intervalNanos() / MILLI + "ms " : " ";
    return TcpLineEncoder.of(fitting(client + interval + check, LineIds.encode(options.id())));
  }

  /** The only line of a connection that reports a step of a run. A long reason loses its end. */
  byte[] run(String query) {
    String id = LineIds.encodeForRun(options.id());
    String line = fitting("RUN " + id + " incarnation=" + options.incarnation() + "&" + query, id);
    return TcpLineEncoder.of(CUT_CHARACTER.matcher(line).replaceFirst(""));
  }

  private String fitting(String line, String encodedId) {
    int escapeBytes = encodedId.length() - options.id().length();
    return PrintableText.startInBytes(line, LINE_BYTES_MAX + escapeBytes);
  }

  /** Builds a subsequent line, including any pending declaration. */
  byte[] next(String payload, int silenceMillis) {
    if (!due) {
      return silenceMillis == 0
          ? TcpLineEncoder.beat(payload)
          : TcpLineEncoder.quiet(silenceMillis);
    }
    return TcpLineEncoder.of(
        changed() + (silenceMillis == 0 ? "" : " quiet=" + silenceMillis + "ms"));
  }

  /** Declares the interval and mode, and the NAT timeout if that changed too. */
  private String changed() {
    due = false;
    int limitSeconds = pace.limitSeconds();
    String mode = pace.isBackground() ? "background" : "foreground";
    String line = "HEARTBEAT interval=" + pace.intervalNanos() / MILLI + "ms mode=" + mode;
    if (limitSeconds == toldLimitSeconds) {
      return line;
    }
    toldLimitSeconds = limitSeconds;
    return line + " nat=" + limitSeconds + "s";
  }
}
