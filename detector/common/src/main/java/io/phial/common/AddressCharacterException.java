package io.phial.common;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names a character that is not allowed in a host name or URL. */
public final class AddressCharacterException extends IllegalArgumentException {
  private static final long serialVersionUID = 1;
  private static final Pattern NOT_IN_HOST = Pattern.compile("[^A-Za-z0-9._:%\\[\\]-]");

  /** Reports the character at this index of the address. */
  public AddressCharacterException(String address, int index) {
    super(
        String.format(
            Locale.ROOT,
            "character '%1$c' (U+%1$04X) is not allowed at position %2$d of %3$s",
            address.codePointAt(index),
            index + 1,
            Secret.quote(address)));
  }

  /** Throws for the first character that no host name, numeric address or port can contain. */
  public static void checkHost(String hostAndPort) {
    Matcher wrong = NOT_IN_HOST.matcher(hostAndPort);
    if (wrong.find()) {
      throw new AddressCharacterException(hostAndPort, wrong.start());
    }
  }

  /** Returns text to append to an error message; empty unless a character caused the failure. */
  public static String hint(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof AddressCharacterException) {
        return ": " + cause.getMessage();
      }
    }
    return "";
  }
}
