package io.phial.node.api;

import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Tells those who only look at a ping URL from the jobs that call it. Both send GET or HEAD.
 *
 * <p>Jobs use any HTTP library, so they cannot be listed. Viewers can: a browser, or a scanner that
 * poses as one, calls itself Mozilla, and the bots of chats say what they are. If in doubt, a
 * caller is a viewer. Its job is then missed and alerts, whereas a false success would hide a
 * failure.
 */
final class PingViewers {
  /** What a viewer gets instead of reporting a run. It holds nothing about the job. */
  static final String PAGE =
      """
      <!doctype html>
      <html lang="en">
      <meta charset="utf-8">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <meta name="robots" content="noindex">
      <meta name="color-scheme" content="light dark">
      <title>Phial: nothing was reported</title>
      <h1>Nothing was reported</h1>
      <p>This is the ping URL of a job. Opening it in a browser or previewing it in a chat changes
      nothing.
      <p>To report a successful run, let the job call it:
      <pre>curl -fsS -m 10 --retry 5 -X POST URL</pre>
      <p>If a job got this page, let it send POST instead of GET.
      <p>Keep the URL secret. Anyone who has it can report runs.
      """;

  private static final Pattern BOT =
      Pattern.compile(
          "(?i)bot\\b|crawler|spider|preview|unfurl|embed|iframely|externalhit|slack|whatsapp"
              + "|mattermost|rocket\\.chat|synapse|vkshare|viber|cardyb|microsoft office|ms-office");

  /** Scripting tools that call themselves Mozilla too. */
  private static final Pattern SCRIPT =
      Pattern.compile(
          "PowerShell/|Google-Apps-Script|^Mozilla/4\\.0 \\(compatible; Win32; WinHttp");

  private PingViewers() {}

  /** Returns whether a GET or HEAD with these headers comes from a viewer. */
  static boolean isViewer(Function<String, @Nullable String> headers) {
    // Fetch Metadata (W3C), section 2.1: only a script's own request has an empty destination.
    // Browsers send it only to secure addresses. A script's request to others has an Origin.
    String destination = headers.apply("sec-fetch-dest");
    if (headers.apply("sec-purpose") != null
        || (destination != null && !destination.equals("empty"))) {
      return true;
    }
    String agent = Objects.requireNonNullElse(headers.apply("user-agent"), "");
    boolean isScript =
        destination != null || headers.apply("origin") != null || SCRIPT.matcher(agent).find();
    return BOT.matcher(agent).find() || (agent.startsWith("Mozilla/") && !isScript);
  }
}
