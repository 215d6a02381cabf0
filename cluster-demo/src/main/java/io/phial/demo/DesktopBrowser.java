package io.phial.demo;

import java.io.IOException;
import java.util.List;

/**
 * Opens an address in the user's browser. AWT could do it, but is slow to load and may be absent.
 */
final class DesktopBrowser {
  private DesktopBrowser() {}

  /** Does nothing without a desktop, or when a script rather than a person runs the demo. */
  @SuppressWarnings("SystemConsoleNull") // On JDK 22 to 24, a script gets a browser too.
  static void open(String url) {
    boolean mac = System.getProperty("os.name").startsWith("Mac");
    boolean desktop = mac ? !isSet("SSH_CONNECTION") : isSet("DISPLAY") || isSet("WAYLAND_DISPLAY");
    if (!desktop || System.console() == null) {
      return;
    }
    // In a session of its own, a newly started browser survives the demo's Ctrl-C.
    List<String> command = mac ? List.of("open", url) : List.of("setsid", "xdg-open", url);
    try {
      new ProcessBuilder(command)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .redirectError(ProcessBuilder.Redirect.DISCARD)
          .start();
    } catch (IOException e) {
      // The address is on the screen, so the user can open it.
    }
  }

  private static boolean isSet(String variable) {
    return !System.getenv().getOrDefault(variable, "").isEmpty();
  }
}
