package io.phial.membership.gossip;

import io.phial.common.DurationText;
import io.phial.membership.wire.AccusationKind;
import io.phial.membership.wire.Rumour;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Builds the human-readable reasons for node verdicts. */
final class NodeReasonText {
  private static final String REFUSED = "evidence: probe refused";

  private static final String SAID_GOODBYE = "shut down gracefully";

  private NodeReasonText() {}

  static String accused(
      GossipOptions options, RosterEntry subject, NodeJudge.Tally tally, long nowNanos) {
    return silence(options, subject, nowNanos)
        + "; "
        + accusers(tally, " suspects it", " suspect it");
  }

  static String convicted(
      GossipOptions options, RosterEntry subject, NodeJudge.Tally tally, long nowNanos) {
    String who = accusers(tally, " observed it", " agree");
    if (tally.refused == 0) {
      return silence(options, subject, nowNanos) + "; " + who + "; evidence: silence";
    }
    return "port refused connections from "
        + tally.refused
        + " of "
        + tally.eligible
        + " monitoring nodes; "
        + silence(options, subject, nowNanos)
        + "; "
        + who
        + "; "
        + REFUSED;
  }

  static String acquitted(
      RosterEntry subject, @Nullable String voucher, String self, long nowNanos) {
    if (voucher != null && !voucher.equals(self)) {
      return voucher + " still receives its heartbeats" + quiet(subject, nowNanos);
    }
    return voucher == null ? "no node suspects it any more" : "heartbeats resumed";
  }

  private static String quiet(RosterEntry subject, long nowNanos) {
    long silence = subject.silenceNanos(nowNanos);
    return silence < 0 ? "" : " (silent here for " + DurationText.rounded(silence) + ")";
  }

  static String unanswered() {
    return "it answers no ping, neither directly nor through other nodes";
  }

  static String answersAgain() {
    return "it answers pings again";
  }

  static String givenUp(long unreachableNanos) {
    return "unreachable for "
        + DurationText.rounded(unreachableNanos)
        + "; a majority answers pings, but it does not; evidence: silence";
  }

  static String refusing() {
    return "it answers no ping; " + REFUSED;
  }

  static String crashed() {
    return "it closed its connection and answers no ping; " + REFUSED;
  }

  static String beatsAgain(long silenceNanos) {
    return "heartbeats resumed after " + DurationText.rounded(silenceNanos) + " of silence";
  }

  static String told(Rumour.Verdict verdict, String by) {
    if (verdict.observers() == 0) {
      return held(by, verdict.kind());
    }
    return "silent for "
        + DurationText.rounded(verdict.silenceMillis() * 1_000_000)
        + "; "
        + verdict.observers()
        + " nodes agree; evidence: "
        + name(verdict.kind())
        + "; reported by "
        + by;
  }

  static String held(String by, AccusationKind kind) {
    return by + " reported this state; evidence: " + name(kind);
  }

  private static String name(AccusationKind kind) {
    return kind == AccusationKind.REFUSED ? "probe refused" : "silence";
  }

  static String lossy(int lossPercent, int callers, int eligible) {
    return lossPercent
        + " % of its heartbeats to this node are lost; "
        + callers
        + " of "
        + eligible
        + " monitoring nodes lose most of them";
  }

  static String lossy(Rumour.Lossy rumour, String by) {
    return rumour.observers()
        + " nodes lose most of its heartbeats, "
        + rumour.lossPercent()
        + " % at "
        + rumour.observer()
        + "; reported by "
        + by;
  }

  static String lossyNoMore(int lossPercent) {
    return "most of its heartbeats arrive again, with " + lossPercent + " % loss at this node";
  }

  static String lossyNoMore(String by) {
    return "most of its heartbeats arrive again; reported by " + by;
  }

  static String lossyForgotten() {
    return "other nodes no longer report lost heartbeats";
  }

  static String pausing(long steadyNanos) {
    return "it keeps pausing, so other nodes judge its clients until it has run for "
        + DurationText.rounded(steadyNanos)
        + " without a pause";
  }

  static String pausingNoMore() {
    return "it has stopped pausing, or the cluster needs it for a majority";
  }

  static String joined(long birth) {
    return "joined with incarnation " + birth;
  }

  static String returned(long incarnation) {
    return "returned with incarnation " + incarnation;
  }

  static String replaced(long incarnation) {
    return "its process was replaced by one with incarnation " + incarnation;
  }

  static String evicted(String by) {
    return "its address now belongs to " + by;
  }

  static String goodbye() {
    return SAID_GOODBYE;
  }

  private static String silence(GossipOptions options, RosterEntry subject, long nowNanos) {
    long silence = subject.silenceNanos(nowNanos);
    if (silence < 0) {
      return "not observed here";
    }
    long missed = silence / options.intervalNanos();
    return String.format(
        Locale.ROOT,
        "silent for %s, expected a heartbeat every %s, %d missed",
        DurationText.rounded(silence),
        DurationText.exact(options.intervalNanos()),
        missed);
  }

  private static String accusers(NodeJudge.Tally tally, String one, String several) {
    List<String> names = tally.names;
    String list = String.join(", ", names.subList(0, Math.min(8, names.size())));
    return String.format(
        Locale.ROOT,
        "%s%s (%d of %d monitoring nodes, phi %.1f)",
        list,
        names.size() == 1 ? one : several,
        names.size(),
        tally.eligible,
        tally.phi);
  }
}
