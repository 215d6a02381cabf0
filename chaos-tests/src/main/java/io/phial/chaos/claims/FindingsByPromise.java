package io.phial.chaos.claims;

import io.phial.chaos.checker.Result.Rule;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The findings of a run of the checker, by the promise that they break.
 *
 * @param other findings of the remaining rules, such as a false DEAD or a false alert
 * @param gaps why parts of the run could not be checked
 */
record FindingsByPromise(long deadline, long durability, long other, List<String> gaps) {
  static final FindingsByPromise NONE = new FindingsByPromise(0, 0, 0, List.of());

  private static final Set<Rule> DEADLINE =
      Set.of(Rule.COMPLETENESS, Rule.DETECTION_TIME, Rule.DELIVERY, Rule.PROMISE);
  private static final Set<Rule> DURABILITY =
      Set.of(Rule.CONFIRMATIONS, Rule.DURABILITY, Rule.REMOVALS);

  /**
   * Reads what {@code phial-chaos check} prints.
   *
   * @throws IllegalArgumentException if the text has neither all counts nor a reason for that
   */
  static FindingsByPromise parse(String report) {
    List<String> gaps = report.lines().filter(line -> line.startsWith("not checked: ")).toList();
    long deadline = 0;
    long durability = 0;
    long other = 0;
    for (Rule rule : Rule.values()) {
      Matcher line = Pattern.compile("(?m)^findings, " + rule + ": (\\d+)$").matcher(report);
      if (!line.find()) {
        if (gaps.isEmpty()) {
          throw new IllegalArgumentException("the checker printed no result for the rule " + rule);
        }
      } else if (DEADLINE.contains(rule)) {
        deadline += Long.parseLong(line.group(1));
      } else if (DURABILITY.contains(rule)) {
        durability += Long.parseLong(line.group(1));
      } else {
        other += Long.parseLong(line.group(1));
      }
    }
    return new FindingsByPromise(deadline, durability, other, gaps);
  }

  FindingsByPromise plus(FindingsByPromise more) {
    return new FindingsByPromise(
        deadline + more.deadline,
        durability + more.durability,
        other + more.other,
        Stream.concat(gaps.stream(), more.gaps.stream()).toList());
  }
}
