package io.phial.chaos.checker;

import static io.phial.chaos.checker.Result.Rule.DELIVERY;
import static io.phial.chaos.checker.Result.Rule.FALSE_ALARMS;
import static io.phial.chaos.checker.Result.Rule.PROMISE;
import static io.phial.chaos.checker.Result.Rule.RESOLUTION;
import static io.phial.chaos.checker.Story.Action.CRASH;
import static io.phial.chaos.checker.Story.Action.FAILURE;
import static io.phial.chaos.checker.Story.Action.GROUP;
import static io.phial.chaos.checker.Story.Action.JOB;
import static io.phial.chaos.checker.Story.Action.START;
import static org.assertj.core.api.Assertions.assertThat;

import io.phial.chaos.checker.Notification.News;
import io.phial.chaos.checker.Notification.Reader;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import io.phial.chaos.checker.Story.Action;
import io.phial.core.alert.Alert.Kind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Hand-made histories with a pager, in seconds. Each run ends at 200 s. */
class AlertRulesTest {
  @Test
  void shouldDemandThatALastingDeathIsToldInTime() {
    dead("c1").opens(30, Kind.CLIENT, "c1").breaks();
    dead("c1").opens(50, Kind.CLIENT, "c1").breaks(DELIVERY);
    dead("c1").breaks(DELIVERY);
  }

  @Test
  void shouldAllowForAnotherNodeToTakeTheAlertsOver() {
    dead("c1").fault(NodeFault.Kind.FREEZE, 0, 16, 30).opens(60, Kind.CLIENT, "c1").breaks();
  }

  @Test
  void shouldAcceptOnlyAFoldThatHoldsTheClient() {
    dead("a/c1").opens(30, Kind.MANY, "a/").breaks();
    dead("a/c1").opens(30, Kind.MANY, "b/").breaks(DELIVERY, FALSE_ALARMS, RESOLUTION);
  }

  @Test
  void shouldFindAFoldThatCountsTooFew() {
    Play play = dead("c1").dies("c2").opens(30, Kind.MANY, "");
    play.history.addAlertList(List.of(notice(Reader.LIST, 200, News.OPEN, Kind.MANY, "", "")));
    play.breaks(DELIVERY);
  }

  @Test
  void shouldDemandTheGroupInsteadOfItsMember() {
    dead("g/c1").lives("g/c2").does("g", 0, GROUP).opens(30, Kind.GROUP, "g/").breaks();
    dead("g/c1").lives("g/c2").does("g", 0, GROUP).breaks(DELIVERY);
    dead("g/c1").lives("g/c2").lives("g/c3").does("g", 0, GROUP).breaks();
  }

  @Test
  void shouldDemandAFailedRunThatTheNextOneMadeGood() {
    madeGood().breaks(DELIVERY);
    madeGood().opens(25, Kind.CLIENT, "job").closes(30, Kind.CLIENT, "job").breaks();
  }

  @Test
  void shouldDemandTheDeadOrTheReasonWithinAMinute() {
    Play silent = new Play().lives("c1").does("c1", 10, CRASH);
    silent.fault(NodeFault.Kind.PAUSES, 0, 5, 190).breaks(PROMISE);
    silent.blind(70, "broker-away").breaks(PROMISE);
    silent.blind(70, "takeover").breaks();
  }

  @Test
  void shouldDemandAnAlertAboutABrokerThatStaysAway() {
    Play play = new Play();
    play.history.add(new BrokerFault.Absence(10_000, 195_000));
    play.breaks(PROMISE);
    play.blind(70, "broker-away").breaks();
  }

  @Test
  void shouldFindAnAlertAboutAnythingHealthy() {
    new Play().lives("c1").opensAndCloses(Kind.CLIENT, "c1").breaks(FALSE_ALARMS);
    new Play().lives("c1").opensAndCloses(Kind.MANY, "").breaks(FALSE_ALARMS);
    new Play().opensAndCloses(Kind.PHIAL, "n1").breaks(FALSE_ALARMS);
    new Play().opensAndCloses(Kind.BLIND, "stall").breaks(Rule.CANNOT_TELL);
    new Play()
        .fault(NodeFault.Kind.FULL_DISK, 0, 50, 99)
        .opensAndCloses(Kind.BLIND, "stall")
        .breaks(Rule.CANNOT_TELL);
    Play group = new Play().lives("g/c1").lives("g/c2").does("g", 0, GROUP);
    group.opensAndCloses(Kind.GROUP, "g/").breaks(FALSE_ALARMS);
  }

  @Test
  void shouldFindAReturningNodeThatBlamesTheOthers() {
    Play play = new Play().fault(NodeFault.Kind.PARTITION, 0, 10, 95);
    play.opensAndCloses(Kind.PHIAL, "n1").breaks();
    play.opensAndCloses(Kind.PHIAL, "n2").breaks(FALSE_ALARMS);
  }

  @Test
  void shouldLetTheListKeepANodeThatWasMissedFromBehindARecentPartition() {
    var lost = List.of(notice(Reader.LIST, 200, News.OPEN, Kind.PHIAL, "n2", ""));
    Play recent = new Play().fault(NodeFault.Kind.PARTITION, 0, 150, 192);
    recent.history.addAlertList(lost);
    recent.breaks();
    Play old = new Play().fault(NodeFault.Kind.PARTITION, 0, 10, 95);
    old.history.addAlertList(lost);
    old.breaks(RESOLUTION);
  }

  @Test
  void shouldFindADeathThatIsCalledResolved() {
    dead("c1").opens(30, Kind.CLIENT, "c1").closes(90, Kind.CLIENT, "c1").breaks(RESOLUTION);
  }

  @Test
  void shouldDemandThatARecoveryIsResolvedInTheEnd() {
    Play play = dead("c1").opens(30, Kind.CLIENT, "c1").does("c1", 60, START).is("c1", 60, "ALIVE");
    play.breaks(RESOLUTION);
    play.closes(70, Kind.CLIENT, "c1").breaks();
  }

  private static Play dead(String id) {
    return new Play().dies(id);
  }

  private static Play madeGood() {
    Play play = new Play().does("job", 0, JOB).is("job", 0, "ALIVE");
    play.does("job", 10, FAILURE).is("job", 10, "DEAD");
    return play.does("job", 11, JOB).is("job", 11, "ALIVE");
  }

  private static Notification notice(
      Reader reader, int at, News news, Kind kind, String subject, String reason) {
    String key = (kind == Kind.PHIAL ? "node" : kind) + ":" + subject;
    return new Notification(reader, at * 1_000L, news, key, kind, subject, 1, List.of(), reason);
  }

  private static final class Play {
    private static final long DAY_MILLIS = 86_400_000;

    final History history = new History(false);

    Play() {
      history.listen(Reader.PAGER);
      history.add(new History.Snapshot(0, 200_000, Map.of(), List.of()));
    }

    Play lives(String id) {
      return does(id, 0, START).is(id, 0, "ALIVE");
    }

    Play dies(String id) {
      return lives(id).does(id, 10, CRASH).is(id, 15, "DEAD");
    }

    Play does(String id, int at, Action action) {
      DeclaredTiming timing =
          id.equals("job") ? DeclaredTiming.job(DAY_MILLIS) : DeclaredTiming.USUAL;
      long silenceMillis = action == JOB ? DAY_MILLIS : 0;
      var step = new Story.Step(action, Protocol.TCP, 0, silenceMillis, 0, timing);
      history.begin(id, History.Act.begun(step, 0, at * 1_000L));
      if (action != CRASH) {
        history.finish(id, ClientLink.Outcome.ACKNOWLEDGED, 0, at * 1_000L);
      }
      return this;
    }

    Play is(String id, int at, String verdict) {
      long millis = at * 1_000L;
      history.add(
          new History.Event(
              "n2/" + at, id, verdict, false, ClientLink.FAILURE_REASON, millis, millis));
      return this;
    }

    Play fault(NodeFault.Kind kind, int node, int from, int until) {
      NodeFault fault = new NodeFault(kind, node, node, 0, (until - from) * 1_000L);
      history.add(new History.Outage(fault, from * 1_000L, until * 1_000L));
      return this;
    }

    Play opens(int at, Kind kind, String subject) {
      history.add(notice(Reader.PAGER, at, News.OPEN, kind, subject, ""));
      return this;
    }

    Play closes(int at, Kind kind, String subject) {
      history.add(notice(Reader.PAGER, at, News.CLOSED, kind, subject, ""));
      return this;
    }

    Play opensAndCloses(Kind kind, String subject) {
      return opens(100, kind, subject).closes(110, kind, subject);
    }

    Play blind(int at, String cause) {
      history.add(notice(Reader.PAGER, at, News.OPEN, Kind.BLIND, cause, ""));
      return this;
    }

    /** Asserts which of the rules about alerts are broken. */
    void breaks(Rule... rules) {
      List<Finding> findings =
          Checker.check(history).findings().stream()
              .filter(it ->
                  Set.of(DELIVERY, PROMISE, Rule.CANNOT_TELL, FALSE_ALARMS, RESOLUTION)
                      .contains(it.rule()))
              .toList();
      assertThat(findings).extracting(Finding::rule).as("%s", findings).containsExactly(rules);
    }
  }
}
