package io.phial.node.events;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.node.config.Url;
import io.phial.testkit.Frozen;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Events as 0.2.0 sends and signs them. */
class FrozenEventsTest {
  private static final Frozen FROZEN = Frozen.read("events-0.2.0.txt");
  private static final EventOrigin ORIGIN = new EventOrigin("n1", 3, 4, 5, true);

  @Test
  void shouldKeepEveryKindOfEvent() {
    for (VerdictEvent.Kind kind : VerdictEvent.Kind.values()) {
      var event =
          new VerdictEvent(1, kind, "a", "ALIVE", "DEAD", "silent", 8.5, 2).withOrigin(ORIGIN);
      String line = EventJson.encode(event);
      FROZEN.check(kind.word(), line);
    }
  }

  @Test
  void shouldKeepSignatures() {
    FROZEN.check(WebhookSignature.TIMESTAMP_HEADER, "1790000000");
    FROZEN.check(
        WebhookSignature.SIGNATURE_HEADER,
        WebhookSignature.of(new byte[16], "1790000000", "{}".getBytes(UTF_8)));
  }

  @Test
  void shouldTellAReaderWithAnOldCursorToListAgain() {
    EventJournal journal = new EventJournal(8);
    journal.load(List.of(), 1);
    String cursor = FROZEN.examples().get("cursor-of-0.1.0");
    assertThat(journal.isId(cursor)).isTrue();
    assertThat(journal.after(cursor).missed()).isEqualTo(EventJournal.Start.UNKNOWN);
  }

  @Test
  void shouldKeepTheNameOfAReceiversPosition() {
    FROZEN.check("webhook-mark", "webhook-" + Webhook.markName(Url.parse("http://localhost/hook")));
  }
}
