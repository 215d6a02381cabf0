package io.phial.client;

import io.phial.core.wire.BeatLine;
import io.phial.core.wire.ClientTraits;
import io.phial.core.wire.LineParser;

/**
 * What a client says of itself over a connection: who it is, how it beats and what limits it. Not
 * thread-safe.
 */
final class ClientDeclaration {
  private static final long MILLI = 1_000_000L;

  private final BeaterOptions options;
  private final IntervalPolicy pace;
  private int toldLimitSeconds;
  private boolean due;

  ClientDeclaration(BeaterOptions options, IntervalPolicy pace) {
    this.options = options;
    this.pace = pace;
  }

  /** The next line declares an interval, since it is another one. */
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
  String first(String payload, int silenceMillis) {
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
            pace.isLeft() ? 0 : (int) (pace.intervalNanos() / MILLI),
            options.incarnation(),
            payload,
            false,
            true,
            pace.follows(),
            known.after(options.usage()),
            silenceMillis);
    return line.encode();
  }

  /** A later line, which declares what is due. */
  String next(int silenceMillis) {
    String line = due ? changed() : "HEARTBEAT";
    return silenceMillis == 0 ? line : line + " quiet=" + silenceMillis + "ms";
  }

  /** The limit only when it is another one, too. */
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

  /** The last line of who beats for a program and has seen how it ended. */
  static String gone(String how) {
    int length = Math.min(how.length(), LineParser.GONE_CHARACTERS_MAX);
    return "GONE " + how.substring(0, length).replaceAll("[^ -~]", "?");
  }
}
