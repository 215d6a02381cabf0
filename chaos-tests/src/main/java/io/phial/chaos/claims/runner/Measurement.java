package io.phial.chaos.claims.runner;

import java.math.BigDecimal;
import java.math.RoundingMode;

/**
 * One measured number of a claim.
 *
 * @param sign how the value must relate to the bound: {@code <=}, {@code >=} or {@code =}
 */
public record Measurement(String text, String sign, double bound, String unit, double value) {
  /** False for NaN. */
  boolean holds() {
    return excess() <= 0;
  }

  /** Returns how far the value is on the wrong side of the bound. */
  double excess() {
    return switch (sign) {
      case "<=" -> value - bound;
      case ">=" -> bound - value;
      default -> Math.abs(value - bound);
    };
  }

  /** Formats a number with this claim's unit. */
  String withUnit(double number) {
    return Double.isInfinite(number) && unit.equals("s")
        ? "never"
        : (format(number) + " " + unit).strip();
  }

  /** Formats a number with at most three decimals. */
  static String format(double number) {
    return Double.isFinite(number)
        ? BigDecimal.valueOf(number)
            .setScale(3, RoundingMode.HALF_UP)
            .stripTrailingZeros()
            .toPlainString()
        : Double.toString(number);
  }

  @Override
  public String toString() {
    return text + " (" + sign + " " + withUnit(bound) + "): " + withUnit(value);
  }
}
