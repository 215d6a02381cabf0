package io.phial.common;

import java.nio.charset.StandardCharsets;

/**
 * The rule for what an id, a reason or a payload may contain: every Unicode character that cannot
 * control a terminal, or break or reverse a line. No method here cuts a character in two.
 */
public final class PrintableText {
  private PrintableText() {}

  /** Uses fixed ranges, because Unicode categories change with the JDK and all nodes must agree. */
  public static boolean isPrintable(int c) {
    boolean breaksOrReversesLine = (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
    boolean noncharacter = (c >= 0xFDD0 && c <= 0xFDEF) || (c & 0xFFFE) == 0xFFFE;
    // Decoders replace malformed bytes with U+FFFD, which would merge different ids.
    boolean malformed = c == 0xFFFD || (c >= 0xD800 && c <= 0xDFFF);
    return !(Character.isISOControl(c) || breaksOrReversesLine || noncharacter || malformed);
  }

  /** True if every character is printable. */
  public static boolean isPrintable(String text) {
    return text.codePoints().allMatch(PrintableText::isPrintable);
  }

  /** Puts the replacement in place of each character that is not printable. */
  public static String masked(String text, char replacement) {
    StringBuilder shown = new StringBuilder(text.length());
    text.codePoints().forEach(c -> shown.appendCodePoint(isPrintable(c) ? c : replacement));
    return shown.toString();
  }

  /** Makes one printable line of any text. Tabs and line ends become spaces. */
  public static String line(String text, int charactersMax) {
    return masked(start(text.strip(), charactersMax).replaceAll("\\s", " "), '?').strip();
  }

  /** Returns the first characters. An emoji counts as one. */
  public static String start(String text, int charactersMax) {
    int end = 0;
    for (int i = 0; i < charactersMax && end < text.length(); i++) {
      end += Character.charCount(text.codePointAt(end));
    }
    return text.substring(0, end);
  }

  /** Returns the longest start whose {@link String#length} is within the limit. */
  public static String startInChars(String text, int charsMax) {
    if (text.length() <= charsMax) {
      return text;
    }
    return text.substring(0, charsMax - (Character.isLowSurrogate(text.charAt(charsMax)) ? 1 : 0));
  }

  /** Returns the longest start that fits into so many bytes of UTF-8. */
  public static String startInBytes(String text, int bytesMax) {
    int end = 0;
    for (int left = bytesMax; end < text.length(); ) {
      int c = text.codePointAt(end);
      left -= bytes(c);
      if (left < 0) {
        break;
      }
      end += Character.charCount(c);
    }
    return text.substring(0, end);
  }

  /** Returns the longest end that fits into so many bytes of UTF-8. */
  public static String endInBytes(String text, int bytesMax) {
    int from = text.length();
    for (int left = bytesMax; from > 0; ) {
      int c = text.codePointBefore(from);
      left -= bytes(c);
      if (left < 0) {
        break;
      }
      from -= Character.charCount(c);
    }
    return text.substring(from);
  }

  /** Returns the length of a text in UTF-8. */
  public static int bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** Returns the length of a character in UTF-8. */
  public static int bytes(int c) {
    return c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
  }
}
