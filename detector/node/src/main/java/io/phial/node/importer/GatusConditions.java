package io.phial.node.importer;

import io.phial.node.config.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Translates the conditions of one Gatus endpoint. Each is either checked as strictly, or listed as
 * weaker. Not thread-safe.
 */
final class GatusConditions {
  /** In the order in which Gatus looks for them. */
  private static final List<String> OPERATORS = List.of("==", "!=", "<=", ">=", ">", "<");

  private static final String TEXT = "([^*?\\[\\\\\\p{Cc}]{1,128})";
  private static final Pattern CONTAINS = Pattern.compile("pat\\(\\*" + TEXT + "\\*\\)");
  private static final Pattern PIECE = Pattern.compile("(?:^|[*?])([^*?\\p{Cc}]{1,128})");

  private final Draft draft;
  private final String scheme;
  private final BitSet statuses = new BitSet();
  private final List<Duration> timeLimits = new ArrayList<>();
  private final List<Duration> warnings = new ArrayList<>();
  private final List<BodyText> texts = new ArrayList<>();

  /** What an answer must contain to meet a condition. If exact, that is also enough. */
  private record BodyText(String condition, String text, boolean isExact) {}

  GatusConditions(Draft draft, String scheme) {
    this.draft = draft;
    this.scheme = scheme;
    statuses.set(200, 600);
  }

  private boolean isHttp() {
    return scheme.startsWith("http");
  }

  void add(String condition) {
    for (String operator : OPERATORS) {
      String[] sides = condition.split(" " + operator + " ", -1);
      if (sides.length == 2 && GatusValues.variables(condition).isEmpty()) {
        String left = sides[0].strip();
        String right = sides[1].strip();
        boolean isCarried =
            (right.startsWith("[") && !left.startsWith("["))
                ? add(condition, right, mirrored(operator), left)
                : add(condition, left, operator, right);
        if (isCarried) {
          return;
        }
      }
    }
    unchecked(condition);
  }

  private static String mirrored(String operator) {
    return operator.contains("<") ? operator.replace('<', '>') : operator.replace('>', '<');
  }

  private void unchecked(String condition) {
    draft.weaker("Phial does not check " + GatusValues.unmarked(condition));
  }

  private boolean add(String condition, String subject, String operator, String value) {
    return switch (subject.toUpperCase(Locale.ROOT)) {
      case "[STATUS]" -> isHttp() && addStatus(operator, value);
      case "[CONNECTED]" -> addConnected(operator + value);
      case "[RESPONSE_TIME]" -> operator.startsWith("<") && addTime(timeLimits, value);
      case "[CERTIFICATE_EXPIRATION]" ->
          scheme.equals("https") && operator.startsWith(">") && addTime(warnings, value);
      default -> {
        if (!operator.equals("==") || !subject.startsWith("[BODY]")) {
          yield false;
        }
        yield isHttp()
            ? addBody(condition, subject.equals("[BODY]"), value)
            : scheme.startsWith("grpc")
                && subject.equals("[BODY].status")
                && value.equals("SERVING");
      }
    };
  }

  private static boolean addConnected(String test) {
    if (test.matches("==false|!=true")) {
      throw new IllegalArgumentException(
          "it passes while the target is down, and a probe cannot do that");
    }
    return test.matches("==true|!=false");
  }

  private boolean addStatus(String operator, String value) {
    IntPredicate accepts;
    if (value.matches("\\d{1,9}")) {
      int bound = Integer.parseInt(value);
      accepts =
          status ->
              switch (operator) {
                case "==" -> status == bound;
                case "!=" -> status != bound;
                case "<=" -> status <= bound;
                case ">=" -> status >= bound;
                case "<" -> status < bound;
                default -> status > bound;
              };
    } else if (operator.matches("[=!]=")
        && value.matches("any\\([\\d, ]+\\)|pat\\([\\d*?]{1,4}\\)")) {
      String inner = value.substring(4, value.length() - 1).replace(" ", "");
      Pattern listed =
          Pattern.compile(inner.replace(',', '|').replace("*", ".*").replace('?', '.'));
      accepts =
          status -> listed.matcher(Integer.toString(status)).matches() == operator.equals("==");
    } else {
      return false;
    }
    for (int status = 200; status < 600; status++) {
      statuses.set(status, statuses.get(status) && accepts.test(status));
    }
    return true;
  }

  /** A plain number counts milliseconds. */
  private static boolean addTime(List<Duration> times, String value) {
    try {
      Duration time =
          value.matches("\\d{1,12}")
              ? Duration.ofMillis(Long.parseLong(value))
              : Durations.parse(value);
      return time.toMillis() > 0 && times.add(time);
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  private boolean addBody(String condition, boolean isWhole, String value) {
    Matcher contains = CONTAINS.matcher(value);
    if (isWhole && contains.matches()) {
      return texts.add(new BodyText(condition, contains.group(1), true));
    } else if (isWhole && value.matches("pat\\([^\\[\\\\]*\\)")) {
      return PIECE
          .matcher(value.substring(4, value.length() - 1))
          .results()
          .map(piece -> piece.group(1))
          .reduce((one, other) -> other.length() > one.length() ? other : one)
          .map(longest -> texts.add(new BodyText(condition, longest, false)))
          .orElse(false);
    }
    // JSON may spell any other value in several ways.
    boolean isLiteral =
        value.matches(isWhole ? "(?!(any|pat|len|has)\\()" + TEXT : "[A-Za-z][\\w .-]{0,127}");
    return isLiteral && texts.add(new BodyText(condition, value, false));
  }

  /** Returns the timeout, which the limits on the response time shorten. */
  Duration limit(Duration timeout) {
    return Stream.concat(Stream.of(timeout), timeLimits.stream())
        .min(Duration::compareTo)
        .orElseThrow();
  }

  void finish(boolean ignoresRedirects) {
    if (isHttp()) {
      finishStatus(ignoresRedirects);
    }
    if (!warnings.isEmpty()) {
      draft.put("warn-before", Collections.max(warnings));
      draft.weaker(
          "a certificate that expires within "
              + draft.options.get("warn-before")
              + " raises a warning, not a failure");
    }
    if (!texts.isEmpty()) {
      BodyText best = texts.stream().filter(BodyText::isExact).findFirst().orElse(texts.getFirst());
      draft.options.put("text", best.text());
      if (!best.isExact()) {
        draft.weaker(
            "for "
                + best.condition()
                + ", Phial checks only that the answer contains "
                + best.text());
      }
      texts.stream().filter(it -> !it.equals(best)).forEach(it -> unchecked(it.condition()));
    }
  }

  private void finishStatus(boolean ignoresRedirects) {
    if (statuses.isEmpty()) {
      throw new IllegalArgumentException("no status of 200 to 599 meets its conditions");
    }
    int first = statuses.nextSetBit(0);
    boolean isAnySuccess = statuses.get(200, 300).cardinality() == 100;
    if (!isAnySuccess) {
      draft.options.put("status", Integer.toString(first));
    }
    // A probe follows a redirect, so it passes one that leads to a success.
    boolean acceptsMore = isAnySuccess ? statuses.nextSetBit(400) > 0 : statuses.cardinality() > 1;
    if (acceptsMore) {
      draft.note(
          "Gatus accepts more statuses, but the probe needs " + (isAnySuccess ? "2xx" : first));
    }
    if (ignoresRedirects && first / 100 != 3) {
      draft.weaker("the probe follows redirects despite client.ignore-redirect");
    }
  }
}
