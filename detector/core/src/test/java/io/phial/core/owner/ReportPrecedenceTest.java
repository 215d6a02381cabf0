package io.phial.core.owner;

import static io.phial.common.Nanos.MILLI;
import static io.phial.common.Nanos.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.core.owner.ReportPrecedence.Priority;
import io.phial.core.report.Message.Delivery;
import io.phial.core.report.Report;
import io.phial.core.report.Sender;
import io.phial.core.shard.Shard;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReportPrecedenceTest {
  /** The clock wraps here. */
  private static final long AT = Long.MAX_VALUE;

  private static final Map<String, Sender> SENDERS =
      Map.of(
          "http",
          new Sender.Named("a"),
          "connection",
          new Sender.Connected("a", 1),
          "connection2",
          new Sender.Connected("a", 2),
          "session",
          new Sender.Datagram(7, 0, 1),
          "session2",
          new Sender.Datagram(8, 0, 1));

  private final ReportPrecedence precedence = new ReportPrecedence();

  private static Delivery report(String origin, String sender, long readMillis, long waitedMillis) {
    return new Delivery(
        origin,
        0,
        new Report.Goodbye(SENDERS.get(sender), ""),
        AT + readMillis * MILLI,
        waitedMillis * MILLI);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # known,    sender,      at, read, waited, gravity,   outdated
          nothing,    http,        n1,   -1,      0, BEAT,      false
          http,       http,        n1,    0,      0, BEAT,      false
          http,       http,        n1,   -1,      0, BEAT,      true
          http,       http,        n1,  500,    501, BEAT,      true
          http,       http,        n1,  500,    499, BEAT,      false
          http,       http,        n1,   -1,      0, SUCCESS,   true
          http,       http,        n1,   -1,      0, CHANGE,    true
          http,       http,        n1,   -1,      0, FAILURE,   false
            http,       http,        n2,  500,    501, FAILURE,   true
            http,       http,        n1,  500,    700, FAILURE,   true
            connection, connection,  n1,  500,    501, BEAT,      false
          connection, connection,  n2,  500,    501, BEAT,      true
          connection, connection2, n1,  500,    501, BEAT,      true
          session,    session,     n2,   -1,      0, BEAT,      false
          session,    session2,    n1,   -1,      0, BEAT,      true
          restored,   session,     n1,   -1,      0, SUCCESS,   true
          death,      http,        n1,   -1,      0, BEAT,      true
          death,      http,        n1,    1,      0, BEAT,      false
          death,      http,        n1,   -1,      0, SUCCESS,   false
          death,      http,        n1,   -1,      0, CHANGE,    false
          """)
  void shouldTellOldNews(
      String known,
      String sender,
      String origin,
      long readMillis,
      long waitedMillis,
      Priority priority,
      boolean isOutdated) {
    switch (known) {
      case "nothing" -> {}
      case "death" -> precedence.onDeath("a", AT);
      case "restored" -> precedence.onRestored("a", AT);
      default -> precedence.onDurableReport("a", report("n1", known, 0, 0), Priority.SUCCESS);
    }
    assertThat(isOutdated(report(origin, sender, readMillis, waitedMillis), priority))
        .isEqualTo(isOutdated);
  }

  @ParameterizedTest
  @CsvSource({"100, 0, false", "101, 0, true", "5000, 4899, true", "5000, 4900, false"})
  void shouldLetABeatOutdateOnlyALateReport(
      long waitedMillis, long silenceMillis, boolean isOutdated) {
    assertThat(
            ReportPrecedence.mayPredateBeat(
                report("n1", "http", 0, waitedMillis), silenceMillis * MILLI, AT))
        .isEqualTo(isOutdated);
  }

  @Test
  void shouldForgetAfterAMinute() {
    precedence.onRestored("a", AT);
    precedence.expire(AT + 60 * SECOND);
    assertThat(precedence.durableReportAgeNanos("a", AT + 60 * SECOND)).isEqualTo(60 * SECOND);
    precedence.expire(AT + 61 * SECOND);
    assertThat(precedence.durableReportAgeNanos("a", AT + 61 * SECOND)).isEqualTo(-1);
  }

  @Test
  void shouldStillProtectADurableReportThatDidNotFit() {
    precedence.onRestored("a", AT);
    IntStream.range(0, 1 << 15).forEach(i -> precedence.onDeath("c" + i, AT + SECOND));
    assertThat(precedence.durableReportAgeNanos("a", AT)).isEqualTo(-1);
    assertThat(isOutdated(report("n1", "http", -1, 0), Priority.BEAT)).isTrue();
    assertThat(isOutdated(report("n1", "http", 1, 0), Priority.BEAT)).isFalse();
  }

  private boolean isOutdated(Delivery report, Priority priority) {
    return precedence.isOutdated(
        "a", report, priority, Shard.SILENCE_UNKNOWN, false, false, report.readNanos());
  }
}
