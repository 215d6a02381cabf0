package io.phial.protocol;

import static io.phial.protocol.ClientTraits.Mode.BACKGROUND;

import io.phial.common.PrintableText;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of a {@code HEARTBEAT} line: {@code <id> [interval=30s] [incarnation=7]
 * [payload=text] [can=ping,moved,interval] [quiet=5m] [key=value …]}. Unknown keys and {@code can}
 * values are ignored for forward compatibility.
 *
 * @param id a valid client id, or empty: the connection stays anonymous
 * @param intervalMillis the declared interval, or 0 if absent
 * @param incarnation the declared incarnation, or 0 if absent
 * @param payload the client's status, 1 to {@value #PAYLOAD_BYTES_MAX} bytes of printable UTF-8
 *     without spaces; empty if absent
 * @param canPing true when the client answers {@code PING} with {@code PONG}
 * @param canMove true when the client understands {@code MOVED}
 * @param canFollow true when the client obeys an {@link IntervalLine}
 * @param traits the client's traits
 * @param silenceMillis the announced silence, or 0 if absent
 */
public record BeatLine(
    String id,
    long intervalMillis,
    long incarnation,
    String payload,
    boolean canPing,
    boolean canMove,
    boolean canFollow,
    ClientTraits traits,
    int silenceMillis) {
  /** Maximum payload length in bytes: {@value}. */
  public static final int PAYLOAD_BYTES_MAX = 64;

  /** Creates a line with no payload, capabilities or traits. */
  public BeatLine(String id, long intervalMillis, long incarnation) {
    this(id, intervalMillis, incarnation, "", false, false, false, ClientTraits.NONE, 0);
  }

  /** True if the text is a valid payload or empty. */
  public static boolean isPayload(String text) {
    return PrintableText.bytes(text) <= PAYLOAD_BYTES_MAX
        && text.indexOf(' ') < 0
        && PrintableText.isPrintable(text);
  }

  /** Makes a payload of any text: its end, with an underscore for each forbidden character. */
  public static String toPayload(String text) {
    return PrintableText.masked(shortened(text), '_').replace(' ', '_');
  }

  private static String shortened(String text) {
    return PrintableText.endInBytes(text, PAYLOAD_BYTES_MAX);
  }

  /** Maximum number of words in a line: {@value}. */
  public static final int WORDS_MAX = 16;

  /** Encodes the line without a line terminator. */
  public String encode() {
    StringBuilder line = new StringBuilder("HEARTBEAT");
    if (!id.isEmpty()) {
      line.append(' ').append(LineIds.encode(id));
    }
    if (intervalMillis > 0) {
      line.append(" interval=").append(intervalMillis).append("ms");
    }
    if (incarnation > 0) {
      line.append(" incarnation=").append(incarnation);
    }
    if (!payload.isEmpty()) {
      line.append(" payload=").append(payload);
    }
    if (canPing || canMove || canFollow) {
      String can =
          (canPing ? ",ping" : "") + (canMove ? ",moved" : "") + (canFollow ? ",interval" : "");
      line.append(" can=").append(can.substring(1));
    }
    if (!traits.profile().isEmpty()) {
      line.append(" profile=").append(traits.profile());
    }
    if (traits.mode() != ClientTraits.Mode.UNSAID) {
      line.append(" mode=").append(traits.mode() == BACKGROUND ? "background" : "foreground");
    }
    if (traits.natLimitSeconds() != ClientTraits.UNSAID) {
      line.append(" nat=").append(traits.natLimitSeconds()).append('s');
    }
    if (silenceMillis > 0) {
      line.append(" quiet=").append(silenceMillis).append("ms");
    }
    if (!traits.zone().isEmpty()) {
      line.append(" zone=").append(traits.zone());
    }
    if (!traits.machine().isEmpty()) {
      line.append(" machine=").append(traits.machine());
    }
    if (!traits.address().isEmpty()) {
      line.append(" address=").append(traits.address());
    }
    if (traits.graceMillis() > 0) {
      line.append(" grace=").append(traits.graceMillis()).append("ms");
    }
    return line.toString();
  }

  /** The parsed arguments or an error message. */
  record Parsed(@Nullable BeatLine line, String error) {}

  static final String BAD_ID =
      LineIds.RULE
          + ", come first, have 1 to 128 bytes of printable UTF-8, and not start with tcp:";

  private static final Pattern DURATION_PART =
      Pattern.compile("([0-9]{1,10})(?:\\.([0-9]{1,3}))?(ms|s|m|h|d)");

  /** One for each unit. The sum of so few parts cannot overflow. */
  private static final int DURATION_PARTS_MAX = 5;

  private static final Pattern BLANKS = Pattern.compile(" +");
  private static final Pattern INCARNATION = Pattern.compile("incarnation=[0-9]{1,18}");
  private static final Parsed BAD_INTERVAL =
      bad("interval must be 10ms to 31d, as in 500ms, 30s, 5m or 1h");

  private static final Parsed BAD_SILENCE =
      bad("quiet must be 10ms to 24h, as in 500ms, 30s, 5m or 1h");

  /** Parses the trimmed text after {@code HEARTBEAT}. */
  static Parsed parse(String arguments) {
    String[] words = BLANKS.split(arguments, WORDS_MAX + 1);
    if (words.length > WORDS_MAX) {
      return bad("a line must have at most " + WORDS_MAX + " words");
    }
    boolean isEncoded = words.length > 1 && words[0].equals(LineIds.MARK);
    String id = isEncoded ? LineIds.decode(words[1]) : "";
    if (id == null) {
      return bad(BAD_ID);
    }
    long intervalMillis = 0;
    long incarnation = 0;
    String payload = "";
    List<String> can = List.of();
    ClientTraits traits = ClientTraits.NONE;
    long silenceMillis = 0;
    for (int i = isEncoded ? 2 : 0; i < words.length; i++) {
      String word = words[i];
      int equals = word.indexOf('=');
      if (equals < 0) {
        if (i > 0 || !ClientIds.isValid(word)) {
          return bad(BAD_ID);
        }
        id = word;
      } else if (word.startsWith("interval=")) {
        intervalMillis = millis(word.substring(equals + 1));
        if (!ClientIds.isJobTime(intervalMillis)) {
          return BAD_INTERVAL;
        }
      } else if (word.startsWith("quiet=")) {
        silenceMillis = millis(word.substring(equals + 1));
        if (silenceMillis <= 0 || !ClientIds.isInterval(silenceMillis)) {
          return BAD_SILENCE;
        }
      } else if (word.startsWith("incarnation=")) {
        if (!INCARNATION.matcher(word).matches()) {
          return bad("incarnation must be 0 to 999999999999999999");
        }
        incarnation = Long.parseLong(word.substring(equals + 1));
      } else if (word.startsWith("payload=")) {
        payload = shortened(word.substring(equals + 1));
        if (payload.isEmpty() || !isPayload(payload)) {
          return bad("payload must be printable UTF-8, and not empty");
        }
      } else if (word.startsWith("can=")) {
        can = List.of(word.substring(equals + 1).split(",", -1));
      } else if (ClientTraitsText.isKey(word.substring(0, equals))) {
        String value = word.substring(equals + 1);
        ClientTraits said = ClientTraitsText.parse(word.substring(0, equals), value);
        if (said == null) {
          return bad(ClientTraitsText.bound(word.substring(0, equals)));
        }
        traits = said.after(traits);
      } else if (equals == 0) {
        return bad("a key must not be empty");
      }
    }
    BeatLine line =
        new BeatLine(
            id,
            intervalMillis,
            incarnation,
            payload,
            can.contains("ping"),
            can.contains("moved"),
            can.contains("interval"),
            traits,
            (int) silenceMillis);
    return new Parsed(line, "");
  }

  private static Parsed bad(String error) {
    return new Parsed(null, error);
  }

  /**
   * Parses a duration such as 500ms, 1.5s or 2h30m into whole milliseconds; negative if invalid.
   */
  public static long millis(String text) {
    Matcher part = DURATION_PART.matcher(text);
    long millis = 0;
    for (int i = 0; i < DURATION_PARTS_MAX && part.lookingAt(); i++) {
      long unit = unitMillis(part.group(3));
      long micros =
          part.group(2) == null ? 0 : Long.parseLong((part.group(2) + "00").substring(0, 3)) * unit;
      if (micros % 1000 != 0) {
        return -1;
      }
      millis += Long.parseLong(part.group(1)) * unit + micros / 1000;
      if (part.end() == text.length()) {
        return millis;
      }
      part.region(part.end(), text.length());
    }
    return -1;
  }

  private static long unitMillis(String unit) {
    return switch (unit) {
      case "s" -> 1_000;
      case "m" -> 60_000;
      case "h" -> 3_600_000;
      case "d" -> 86_400_000;
      default -> 1;
    };
  }
}
