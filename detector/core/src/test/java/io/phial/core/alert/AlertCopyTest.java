package io.phial.core.alert;

import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.alert.Alert.Kind;
import io.phial.core.alert.AlertTable.Row;
import io.phial.core.alert.Notifier.News;
import java.util.ArrayList;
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
    assertThat(newer.with(cutOff, later + Notifier.BATCH_MILLIS + 86_400_000)).isEqualTo(newer);

    // The receivers wait for the end of the open one. The hidden one would vanish without a word.
    var waiting = new AlertCopy(later, "n1", List.of(both, row("told", Kind.PHIAL, 0)), Map.of());
    assertThat(waiting.with(cutOff, later + 60_000).rows()).containsExactly(both, client, told);
  }

  @Test
  void shouldCloseAgainWhatACutOffNodeHasRepeated() {
    Row job = row("job", Kind.CLIENT, CUT_MILLIS - 20_000);
    var pager = new Notifier(true, 0, false, Notifier.State.EMPTY);
    var chat = new Notifier(false, 0, false, Notifier.State.EMPTY);
    for (Notifier each : List.of(pager, chat)) {
      assertThat(tell(each, List.of(job), CUT_MILLIS - 10_000)).containsExactly(News.OPENED);
      each.cutOff(true);
    }
    assertThat(tell(pager, List.of(job), CUT_MILLIS + 70_000)).containsExactly(News.REPEATED);
    var told = Map.of("pager", pager.state(), "chat", chat.state());
    var cutOff = new AlertCopy(CUT_MILLIS + 1, "n1", List.of(job), told);
    // The others have closed it, told both receivers, and forgotten it.
    var none = Map.of("pager", Notifier.State.EMPTY, "chat", Notifier.State.EMPTY);
    long healedMillis = CUT_MILLIS + 90_000;

    AlertCopy merged =
        new AlertCopy(CUT_MILLIS + 30_000, "n2", List.of(), none).with(cutOff, healedMillis);

    pager = new Notifier(true, 0, false, merged.told().get("pager"));
    chat = new Notifier(false, 0, false, merged.told().get("chat"));
    assertThat(tell(pager, merged.rows(), healedMillis)).containsExactly(News.CLOSED);
    assertThat(tell(chat, merged.rows(), healedMillis)).isEmpty();
    assertThat(merged.rows().get(0).alert().ending()).isEqualTo(Alert.Ending.OUTDATED);
  }

  @Test
  void shouldRepeatAnAlertOfACutOffNodeIfTheOthersHaveWrittenSince() {
    Row job = row("job", Kind.CLIENT, CUT_MILLIS + 5_000);
    var chat = new Notifier(false, 0, false, Notifier.State.EMPTY);
    assertThat(tell(chat, List.of(job), CUT_MILLIS + 5_000)).containsExactly(News.OPENED);
    var cutOff = new AlertCopy(CUT_MILLIS + 1, "n1", List.of(job), Map.of("chat", chat.state()));

    for (long wroteMillis : List.of(CUT_MILLIS + 8_000, CUT_MILLIS + 12_000)) {
      var told = Map.of("chat", new Notifier.State(Map.of(), 0, wroteMillis));
      AlertCopy merged =
          new AlertCopy(CUT_MILLIS + 30_000, "n2", List.of(), told)
              .with(cutOff, CUT_MILLIS + 90_000);
      chat = new Notifier(false, 0, false, merged.told().get("chat"));
      assertThat(tell(chat, merged.rows(), CUT_MILLIS + 90_000))
          .hasSize(wroteMillis > CUT_MILLIS + 10_000 ? 1 : 0);
    }
  }

  private static List<News> tell(Notifier notifier, List<Row> rows, long atMillis) {
    List<Alert> alerts = rows.stream().map(Row::alert).toList();
    long sentMillis = atMillis + Notifier.BATCH_MILLIS;
    var notices = new ArrayList<>(notifier.poll(alerts, any -> false, atMillis));
    notices.addAll(notifier.poll(alerts, any -> false, sentMillis));
    notifier.onAccepted(sentMillis);
    return notices.stream().map(Notifier.Notice::news).toList();
  }

  @Test
  void shouldTakeOverWhatTheOtherNodeToldAboutAnAlertThatBothKnow() {
    var heard =
        Map.of("chat", new Notifier.State(Map.of(1L, new Notifier.Told(News.OPENED, 1, 5)), 0, 5));
    var unheard =
        Map.of("chat", new Notifier.State(Map.of(1L, new Notifier.Told(News.MISSED, 0, 0)), 0, 0));
    var sender = new AlertCopy(1, "n2", List.of(), heard);
    var next = new AlertCopy(2, "n1", List.of(), unheard);
    assertThat(next.with(sender, 9).told()).isEqualTo(heard);
    assertThat(sender.with(next, 9).told()).isEqualTo(heard);
  }
}
