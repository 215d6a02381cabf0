package io.phial.common;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads a file of tokens, keys or certificates, whichever editor or shell has saved it. */
public final class SavedText {
  private SavedText() {}

  /**
   * Returns the text without byte-order marks and without blanks at the ends of its lines, which
   * end in LF. The bytes are UTF-8, or UTF-16 after its mark, as Windows PowerShell writes it.
   * Other content, such as a certificate in DER, comes back unchanged, one character for each byte.
   */
  public static String decode(byte[] bytes) {
    int start = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    var charset = start == 0xFEFF || start == 0xFFFE ? UTF_16 : UTF_8;
    String text;
    try {
      text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      return new String(bytes, ISO_8859_1);
    }
    // Files that were joined have a mark in the middle.
    return Stream.of(text.replace("\uFEFF", "").split("\r\n?|\n", -1))
        .map(String::stripTrailing)
        .collect(Collectors.joining("\n"));
  }
}
