package io.phial.demo;

import java.io.PrintStream;

/**
 * Prints progress.
 *
 * @param json true for JSON lines, false for text
 */
record Narrator(PrintStream out, boolean json) {
  /** Prints a line in text mode only. */
  void say(String text) {
    if (!json) {
      out.println(text);
    }
  }

  /** Prints the text or the JSON object, depending on the mode. */
  void tell(String text, Object object) {
    out.println(json ? Json.write(object) : text);
  }
}
