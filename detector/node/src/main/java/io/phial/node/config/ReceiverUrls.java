package io.phial.node.config;

import io.phial.common.Secret;
import io.phial.node.config.AlertReceiver.Format;
import java.net.URI;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Knows the URLs that the services give their users, so that pasting one is enough. */
public final class ReceiverUrls {
  private static final Pattern PAGERDUTY_PATH = Pattern.compile("/integration/(\\w+)/enqueue/?");

  private ReceiverUrls() {}

  static Format guess(Url url) {
    String host = url.host().toLowerCase(Locale.ROOT);
    if (url.port() == 9093 || url.uri().getRawPath().endsWith(Url.ALERTMANAGER_PATH)) {
      return Format.ALERTMANAGER;
    } else if (host.matches("(\\w+\\.)?discord(app)?\\.com")) {
      return Format.DISCORD;
    } else if (isTeamsWorkflow(url) || host.endsWith(".webhook.office.com")) {
      return Format.TEAMS;
    } else if (host.equals("api.telegram.org")) {
      return Format.TELEGRAM;
    } else if (host.matches("events(\\.eu)?\\.pagerduty\\.com")) {
      return Format.PAGERDUTY;
    }
    return host.startsWith("ntfy") ? Format.TEXT : Format.SLACK;
  }

  /** Returns whether it starts a workflow. Microsoft has several hosts for those, but one path. */
  public static boolean isTeamsWorkflow(Url url) {
    return url.uri().getRawPath().matches(".*/workflows/.+/triggers/manual/paths/invoke/?");
  }

  /** Returns the key in PagerDuty's "integration URL", or else an empty text. */
  static String routingKeyIn(Url url) {
    Matcher path = PAGERDUTY_PATH.matcher(url.uri().getRawPath());
    return path.matches() ? path.group(1) : "";
  }

  /**
   * Returns the URL that takes the format.
   *
   * @throws IllegalArgumentException with a message for the user
   */
  static Url endpoint(Url url, Format format) {
    String path = url.uri().getRawPath().replaceFirst("/+$", "");
    String query = url.uri().getRawQuery() == null ? "" : "?" + url.uri().getRawQuery();
    return switch (format) {
      case SLACK, TEXT, TEAMS -> url;
      case ALERTMANAGER ->
          url.target().contains(Url.ALERTMANAGER_PATH)
              ? url
              : at(url, path + Url.ALERTMANAGER_PATH + query);
      case DISCORD -> {
        // Without a version, pauses are in milliseconds. Without "wait", a lost message is no
        // error.
        String others = query.replaceFirst("^\\?", "&").replaceAll("&wait=[^&]*", "");
        String own = path.replaceFirst("/slack$", "").replaceFirst("^/api(/v\\d+)?/", "/api/v10/");
        yield at(url, own + "?wait=true" + others);
      }
      case TELEGRAM -> {
        if (!path.matches("(?i).*/bot[^/]+/sendMessage")
            || url.parameters().getOrDefault("chat_id", "").isEmpty()) {
          throw new IllegalArgumentException(
              "url must end in /botTOKEN/sendMessage and have the parameter chat_id, was "
                  + Secret.MASK);
        }
        yield url;
      }
      case PAGERDUTY ->
          path.isEmpty() || !routingKeyIn(url).isEmpty() ? at(url, "/v2/enqueue") : url;
    };
  }

  private static Url at(Url url, String target) {
    URI uri = URI.create(url.uri().getScheme() + "://" + url.uri().getRawAuthority() + target);
    return new Url(uri, url.host(), url.port(), url.authorization());
  }
}
