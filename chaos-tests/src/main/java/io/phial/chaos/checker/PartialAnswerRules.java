package io.phial.chaos.checker;

import static io.phial.chaos.checker.History.seconds;

import io.phial.chaos.checker.History.Outage;
import io.phial.chaos.checker.Result.Finding;
import io.phial.chaos.checker.Result.Rule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Finds the partial answers and verdicts that no fault explains. The other rules ask less of those,
 * so nodes that marked everything as partial would pass them. {@link AlertRules} does the same for
 * alerts.
 */
final class PartialAnswerRules {
  /**
   * An answer is also partial for a moment while a change spreads, or a node reads the view store.
   */
  private static final long MOMENT_MILLIS = 3_000;

  private PartialAnswerRules() {}

  static List<Finding> check(History history) {
    List<Finding> findings = new ArrayList<>();
    checkAnswers(history).ifPresent(findings::add);
    for (String id : history.ids()) {
      history.events(id).stream()
          .filter(it ->
              it.isPartial()
                  && !isExplained(history, heardMillis(history, id, it.atMillis()), it.atMillis()))
          .findFirst()
          .map(it -> "a partial " + it.verdict() + " at " + seconds(it.atMillis()))
          .ifPresent(text -> findings.add(finding(id, text)));
    }
    return findings;
  }

  private static Optional<Finding> checkAnswers(History history) {
    Map<Integer, Long> partialSince = new HashMap<>();
    for (History.Count answer : history.counts()) {
      long atMillis = answer.askedMillis();
      if (!answer.isPartial() || isExplained(history, atMillis, answer.answeredMillis())) {
        partialSince.remove(answer.node());
        continue;
      }
      long sinceMillis = partialSince.computeIfAbsent(answer.node(), first -> atMillis);
      if (atMillis - sinceMillis > MOMENT_MILLIS) {
        String text =
            Backend.name(answer.node()) + " gives partial answers from " + seconds(sinceMillis);
        return Optional.of(finding("", text));
      }
    }
    return Optional.empty();
  }

  /** Returns when the nodes last heard a client. A fault since then may have hidden its reports. */
  private static long heardMillis(History history, String id, long atMillis) {
    return LongStream.concat(
            history.beats(id).stream().mapToLong(History.Beat::answeredMillis),
            history.acts(id).stream()
                .filter(History.Act::isAcknowledged)
                .mapToLong(History.Act::endMillis))
        .filter(millis -> millis < atMillis)
        .reduce(0, Math::max);
  }

  private static boolean isExplained(History history, long fromMillis, long untilMillis) {
    return history.isLossy()
        || history.outages(fromMillis - Checker.BOUND_MILLIS, untilMillis).stream()
            .anyMatch(Outage::disruptsNodes);
  }

  private static Finding finding(String id, String text) {
    return new Finding(Rule.CANNOT_TELL, id, text + ", and no fault explains that");
  }
}
