package io.phial.chaos.checker;

import static io.phial.chaos.checker.Notification.News.CLOSED;
import static io.phial.chaos.checker.Notification.News.OPEN;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ReceiversTest {
  private static final String ALERT =
      """
      [{"labels": {"alertname": "PhialClientDead", "id": "a"},
        "endsAt": "2026-01-01T00:00:00Z", "annotations": {%s}}]
      """;

  @Test
  void shouldHearARepeatedEndOnlyIfItsAlertHasOpenedSince() {
    var history = new History(false);
    var receivers = new Receivers(history);
    String open = ALERT.formatted("");
    String end = ALERT.formatted("\"closed\": \"2026-01-01T00:00:00Z\"");
    for (String body : List.of(open, open, end, end, open, end)) {
      receivers.onRequest("/api/v2/alerts", body, 0);
    }
    assertThat(history.notices(Notification.Reader.PAGER))
        .extracting(Notification::news)
        .containsExactly(OPEN, OPEN, CLOSED, OPEN, CLOSED);
  }
}
