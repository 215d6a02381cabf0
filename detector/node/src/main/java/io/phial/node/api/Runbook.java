package io.phial.node.api;

import io.phial.core.alert.Alert;
import io.phial.node.config.AlertAnnotations;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The page that says what to do about Phial's own alerts. The build copies it from {@code
 * docs/guides/runbook.md}. Each word in a section's line "Causes:" is an anchor of that section.
 */
public final class Runbook {
  static final String PATH = "/runbook";

  private static final Pattern CONTROLLER_SUBJECT =
      Pattern.compile("_kubernetes/(controller|namespaces)/?|[^/]+/_(annotations|sidecars)/?");

  private static final String HEAD =
      """
      <!doctype html>
      <html lang="en">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <meta name="color-scheme" content="light dark">
      <title>Runbook · Phial</title>
      <link rel="icon" href="page/favicon.svg">
      <link rel="stylesheet" href="page/base.css">
      <main class="runbook">
      """;

  private Runbook() {}

  /**
   * Returns the runbook of an alert's expectation, or else its section of this page, or else "".
   *
   * @param base the URL of a node, without a final slash; empty to get only a section's path
   */
  public static String link(Alert alert, AlertAnnotations notes, String base) {
    String cause = causeOf(alert);
    return cause.isEmpty() || !notes.runbook().isEmpty()
        ? notes.runbook()
        : base + PATH + "#" + anchor(cause);
  }

  private static String causeOf(Alert alert) {
    Matcher subject = CONTROLLER_SUBJECT.matcher(alert.subject());
    return subject.matches() ? subject.replaceFirst("$1$2") : alert.ownCause();
  }

  private static String anchor(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[ _]", "-");
  }

  /** Converts only the Markdown that this page uses. It is not safe for untrusted text. */
  static String html(String markdown) {
    String text =
        markdown
            .replaceAll("\r|<!--.*-->", "")
            .replace("&", "&amp;")
            .replace("<", "&lt;")
            .replaceAll("(?s)```sh\n(.*?)\n```", "<pre>$1</pre>")
            .replaceAll("(?m)(^- .*\n)+", "<ul>$0</ul>\n")
            .replaceAll("(?m)(^|<ul>)- ", "$1<li>")
            .replaceAll("\n\n(?=[^\n<#])", "\n<p>")
            .replaceAll("\\*\\*(.+?)\\*\\*", "<strong>$1</strong>")
            .replaceAll("\\[([^]]+)]\\((#.+?)\\)", "<a href=\"$2\">$1</a>")
            // A node serves no other guide.
            .replaceAll("\\[([^]]+)]\\((.+?)\\)", "$1 (see `docs/guides/$2`)")
            .replaceFirst("# (.*)", "<section><h1>$1</h1>");
    return HEAD
        + Pattern.compile("(?m)^## (.*)(?:\n<p>Causes: (.*))?")
            .matcher(text)
            .replaceAll(heading ->
                "</section><section class=\"card\" id=\""
                    + anchor(heading.group(1))
                    + "\">"
                    + (heading.group(2) == null
                        ? ""
                        : heading.group(2).replaceAll("`(.+?)`,?", "<span id=\"$1\"></span>"))
                    + "<h2>$1</h2>")
            .replaceAll("`(.+?)`", "<code>$1</code>")
        + "</section></main>\n";
  }
}
