package io.phial.core.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.Row;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AlertCopyTest {
  private static final long CUT_MILLIS = 1_000_000_000_000L;

  private static Row row(String key, Kind kind, long openedAtMillis) {
    var alert = Alert.of(key, kind, key, 1, "", openedAtMillis, 0);
    return new Row(alert, List.of(), 0, 0, 0, false, 0);
  }

  @Test
  void shouldTakeOverOnlyWhatANodeOpenedWhileItWasCutOff() {
    long later = CUT_MILLIS + 9_000;
    Row both = row("both", Kind.CLIENT, later);
    Row client = row("client", Kind.CLIENT, later);
    Row told = row("told", Kind.PHIAL, later);
    var chat = new Notifier(false, 0, false, Notifier.State.EMPTY);
    chat.poll(List.of(told.alert()), any -> false, later);
    chat.poll(List.of(told.alert()), any -> false, later + Notifier.BATCH_MILLIS);
    chat.onAccepted(later + Notifier.BATCH_MILLIS);
    Row untold = row("untold", Kind.GROUP, later);
    chat.poll(List.of(told.alert(), untold.alert()), any -> false, later + Notifier.BATCH_MILLIS);
    List<Row> rows = List.of(row("old", Kind.CLIENT, CUT_MILLIS), both, client, told, untold);
    var cutOff = new AlertCopy(CUT_MILLIS + 3, "n2", rows, Map.of("chat", chat.state()));
    var newer = new AlertCopy(later, "n1", List.of(both), Map.of("chat", Notifier.State.EMPTY));

    AlertCopy merged = newer.with(cutOff, later + 60_000);
    assertThat(merged.rows()).containsExactly(both, client, told);
    assertThat(merged.told().get("chat").hasHeard(told.alert())).isTrue();
    assertThat(newer.with(cutOff, later + 86_400_000)).isEqualTo(newer);

    // The receivers wait for the end of the open one. The hidden one would vanish without a word.
    var waiting = new AlertCopy(later, "n1", List.of(both, row("told", Kind.PHIAL, 0)), Map.of());
    assertThat(waiting.with(cutOff, later + 60_000).rows()).containsExactly(both, client, told);
  }

  @Test
  void shouldTakeOverWhatTheOtherNodeToldAboutAnAlertThatBothKnow() {
    var heard =
        Map.of(
            "chat",
            new Notifier.State(Map.of(1L, new Notifier.Told(Notifier.News.OPENED, 1, 5)), 0, 5));
    var unheard =
        Map.of(
            "chat",
            new Notifier.State(Map.of(1L, new Notifier.Told(Notifier.News.MISSED, 0, 0)), 0, 0));
    var sender = new AlertCopy(1, "n2", List.of(), heard);
    var next = new AlertCopy(2, "n1", List.of(), unheard);
    assertThat(next.with(sender, 9).told()).isEqualTo(heard);
    assertThat(sender.with(next, 9).told()).isEqualTo(heard);
  }
}
