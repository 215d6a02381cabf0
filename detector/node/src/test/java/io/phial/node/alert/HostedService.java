package io.phial.node.alert;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.outbound.ReceiverClient.Answer;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Stands in for a hosted receiver. It refuses what the published API refuses, and notes what the
 * real one would show as markup.
 */
final class HostedService {
  /** The sources are each service's reference for the method in the URL. */
  enum Api {
    DISCORD("https://discord.com/api/webhooks/1/token/slack", 30),
    TEAMS("https://a.logic.azure.com/workflows/1/triggers/manual/paths/invoke?sig=a", 50),
    TELEGRAM("https://api.telegram.org/bot1:token/sendMessage?chat_id=-100", 20),
    PAGERDUTY("https://events.pagerduty.com/integration/" + "k".repeat(32) + "/enqueue", 120);

    final String url;
    final int perMinute;

    Api(String url, int perMinute) {
      this.url = url;
      this.perMinute = perMinute;
    }
  }

  /** Generated texts of clients contain this word between all their markup. */
  static final String MARK = "evil";

  final List<String> shown = new ArrayList<>();
  final List<String> violations = new ArrayList<>();

  /** The severities of PagerDuty's open incidents, by their keys. */
  final Map<String, String> incidents = new HashMap<>();

  Predicate<String> isBlocked = body -> false;
  private final List<Long> requestMillis = new ArrayList<>();
  private final Api api;

  HostedService(Api api) {
    this.api = api;
  }

  Answer post(String body, long nowMillis) {
    requestMillis.removeIf(millis -> millis <= nowMillis - 60_000);
    requestMillis.add(nowMillis);
    if (isBlocked.test(body)) {
      return new Answer(400, "HTTP status 400: blocked", 0);
    }
    try {
      assertThat(requestMillis).hasSizeLessThanOrEqualTo(api.perMinute);
      assertThat(UTF_8.newEncoder().canEncode(body)).as("whole characters").isTrue();
      JsonObject json = new JsonObject(body);
      shown.add(
          switch (api) {
            case DISCORD -> discord(json);
            case TEAMS -> teams(json);
            case TELEGRAM -> telegram(json);
            case PAGERDUTY -> pagerDuty(json);
          });
      return new Answer(200, "HTTP status 200", 0);
    } catch (AssertionError e) {
      violations.add(e.getMessage());
      return new Answer(400, "HTTP status 400", 0);
    }
  }

  private static String discord(JsonObject message) {
    String text = message.getString("content");
    assertThat(text).hasSizeBetween(1, 2_000).doesNotContain("``");
    assertThat(message.getJsonObject("allowed_mentions").getJsonArray("parse")).isEmpty();
    assertThat(text.replaceAll("`[^`\n]+`|<http://page/\\S*>", "")).doesNotContain(MARK, "`");
    return text;
  }

  private static String teams(JsonObject message) {
    assertThat(message.toBuffer().length()).isLessThan(28_000);
    assertThat(message.getString("type")).isEqualTo("message");
    JsonObject attachment = message.getJsonArray("attachments").getJsonObject(0);
    assertThat(attachment.getString("contentType"))
        .isEqualTo("application/vnd.microsoft.card.adaptive");
    StringBuilder text = new StringBuilder();
    for (Object block : attachment.getJsonObject("content").getJsonArray("body")) {
      JsonObject run = ((JsonObject) block).getJsonArray("inlines").getJsonObject(0);
      assertThat(run.getString("type")).isEqualTo("TextRun");
      assertThat(run.getString("text")).doesNotContain("{{", "<at>");
      assertThat(
              run.getJsonObject("selectAction", JsonObject.of("url", "http://page/"))
                  .getString("url"))
          .startsWith("http://page/");
      text.append(run.getString("text")).append('\n');
    }
    return text.toString();
  }

  private static String telegram(JsonObject message) {
    String text = message.getString("text");
    assertThat(text).hasSizeBetween(1, 4_096);
    assertThat(message.getString("chat_id")).isEqualTo("-100");
    assertThat(message.containsKey("parse_mode")).isFalse();
    assertThat(message.getJsonArray("entities")).hasSizeLessThanOrEqualTo(100);
    StringBuilder outside = new StringBuilder(text);
    for (Object one : message.getJsonArray("entities")) {
      int start = ((JsonObject) one).getInteger("offset");
      int length = ((JsonObject) one).getInteger("length");
      assertThat(start + length).isBetween(start + 1, text.length());
      outside.replace(start, start + length, " ".repeat(length));
    }
    assertThat(outside.toString().replaceAll("http://page/\\S*", "")).doesNotContain(MARK);
    return text;
  }

  private String pagerDuty(JsonObject event) {
    String key = event.getString("dedup_key");
    assertThat(event.toBuffer().length()).isLessThan(512_000);
    assertThat(event.getString("routing_key")).hasSize(32);
    assertThat(key).hasSizeBetween(1, 255);
    if (event.getString("event_action").equals("resolve")) {
      incidents.remove(key);
      return "";
    }
    JsonObject payload = event.getJsonObject("payload");
    assertThat(event.getString("event_action")).isEqualTo("trigger");
    assertThat(payload.getString("summary")).hasSizeBetween(1, 1_024).doesNotContain("<", "://");
    assertThat(payload.getString("source")).isNotBlank();
    assertThat(payload.getString("severity")).isIn("critical", "error", "warning", "info");
    incidents.putIfAbsent(key, payload.getString("severity"));
    return payload.getString("summary");
  }
}
